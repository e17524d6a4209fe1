import { expect } from 'vitest';
import { indexById, listKeyFields, parseRow, parseValue, pickValues, toApi } from './api-values.js';
import { compareValues, toComparable } from './conditions.js';
import {
  camelCase,
  formatId,
  getField,
  getRows,
  getSpace,
  isJson,
  nameRow,
  pascalCase,
  toList,
  toMap,
  toText,
  type Field,
  type Relation,
  type Row,
  type Space,
  type User,
  type Value,
} from './declaration.js';
import { drawFilter } from './draw-conditions.js';
import { expectNoErrors, listCodes, type Project } from './project.js';
import type { Sight } from './sight.js';

/* Each step sends a drawn read as one user, and compares the response with the model. */

type ReadStep = (project: Project, sight: Sight, space: Space) => Promise<void>;

export const listAllFields = ({ fields, derived }: Space): readonly Field[] => [...fields, ...derived];
export const printFields = (fields: readonly Field[]): string =>
  fields.map(({ name }) => camelCase(name)).join(' ');

/** Sends a query for a list. Resolves to its connection, or to null after the refusal that the model predicts. */
async function readList(
  project: Project,
  { actor }: Sight,
  list: { space: Space; selection: string; isAllowed: boolean; filter?: Value; order?: string },
): Promise<Row | null> {
  const { space, selection, isAllowed, filter = {}, order = '' } = list;
  const query = `query ($filter: ${pascalCase(nameRow(space.name))}Filter) {
    list: ${camelCase(space.name)}(first: 200, filter: $filter ${order}) { ${selection} } }`;
  const response = await project.post(actor.user, query, { filter: toApi(filter) });
  const connection = response.data?.['list'] ?? null;
  if (isAllowed) {
    expectNoErrors(response);
    return toMap(connection);
  }
  expect([[...new Set(listCodes(response))], connection]).toEqual([['FORBIDDEN'], null]);
  return null;
}

/** Mostly a filter that the caller may use, and that selects some rows but not all. */
export function drawUsefulFilter({ dice, declaration }: Project, sight: Sight, space: Space): Value {
  const draw = () => drawFilter({ dice, declaration, space });
  const isUseful = (filter: Value) =>
    sight.canFilter(space, filter) &&
    ![0, sight.list(space).length].includes(sight.select(space, filter).length);
  const candidates = dice.chance(0.2) ? [] : dice.repeat(8, 8, draw);
  return candidates.find(isUseful) ?? draw();
}

const listIds = (space: Space, rows: readonly Row[]): readonly string[] =>
  rows.map((row) => formatId(space, row)).toSorted();

export function canFollow(sight: Sight, space: Space, relation: Relation): boolean {
  if (!sight.canRead(getSpace(sight.declaration, relation.target))) return false;
  const reference = sight.getReference(space, relation);
  return relation.isInverse ? sight.canCompare(...reference) : sight.canSelect(...reference);
}

/** All rows, with all fields and relations that the caller may select. */
const readEverything: ReadStep = async (project, sight, space) => {
  const fields = listAllFields(space).filter((field) => sight.canSelect(space, field));
  const relations = space.relations.filter((relation) => canFollow(sight, space, relation));
  const getTarget = ({ target }: Relation) => getSpace(project.declaration, target);
  const listRelatedFields = (relation: Relation) => {
    const target = getTarget(relation);
    return [...listKeyFields(target), getField(target, 'amount')].filter((field) =>
      sight.canSelect(target, field),
    );
  };
  const printRelation = (relation: Relation) => {
    const selection = printFields(listRelatedFields(relation));
    const name = camelCase(relation.name);
    return relation.isList
      ? `${name}(first: 100) { totalCount nodes { ${selection} } }`
      : `${name} { ${selection} }`;
  };
  const selection = `totalCount nodes { ${printFields(fields)} ${relations.map(printRelation).join(' ')} }`;
  const list = await readList(project, sight, { space, selection, isAllowed: true });

  const parseRelated = (node: Value, relation: Relation) => {
    const value = toMap(node)[camelCase(relation.name)] ?? [];
    const nodes = relation.isList ? toList(toMap(value)['nodes']) : [value].flat();
    const rows = nodes.map((each) => parseRow(listRelatedFields(relation), each));
    return [
      relation.name,
      { count: toMap(value)['totalCount'] ?? rows.length, rows: indexById(getTarget(relation), rows) },
    ];
  };
  const predictRelated = (row: Row, relation: Relation) => {
    const rows = sight
      .listRelated(row, relation)
      .map((each) => pickValues(listRelatedFields(relation), each));
    return [relation.name, { count: rows.length, rows: indexById(getTarget(relation), rows) }];
  };
  const actual = toList(list?.['nodes']).map((node) =>
    Object.assign(
      parseRow(fields, node),
      Object.fromEntries(relations.map((each) => parseRelated(node, each))),
    ),
  );
  const expected = sight
    .list(space)
    .map((row) =>
      Object.assign(
        pickValues(fields, row),
        Object.fromEntries(relations.map((each) => predictRelated(row, each))),
      ),
    );
  expect(indexById(space, actual)).toEqual(indexById(space, expected));
  expect(list?.['totalCount']).toBe(expected.length);
};

/** Every stored row by its id, with few fields, so that the rule of a field needs values which are not selected. */
const readById: ReadStep = async (project, sight, space) => {
  const fields = project.dice.someOf(
    listAllFields(space).filter((field) => sight.canSelect(space, field)),
    1,
    3,
  );
  const rows = getRows(project.data, space).slice(0, 15);
  const one = camelCase(nameRow(space.name));
  const reads = rows.map(
    (row, index) => `r${index}: ${one}(id: "${formatId(space, row)}") { ${printFields(fields)} }`,
  );
  const { data, errors } = await project.post(sight.actor.user, `{ __typename ${reads.join(' ')} }`);
  expect(errors).toBeUndefined();
  const actual = rows.map((_, index) => data?.[`r${index}`]).map((row) => row && parseRow(fields, row));
  expect(actual).toEqual(
    rows.map((row) => sight.show(space, row)).map((row) => row && pickValues(fields, row)),
  );
};

const readFiltered: ReadStep = async (project, sight, space) => {
  const filter = drawUsefulFilter(project, sight, space);
  const isAllowed = sight.canFilter(space, filter);
  const list = await readList(project, sight, {
    space,
    filter,
    isAllowed,
    selection: 'totalCount nodes { id }',
  });
  if (list === null) return;
  const expected = listIds(space, sight.select(space, filter));
  expect(
    toList(list['nodes'])
      .map((node) => toText(toMap(node)['id']))
      .toSorted(),
  ).toEqual(expected);
  expect(list['totalCount']).toBe(expected.length);
};

const isSortable = (field: Field): boolean =>
  !isJson(field) && field.type !== 'varbinary' && field.references === undefined && field.name !== 'id';

/** Prefers a field that can be hidden. */
function drawField({ dice }: Project, fields: readonly Field[]): Field {
  const guarded = fields.filter((field) => (field.read ?? field.permission ?? field.formula) !== undefined);
  return dice.oneOf(guarded.length > 0 && dice.chance(0.7) ? guarded : fields);
}

/** Compares the sorted values, because the order of ties is left to the index. */
async function expectOrder(
  project: Project,
  sight: Sight,
  order: {
    space: Space;
    name: string;
    field: Field;
    isAllowed: boolean;
    getValue: (row: Row) => Value | undefined;
  },
): Promise<void> {
  const { space, name, field, isAllowed, getValue } = order;
  const direction = project.dice.pick(['ASC', 'DESC']);
  const orderBy = `orderBy: { field: ${name.toUpperCase()}, direction: ${direction} }`;
  const list = await readList(project, sight, {
    space,
    isAllowed,
    order: orderBy,
    selection: 'nodes { id }',
  });
  if (list === null) return;

  const rows = indexById(space, sight.list(space));
  const ids = toList(list['nodes']).map((node) => toText(toMap(node)['id']));
  expect(ids.toSorted()).toEqual(Object.keys(rows).toSorted());
  const values = ids.map((id) => getValue(rows[id] ?? {}) ?? null);
  const sorted = values.toSorted((a, b) => compareValues(field, a, b) * (direction === 'ASC' ? 1 : -1));
  expect(values.map((value) => toComparable(field, value))).toEqual(
    sorted.map((value) => toComparable(field, value)),
  );
}

const readSorted: ReadStep = (project, sight, space) => {
  const field = drawField(project, listAllFields(space).filter(isSortable));
  const { name } = field;
  return expectOrder(project, sight, {
    space,
    name,
    field,
    isAllowed: sight.canSelect(space, field),
    getValue: (row) => row[name],
  });
};

const readSortedByLabel: ReadStep = async (project, sight, space) => {
  for (const relation of space.relations.filter(({ isInverse, isList }) => !isInverse && !isList)) {
    const target = getSpace(project.declaration, relation.target);
    const [label] = target.label ?? [];
    if (label === undefined) continue;
    const field = getField(target, label);
    const isAllowed = canFollow(sight, space, relation) && sight.canSelect(target, field);
    const getValue = (row: Row) => sight.listRelated(row, relation)[0]?.[label];
    await expectOrder(project, sight, { space, name: relation.name, field, isAllowed, getValue });
  }
};

const isGroupable = (field: Field) =>
  isSortable(field) &&
  field.collation === undefined &&
  field.multiline !== true &&
  !['datetime', 'text'].includes(field.type);

const readGroups: ReadStep = async (project, sight, space) => {
  const [by, amount] = [drawField(project, space.fields.filter(isGroupable)), getField(space, 'amount')];
  const selection = `groups(by: [${by.name.toUpperCase()}], first: 100) { by { ${printFields([by])} } count sum { amount } }`;
  if (!sight.canSelect(space, by) || !sight.canSelect(space, amount)) return;
  const list = await readList(project, sight, { space, selection, isAllowed: true });

  const actual = toList(list?.['groups'])
    .map(toMap)
    .map((group) => {
      const value = parseValue(by, toMap(group['by'])[camelCase(by.name)]);
      return [JSON.stringify(value), [group['count'], Number(toMap(group['sum'])['amount'])]];
    });
  const expected: Record<string, [number, number]> = {};
  for (const row of sight.list(space)) {
    const key = JSON.stringify(row[by.name]);
    const [count, sum] = expected[key] ?? [0, 0];
    expected[key] = [count + 1, sum + Number(row['amount'])];
  }
  expect(Object.fromEntries(actual)).toEqual(expected);
};

/** What the caller may not select has no value in any row, and gives an error. */
const readForbidden: ReadStep = async (project, sight, space) => {
  const fields = listAllFields(space).filter((field) => !sight.canSelect(space, field));
  const relations = space.relations.filter((relation) => !canFollow(sight, space, relation));
  const selections = [
    ...fields.map(({ name }) => camelCase(name)),
    ...relations.map(({ name }) => `${camelCase(name)} { __typename }`),
  ];
  if (selections.length === 0 || sight.list(space).length === 0) return;

  const query = `{ list: ${camelCase(space.name)} { nodes { value: ${project.dice.oneOf(selections)} } } }`;
  const response = await project.post(sight.actor.user, query);
  expect(new Set(listCodes(response))).toEqual(new Set(['FORBIDDEN']));
  const values = toList(toMap(response.data?.['list'])['nodes']).map((node) => toMap(node)['value'] ?? null);
  expect(values.filter((value) => value !== null)).toEqual([]);
};

/** Finds rows in custom code: under the caller's rules, or with `rows: 'all'` if the caller bypasses any. */
export async function expectFound(
  project: Project,
  sight: Sight,
  { space, filter }: { space: Space; filter: Value },
): Promise<void> {
  const name = sight.actor.bypassed === undefined ? 'findVisible' : 'findStored';
  const query = `query ($space: String!, $options: JSON!) { rows: ${name}(space: $space, options: $options) }`;
  const response = await project.post(sight.actor.user, query, {
    space: space.name,
    options: { filter: toApi(filter) },
  });
  expect(listCodes(response)).toEqual(sight.canFilter(space, filter) ? [] : ['FORBIDDEN']);
  if (response.errors !== undefined) return;
  const actual = toList(response.data?.['rows']).map((row) => parseRow(space.fields, row));
  expect(indexById(space, actual)).toEqual(indexById(space, sight.select(space, filter)));
}

const readInCode: ReadStep = (project, { actor }, space) => {
  const sight = project.sightOf({ ...actor, isCode: true });
  const filter = project.dice.chance(0.4) ? {} : drawUsefulFilter(project, sight, space);
  return expectFound(project, sight, { space, filter });
};

const readSteps = [
  readEverything,
  readById,
  readFiltered,
  readFiltered,
  readSorted,
  readSortedByLabel,
  readGroups,
  readForbidden,
  readInCode,
];

/** Makes each kind of read in a space. */
export async function readSpace(project: Project, user: User, space: Space): Promise<void> {
  const sight = project.sightOf({ user });
  for (const step of readSteps) await step(project, sight, space);
}

export function readOnce(project: Project): Promise<void> {
  const { dice, declaration } = project;
  const sight = project.sightOf({ user: dice.oneOf(declaration.users) });
  return dice.oneOf(readSteps)(project, sight, dice.oneOf(declaration.spaces));
}
