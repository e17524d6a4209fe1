import { indexById, listKeyFields, parseRow, pickValues } from './api-values.js';
import { compareValues } from './conditions.js';
import {
  camelCase,
  formatId,
  getField,
  getSpace,
  isTimestamp,
  nameRow,
  pascalCase,
  toList,
  toMap,
  type Field,
  type Relation,
  type Row,
  type Space,
  type Value,
} from './declaration.js';
import type { Chain } from './draw-chains.js';
import type { Project } from './project.js';
import { canFollow, drawUsefulFilter, listAllFields, printFields } from './read-steps.js';
import type { Sight } from './sight.js';

/*
 * Draws live queries that depend on a chain of rows, each with its model. The queries are small: a query that reads much also runs for
 * other reasons, which would hide a change that the gateway has missed.
 */

export interface DrawnQuery {
  /** Has the single root field `result`. */
  readonly text: string;
  /** The value of the variable `filter`, with the names of config.yaml. */
  readonly filter?: Value;
  /** Does not depend on the rows. */
  readonly isAllowed: (sight: Sight) => boolean;
  /** Converts the value of `result` into the form that `predict` returns. */
  readonly parse: (result: Value) => Value;
  readonly predict: (sight: Sight) => Value;
}

interface QueryScope {
  readonly project: Project;
  readonly sight: Sight;
  readonly chain: Chain;
  /** The space of the first row of the chain. */
  readonly space: Space;
}

interface Selection {
  readonly space: Space;
  readonly fields: readonly Field[];
  readonly nested: { readonly relation: Relation; readonly selection: Selection } | null;
}

/** More than the rows that a space gets during a test. */
const pageSize = 100;

/** Selects the key and few other fields on each level, and mostly follows the relations. */
function drawSelection(scope: QueryScope, space: Space, relations: readonly Relation[]): Selection {
  const { project, sight, chain } = scope;
  const { dice, declaration } = project;
  const selectable = listAllFields(space).filter(
    (field) => sight.canSelect(space, field) && !isTimestamp(field),
  );
  const dependent = selectable.filter(
    (field) => chain.testedFields.includes(field) || (field.formula ?? field.read) !== undefined,
  );
  const drawn = dice.someOf(dice.chance(0.7) ? dependent : selectable, 0, 2);
  const fields = [...new Set([...listKeyFields(space), ...drawn])];

  const [relation, ...further] = relations;
  if (relation === undefined || !canFollow(sight, space, relation) || dice.chance(0.25))
    return { space, fields, nested: null };
  const selection = drawSelection(scope, getSpace(declaration, relation.target), further);
  return { space, fields, nested: { relation, selection } };
}

function canRead(sight: Sight, { space, fields, nested }: Selection): boolean {
  if (!fields.every((field) => sight.canSelect(space, field))) return false;
  return nested === null || (canFollow(sight, space, nested.relation) && canRead(sight, nested.selection));
}

function printSelection({ fields, nested }: Selection): string {
  if (nested === null) return `{ ${printFields(fields)} }`;
  const name = camelCase(nested.relation.name);
  const inner = printSelection(nested.selection);
  const related = nested.relation.isList ? `(first: ${pageSize}) { nodes ${inner} }` : ` ${inner}`;
  return `{ ${printFields(fields)} related: ${name}${related} }`;
}

/** `value` is a connection, a row, or null. Returns the rows by their ids. */
function parseRows({ space, fields, nested }: Selection, value: Value = null): Value {
  const nodes = value === null ? [] : toList(toMap(value)['nodes'] ?? [value]);
  const parseNode = (node: Value): Row => ({
    ...parseRow(fields, node),
    related: nested && parseRows(nested.selection, toMap(node)['related']),
  });
  return indexById(space, nodes.map(parseNode));
}

function predictRows(sight: Sight, { space, fields, nested }: Selection, rows: readonly Row[]): Value {
  const predictRow = (row: Row): Row => ({
    ...pickValues(fields, row),
    related: nested && predictRows(sight, nested.selection, sight.listRelated(row, nested.relation)),
  });
  return indexById(space, rows.map(predictRow));
}

export const toKeyFilter = ({ key }: Space, row: Row): Row =>
  Object.fromEntries(key.map((name) => [name, { eq: row[name] ?? null }]));

function drawRootFilter({ project, sight, chain, space }: QueryScope): Value {
  const byKey = toKeyFilter(space, chain.rows[0].row);
  const drawAny = () => drawUsefulFilter(project, sight, space);
  return project.dice.pick<() => Value>([
    () => ({}),
    () => chain.filter,
    () => chain.filter,
    () => ({ and: [byKey, chain.filter] }),
    () => ({ [project.dice.pick(['and', 'or'])]: [chain.filter, drawAny()] }),
    drawAny,
  ])();
}

/** A query for a list of the first space, without its filter. */
interface ListForm extends Pick<DrawnQuery, 'isAllowed' | 'parse'> {
  readonly args: string;
  readonly selection: string;
  /** Gets the rows that match the filter. */
  readonly predict: (rows: readonly Row[], sight: Sight) => Value;
}

function createListQuery(space: Space, filter: Value, form: ListForm): DrawnQuery {
  const list = `${camelCase(space.name)}(filter: $filter, ${form.args}) { ${form.selection} }`;
  return {
    text: `query ($filter: ${pascalCase(nameRow(space.name))}Filter) @live { result: ${list} }`,
    filter,
    isAllowed: (sight) => sight.canFilter(space, filter) && form.isAllowed(sight),
    parse: form.parse,
    predict: (sight) => form.predict(sight.select(space, filter), sight),
  };
}

export function createRowQuery(row: Row, selection: Selection): DrawnQuery {
  const { space } = selection;
  const id = formatId(space, row);
  const hasId = (each: Row) => formatId(space, each) === id;
  return {
    text: `query @live { result: ${camelCase(nameRow(space.name))}(id: "${id}") ${printSelection(selection)} }`,
    isAllowed: (sight) => canRead(sight, selection),
    parse: (result) => parseRows(selection, result),
    predict: (sight) => predictRows(sight, selection, sight.list(space).filter(hasId)),
  };
}

function drawRowQuery(scope: QueryScope): DrawnQuery {
  const { chain, space } = scope;
  return createRowQuery(chain.rows[0].row, drawSelection(scope, space, chain.relations));
}

function drawListQuery(scope: QueryScope): DrawnQuery {
  const { project, chain, space } = scope;
  const selection = drawSelection(scope, space, project.dice.chance(0.5) ? chain.relations : []);
  return createListQuery(space, drawRootFilter(scope), {
    args: `first: ${pageSize}`,
    selection: `nodes ${printSelection(selection)}`,
    isAllowed: (sight) => canRead(sight, selection),
    parse: (result) => parseRows(selection, result),
    predict: (rows, sight) => predictRows(sight, selection, rows),
  });
}

export function createCountQuery(space: Space, filter: Value): DrawnQuery {
  return createListQuery(space, filter, {
    args: 'first: 1',
    selection: 'totalCount',
    isAllowed: () => true,
    parse: (result) => toMap(result)['totalCount'] ?? null,
    predict: (rows) => rows.length,
  });
}

const drawCountQuery = (scope: QueryScope): DrawnQuery =>
  createCountQuery(scope.space, drawRootFilter(scope));

/** A short page, which rows enter and leave. Selects only the sorted values, because the order of ties is left to the index. */
function drawPageQuery(scope: QueryScope): DrawnQuery {
  const { project, space } = scope;
  const field = project.dice.oneOf([getField(space, 'amount'), getField(space, 'code'), ...space.derived]);
  const direction = project.dice.pick(['ASC', 'DESC']);
  const size = project.dice.between(1, 3);
  const compareRows = (a: Row, b: Row) =>
    compareValues(field, a[field.name], b[field.name]) * (direction === 'ASC' ? 1 : -1);
  return createListQuery(space, drawRootFilter(scope), {
    args: `first: ${size}, orderBy: { field: ${field.name.toUpperCase()}, direction: ${direction} }`,
    selection: `nodes { ${printFields([field])} }`,
    isAllowed: (sight) => sight.canSelect(space, field),
    parse: (result) => toList(toMap(result)['nodes']).map((node) => parseRow([field], node)),
    predict: (rows) =>
      rows
        .toSorted(compareRows)
        .slice(0, size)
        .map((row) => pickValues([field], row)),
  });
}

const parseGroup = (group: Row) => [
  JSON.stringify(toMap(group['by'])['tenant']),
  Number(toMap(group['sum'])['amount']),
];

function drawGroupsQuery(scope: QueryScope): DrawnQuery {
  const { space } = scope;
  return createListQuery(space, drawRootFilter(scope), {
    args: 'first: 1',
    selection: 'groups(by: [TENANT], first: 10) { by { tenant } sum { amount } }',
    isAllowed: (sight) => sight.canSelect(space, getField(space, 'amount')),
    parse: (result) => Object.fromEntries(toList(toMap(result)['groups']).map(toMap).map(parseGroup)),
    predict: (rows) => {
      const sums: Record<string, number> = {};
      for (const { tenant, amount } of rows) {
        const key = JSON.stringify(tenant);
        sums[key] = (sums[key] ?? 0) + Number(amount);
      }
      return sums;
    },
  });
}

/** Returns queries that the caller may send. */
export function drawQueries(project: Project, sight: Sight, chain: Chain): readonly DrawnQuery[] {
  const scope = { project, sight, chain, space: chain.rows[0].space };
  const drawSummary = project.dice.pick([drawCountQuery, drawPageQuery, drawGroupsQuery]);
  const queries = [drawRowQuery, drawListQuery, drawSummary].map((draw) => draw(scope));
  return queries.filter((query) => query.isAllowed(sight));
}
