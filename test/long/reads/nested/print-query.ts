import {
  type Condition,
  type Filter,
  type Grouping,
  type List,
  type Selection,
  type SortField,
  idOf,
  isId,
  responseKeyOf,
} from './model.js';

export const toEnumValue = (name: string): string => name.replace(/Id$/, '_id').toUpperCase();

/** The GraphQL text of a selection set, or of a whole query. */
export function printSelections(selections: readonly Selection[]): string {
  const texts = selections.map((selection, position) => {
    if (selection.kind === 'field') return selection.name;
    const alias = responseKeyOf(selection, position);
    if (selection.kind === 'list') return `${alias}: ${printList(selection)}`;
    const inner = printSelections(selection.selections);
    if (selection.kind === 'reference') return `${alias}: ${selection.relation.name} ${inner}`;
    return `${alias}: ${selection.space.singular}(id: "${idOf(selection.space, selection.row)}") ${inner}`;
  });
  return `{ ${texts.join(' ')} }`;
}

function printList({
  space,
  relation,
  filter,
  order,
  slice,
  nodes,
  hasCount,
  hasPageInfo,
  grouping,
}: List): string {
  const args = [`${slice.from}: ${slice.size}`];
  if (slice.offset !== undefined) args.push(`offset: ${slice.offset}`);
  if (slice.after !== undefined) args.push(`after: "${slice.after.text}"`);
  if (slice.before !== undefined) args.push(`before: "${slice.before.text}"`);
  if (filter !== null) args.push(`filter: ${printFilter(filter)}`);
  if (order.requested.length > 0) args.push(`orderBy: ${printOrder(order.requested)}`);

  const fields: string[] = [];
  if (hasCount) fields.push('totalCount');
  if (hasPageInfo) fields.push('pageInfo { hasPreviousPage hasNextPage startCursor endCursor }');
  if (grouping !== null) fields.push(printGroups(grouping));
  if (nodes !== null) fields.push(`nodes ${printSelections(nodes)}`);
  return `${relation?.name ?? space.name}(${args.join(', ')}) { ${fields.join(' ')} }`;
}

function printOrder([first, ...rest]: readonly SortField[]): string {
  if (first === undefined) return 'null';
  return `{ field: ${toEnumValue(first.name)}, direction: ${first.isDescending ? 'DESC' : 'ASC'}, thenBy: ${printOrder(rest)} }`;
}

function printGroups({ by, first, isLargestFirst, hasTotals, summed }: Grouping): string {
  const args = [`first: ${first}`];
  const fields = ['count'];
  if (by.length > 0) {
    args.push(`by: [${by.map(toEnumValue).join(', ')}]`);
    fields.push(`by { ${by.join(' ')} }`);
  }
  if (isLargestFirst) args.push('orderBy: { count: true, direction: DESC }');
  if (summed.length > 0) fields.push(`summed: sum { ${summed.join(' ')} }`);
  if (hasTotals) fields.push('sum { level } average { score } min { label } max { due }');
  return `groups(${args.join(', ')}) { ${fields.join(' ')} }`;
}

function printFilter(filter: Filter): string {
  if (filter.kind === 'claim') throw new Error('Only a rule can have a claim');
  if (filter.kind === 'condition') return printConjunction([filter]);
  if (filter.kind === 'not') return `{ not: ${printFilter(filter.part)} }`;
  if (filter.kind === 'relation') return `{ ${filter.relation.name}: ${printFilter(filter.part)} }`;
  if (filter.kind === 'or') return `{ or: [${filter.parts.map(printFilter).join(', ')}] }`;
  return printConjunction(filter.parts);
}

/** Conditions become keys of one object, as clients write them. Repeated conditions and other parts go into `and`. */
function printConjunction(parts: readonly Filter[]): string {
  const conditionsByField = new Map<string, readonly Condition[]>();
  const others: Filter[] = [];
  for (const part of parts) {
    if (part.kind !== 'condition') {
      others.push(part);
      continue;
    }
    const earlier = conditionsByField.get(part.field.name) ?? [];
    if (earlier.some(({ operator }) => operator === part.operator)) others.push(part);
    else conditionsByField.set(part.field.name, [...earlier, part]);
  }
  const keys = [...conditionsByField].map(
    ([name, conditions]) => `${name}: { ${conditions.map(printCondition).join(', ')} }`,
  );
  if (others.length > 0) keys.push(`and: [${others.map(printFilter).join(', ')}]`);
  return `{ ${keys.join(', ')} }`;
}

function printCondition({ field, operator, operands }: Condition): string {
  const values = isId(field.name) && operator !== 'isNull' ? operands.map(String) : operands;
  return `${operator}: ${JSON.stringify(operator === 'in' ? values : values[0])}`;
}
