import { expect } from 'vitest';
import { listKeyFields, pickValues, toApi } from './api-values.js';
import {
  formatId,
  getField,
  getRows,
  listUniqueKeys,
  toList,
  toText,
  type ConditionalKey,
  type Field,
  type Row,
  type Space,
  type User,
} from './declaration.js';
import { drawValues, listSettableFields, type WriteScope } from './draw-writes.js';
import { expectNoErrors, type Project } from './project.js';
import { listKeyedRows } from './release-model.js';
import type { Write } from './write-model.js';
import { callCode } from './write-steps.js';

/* Compares the indexes and the unique keys of a space with its rows, which `Project.expectData` has read by a plain scan. */

const copiesPerKey = 2;

function getWriter({ declaration }: Project): User {
  const [user] = declaration.users;
  if (user === undefined) throw new Error('The declaration has no user');
  return user;
}

export const getBypassingSight = (project: Project) => project.bypassingSightOf(getWriter(project));

function listIndexes(space: Space): readonly (readonly Field[])[] {
  const singles = space.fields.filter((field) => field.index === true || field.references !== undefined);
  const lists = [...(space.indexes ?? []), ...listUniqueKeys(space).map(({ fields }) => fields)];
  return [
    ...singles.map((field) => [field]),
    ...lists.map((names) => names.map((name) => getField(space, name))),
  ];
}

/** Returns a filter for each stored value of each prefix of an index. */
function listFilters(space: Space, rows: readonly Row[]): readonly Row[] {
  const prefixes = listIndexes(space).flatMap((fields) =>
    fields.map((_, index) => fields.slice(0, index + 1)),
  );
  const filters = new Map<string, Row>();
  for (const fields of prefixes.filter((each) =>
    each.every(({ domain }) => domain.operators.includes('eq')),
  )) {
    for (const row of rows) {
      const tests = fields.map(({ name }) => [
        name,
        row[name] === null ? { is_null: true } : { eq: row[name] },
      ]);
      filters.set(JSON.stringify(tests), Object.fromEntries(tests));
    }
  }
  return [...filters.values()];
}

export async function expectIndexedReads(project: Project, space: Space): Promise<void> {
  const sight = getBypassingSight(project);
  const filters = listFilters(space, getRows(project.data, space));
  const query =
    'query ($space: String!, $filters: JSON!) { findStoredIds(space: $space, filters: $filters) }';
  const response = await project.post(sight.actor.user, query, {
    space: space.name,
    filters: toApi(filters),
  });
  expectNoErrors(response);

  const results = toList(response.data?.['findStoredIds']);
  for (const [index, filter] of filters.entries()) {
    const actual = toList(results[index]).map((id) => toText(id));
    const expected = sight.select(space, filter).map((row) => formatId(space, row));
    expect(actual.toSorted(), `${space.name} with ${JSON.stringify(filter)}`).toEqual(expected.toSorted());
  }
}

/** Returns a new row with the values of `row`, except in the other unique keys, which must not refuse it in place of `key`. */
function drawCopy(scope: WriteScope, key: ConditionalKey, row: Row): Write {
  const { space } = scope;
  const otherNames = [...space.key, ...listUniqueKeys(space).flatMap(({ fields }) => fields)];
  const mustDiffer = ({ name }: Field) => otherNames.includes(name) && !key.fields.includes(name);
  const copy = (fields: readonly Field[]) => ({
    ...pickValues(fields, row),
    ...drawValues(scope, fields.filter(mustDiffer)),
  });
  return { kind: 'add', space, key: copy(listKeyFields(space)), values: copy(listSettableFields(space)) };
}

/** Tries to add copies of rows. The rows with `preferredIds` are copied first. */
export async function expectUniqueKeys(
  project: Project,
  space: Space,
  preferredIds: readonly string[],
): Promise<void> {
  const isPreferred = (row: Row) => Number(preferredIds.includes(formatId(space, row)));
  for (const key of listUniqueKeys(space)) {
    const rows = project.dice.shuffle(listKeyedRows(space, key, getRows(project.data, space)));
    for (const row of rows.toSorted((a, b) => isPreferred(b) - isPreferred(a)).slice(0, copiesPerKey)) {
      const scope = { project, space, sight: getBypassingSight(project) };
      const attempt = callCode(scope, 'makeWritesBypassing', [drawCopy(scope, key, row)]);
      await project.expectData(await attempt.send());
    }
  }
}
