import { listKeyFields, pickValues } from './api-values.js';
import { compareValues } from './conditions.js';
import {
  camelCase,
  getField,
  getRows,
  toList,
  toMap,
  toText,
  type Row,
  type Space,
  type Value,
} from './declaration.js';
import type { DrawnQuery } from './draw-live-queries.js';
import { drawWriter, toTransaction, type Transaction } from './draw-transactions.js';
import { expectNoErrors, type Project } from './project.js';
import type { Sight } from './sight.js';
import type { Write } from './write-model.js';

/* Draws a live page in the middle of a list, and moves the ends of that page. The order is by `code`, whose values differ. */

const forms = ['after', 'before', 'between', 'offset'] as const;

type Form = (typeof forms)[number];

const pageSize = 2;
/** Two cursors, two pages, and the further row that the gateway reads to tell whether a next page exists. */
const minRowCount = 2 * pageSize + 3;

export interface Page {
  readonly space: Space;
  readonly sight: Sight;
  readonly form: Form;
  readonly query: DrawnQuery;
  /** Puts a code far away from the cursor, on the side of the page. */
  readonly distantPrefix: string;
}

const describeCase = (form: Form): string => `a page with ${form} has moved its end`;

/** Lists the cases that a run must have. `Project.tally` counts them. */
export const listPageCases = (): readonly string[] => forms.map(describeCase);

const parseCodes = (connection: Value | undefined): readonly Value[] =>
  toList(toMap(connection)['nodes']).map((node) => toMap(node)['code'] ?? null);

/** Resolves to null if the caller sees too few different codes. */
export async function drawPage(project: Project, sight: Sight, space: Space): Promise<Page | null> {
  const field = getField(space, 'code');
  const direction = project.dice.pick(['ASC', 'DESC']);
  const compare = (a: Value = null, b: Value = null) =>
    compareValues(field, a, b) * (direction === 'ASC' ? 1 : -1);
  const listCodes = (viewer: Sight) =>
    viewer
      .list(space)
      .map(({ code = null }) => code)
      .toSorted(compare);
  const codes = listCodes(sight);
  const stored = getRows(sight.data, space).map(({ code }) => code);
  const hasTies = new Set(stored).size < stored.length;
  if (!sight.canCompare(space, field) || codes.length < minRowCount || hasTies) return null;

  const printList = (args: string) =>
    `result: ${camelCase(space.name)}(${args}, orderBy: { field: CODE, direction: ${direction} })`;
  const response = await project.post(
    sight.actor.user,
    `{ ${printList('first: 100')} { edges { cursor } } }`,
  );
  expectNoErrors(response);
  const edges = toList(toMap(response.data?.['result'])['edges']);
  const [start, end] = [edges[0], edges.at(-1)].map((edge) => toText(toMap(edge)['cursor']));
  const isAfterStart = (code: Value) => compare(code, codes[0]) > 0;
  const isBeforeEnd = (code: Value) => compare(code, codes.at(-1)) < 0;

  const variants: Record<Form, { args: string; select: (all: readonly Value[]) => readonly Value[] }> = {
    after: {
      args: `first: ${pageSize}, after: "${start}"`,
      select: (all) => all.filter(isAfterStart).slice(0, pageSize),
    },
    before: {
      args: `last: ${pageSize}, before: "${end}"`,
      select: (all) => all.filter(isBeforeEnd).slice(-pageSize),
    },
    between: {
      args: `first: ${pageSize}, after: "${start}", before: "${end}"`,
      select: (all) => all.filter(isAfterStart).filter(isBeforeEnd).slice(0, pageSize),
    },
    offset: { args: `first: ${pageSize}, offset: 1`, select: (all) => all.slice(1, 1 + pageSize) },
  };
  const form = project.chooseRarest(project.dice.shuffle(forms), (each) => `a page with ${each}`) ?? 'after';
  const { args, select } = variants[form];
  const query: DrawnQuery = {
    text: `query @live { ${printList(args)} { nodes { code } } }`,
    isAllowed: () => true,
    parse: parseCodes,
    predict: (viewer) => select(listCodes(viewer)),
  };
  // All other codes begin with k.
  const distantPrefix = (direction === 'ASC') === (form === 'before') ? 'a' : 'z';
  return { space, sight, form, query, distantPrefix };
}

/** Yields changes of codes that let rows leave and enter the page, and after each such change, an update of each row on the page. */
export function* drawPageChanges(
  project: Project,
  { space, sight, form, query, distantPrefix }: Page,
): Generator<Transaction> {
  const listPage = () => toList(query.predict(project.sightOf(sight.actor))).map((code) => toText(code));
  function* replaceCode(former: string | undefined, code: string): Generator<Transaction> {
    const row = getRows(project.data, space).find((each) => each['code'] === former);
    if (row === undefined) return;
    const key = pickValues(listKeyFields(space), row);
    const change = toTransaction(project, drawWriter(project), [
      { kind: 'update', space, key, values: { code } },
    ]);
    if (change !== null) yield change;
  }
  /** A hyphen sorts before all digits, so the new code follows the given code closely. */
  const drawNeighbor = (code = '') => `${code}-${project.nextNumber()}`;
  function* updateEachRow(): Generator<Transaction> {
    for (const code of listPage()) yield* replaceCode(code, drawNeighbor(code));
  }

  function* recode(rows: readonly Row[], prefix: string): Generator<Transaction> {
    const writes = rows.map((row): Write => {
      const values = { code: prefix + toText(row['code']) };
      return { kind: 'update', space, key: pickValues(listKeyFields(space), row), values };
    });
    const change = toTransaction(project, drawWriter(project), writes);
    if (change !== null) yield change;
  }

  // A gateway indexes a page by the common prefix of its cursor and its end, which this move makes empty.
  const rows = getRows(project.data, space);
  yield* recode(rows, distantPrefix);
  yield* updateEachRow();
  yield* recode(rows, '');

  const first = listPage();
  if (first.length === 0) return;
  const distantCodes = first.map(() => `${project.dice.pick(['a', 'z'])}${project.nextNumber()}`);
  for (const [index, code] of distantCodes.entries()) yield* replaceCode(first[index], code);
  if (listPage().every((code) => !first.includes(code))) project.count(describeCase(form));
  yield* updateEachRow();
  yield* replaceCode(distantCodes[0], drawNeighbor(listPage()[0]));
  yield* updateEachRow();
}
