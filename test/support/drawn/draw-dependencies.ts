import { isDeepStrictEqual } from 'node:util';
import { listKeyFields, pickValues } from './api-values.js';
import {
  formatId,
  getRows,
  getSpace,
  type Field,
  type Relation,
  type Row,
  type Space,
  type Value,
} from './declaration.js';
import { drawTest, type ChainRow } from './draw-chains.js';
import { createCountQuery, createRowQuery, toKeyFilter, type DrawnQuery } from './draw-live-queries.js';
import { drawWriter, toTransaction, type Transaction } from './draw-transactions.js';
import { drawValues, listSettableFields, type WriteScope } from './draw-writes.js';
import type { Project } from './project.js';
import { listAllFields } from './read-steps.js';
import { follow, Sight } from './sight.js';
import type { Write } from './write-model.js';

/*
 * A gateway runs a live query only if a changed field can alter its result. This file draws a family of queries that each read one thing
 * about the same row, and then changes each field on which one of the results depends, one field at a time.
 */

interface Member {
  readonly kind: 'field' | 'total' | 'relation' | 'filter';
  /** The name of the field or relation that the query reads. */
  readonly name: string;
  readonly query: DrawnQuery;
}

export interface Family extends ChainRow {
  readonly sight: Sight;
  readonly members: readonly Member[];
}

/** Lists the cases that a run must have. `Project.tally` counts them. */
export const listDependencyCases = (): readonly string[] => [
  'a field depends on a value in the rule of a field',
  'a total depends on a value',
  'a total depends on a reference',
  'a total depends on a value in the rule of a field',
  'a total depends on a value in the rule of a space',
  'a relation depends on a reference',
  'a relation depends on a value in the rule of a space',
  'a filter depends on a value',
  'a filter depends on a reference',
  'a filter depends on the parent of an ancestor',
];

/** Matches the row through its last related row, which in a tree is the most distant row, and through few other rows. */
function drawRelationFilter(
  { dice, declaration }: Project,
  sight: Sight,
  row: Row,
  relation: Relation,
): Row | null {
  const space = getSpace(declaration, relation.target);
  const related = follow(sight.data, row, relation).filter((each) => sight.sees(space, each));
  const last = related.at(-1);
  if (last === undefined) return null;

  const conditions = dice.repeat(6, 6, () => drawTest(dice, sight, { space, row: last })?.condition ?? {});
  const countMatches = (condition: Row) =>
    related.filter((each) => sight.matches(space, condition, each)).length;
  const [narrowest = {}] = conditions.toSorted((a, b) => countMatches(a) - countMatches(b));
  return { [relation.name]: narrowest };
}

const isCount = ({ formula }: Field) => formula?.kind === 'count';

/** Draws the queries for a visible row with many related rows. Returns null if the caller sees no row. */
export function drawFamily(project: Project, sight: Sight, space: Space): Family | null {
  const visible = getRows(sight.data, space).filter((row) => sight.sees(space, row));
  // The product is high if no relation is empty.
  const weigh = (row: Row) =>
    space.relations.reduce((weight, relation) => weight * (1 + sight.listRelated(row, relation).length), 1);
  const walks = space.relations.filter(({ name }) => name === 'ancestors');
  const deep = visible.filter((row) => walks.some((walk) => sight.listRelated(row, walk).length > 1));
  const [row] = project.dice
    .someOf(deep.length > 0 ? deep : visible, 4, 4)
    .toSorted((a, b) => weigh(b) - weigh(a));
  if (row === undefined) return null;

  const key = listKeyFields(space);
  const selectField = (field: Field): Member => ({
    kind: field.formula === undefined ? 'field' : 'total',
    name: field.name,
    query: createRowQuery(row, { space, fields: [...key, field], nested: null }),
  });
  const selectRelation = (relation: Relation): Member => {
    const target = getSpace(project.declaration, relation.target);
    const selection = { space: target, fields: listKeyFields(target), nested: null };
    return {
      kind: 'relation',
      name: relation.name,
      query: createRowQuery(row, { space, fields: key, nested: { relation, selection } }),
    };
  };
  const filterByRelation = (relation: Relation): readonly Member[] => {
    const filter = drawRelationFilter(project, sight, row, relation);
    if (filter === null) return [];
    return [
      {
        kind: 'filter',
        name: relation.name,
        query: createCountQuery(space, { and: [toKeyFilter(space, row), filter] }),
      },
    ];
  };

  // A query that depends on few fields comes first. If later queries shared its watch, they would miss changes.
  const fields = listAllFields(space)
    .filter(({ formula, read }) => (formula ?? read) !== undefined)
    .toSorted((a, b) => Number(isCount(b)) - Number(isCount(a)));
  const members = [
    ...space.relations.map(selectRelation),
    ...fields.map(selectField),
    ...space.relations.flatMap(filterByRelation),
  ];
  return { space, row, sight, members: members.filter(({ query }) => query.isAllowed(sight)) };
}

interface Target extends ChainRow {
  /** Leads from the row of the family to this row. Null for the row of the family itself. */
  readonly relation: Relation | null;
}

function listTargets({ dice, declaration, data }: Project, { space, row }: Family): readonly Target[] {
  const related = space.relations.flatMap((relation) => {
    const target = getSpace(declaration, relation.target);
    const rows = dice.someOf(follow(data, row, relation), 3, 3);
    return rows.map((each) => ({ space: target, row: each, relation }));
  });
  return [...related, { space, row, relation: null }];
}

const mentions = (rules: readonly (Value | undefined)[], { name }: Field): boolean =>
  JSON.stringify(rules).includes(`"${name}"`);

/** Tells how a result can depend on a field. Returns null if no query of the family is likely to depend on the field. */
function describeRole({ members }: Family, { space, relation }: Target, field: Field): string | null {
  if (field.tree === true && relation?.name === 'ancestors') return 'the parent of an ancestor';
  if (field.references !== undefined) return 'a reference';
  if (mentions([space.read, space.rules], field)) return 'a value in the rule of a space';
  if (field.name === 'amount') return 'a value';
  if (
    mentions(
      space.fields.map(({ read }) => read),
      field,
    )
  )
    return 'a value in the rule of a field';
  return members.some(({ query }) => mentions([query.filter], field)) ? 'a value' : null;
}

/** Returns the values of an update, or undefined if the draws repeat the stored value. */
function drawOtherValue(scope: WriteScope, row: Row, field: Field): Row | undefined {
  // Most other parents have the same root.
  if (field.tree === true && row[field.name] !== null) return { [field.name]: null };
  const candidates = scope.project.dice.repeat(3, 3, () => drawValues(scope, [field]));
  return candidates.find((values) => !isDeepStrictEqual(values[field.name], row[field.name]));
}

/** Yields updates of one field that alter a result in a new way, each followed by its reversal. Each must be committed before the next. */
export function* drawDependencyChanges(project: Project, family: Family): Generator<Transaction> {
  const { declaration } = project;
  const { members, sight } = family;
  const predict = ({ data }: Pick<Transaction, 'data'>) => {
    const later = new Sight(declaration, data, sight.actor);
    return members.map(({ query }) => query.predict(later));
  };
  let before = predict(project);

  for (const target of listTargets(project, family)) {
    const { space, row, relation } = target;
    for (const field of listSettableFields(space)) {
      const role = describeRole(family, target, field);
      if (role === null) continue;
      const writer = drawWriter(project);
      const values = drawOtherValue({ project, sight: writer, space }, row, field);
      if (values === undefined) continue;
      const write: Write = { kind: 'update', space, key: pickValues(listKeyFields(space), row), values };
      const change = toTransaction(project, writer, [write]);
      if (change === null) continue;

      const after = predict(change);
      const altered = members.filter((_, index) => !isDeepStrictEqual(after[index], before[index]));
      // Each row of a walk has its own place in that walk.
      const place = field.tree === true ? formatId(space, row) : relation?.name;
      const dependencies = altered.map(
        ({ kind, name }) => `${family.space.name} ${kind} ${name}: ${place} ${field.name}`,
      );
      if (dependencies.every((each) => project.tally.has(each))) continue;
      for (const each of dependencies) project.count(each);
      for (const { kind } of altered) project.count(`a ${kind} depends on ${role}`);

      yield change;
      const reversal = toTransaction(project, drawWriter(project), [
        { ...write, values: pickValues([field], row) },
      ]);
      if (reversal !== null) yield reversal;
      before = predict(project);
    }
  }
}
