import { Kind, type GraphQLResolveInfo, type ValueNode } from 'graphql';
import { asObject } from '../../base/json.js';

/*
 * GraphQL drops a key whose variable is omitted, so `{ title: $condition }` arrives as `{}`. But a literal `{}` matches every row, which
 * in `or` would select all rows, and in `not` no row. Only the document tells the two apart.
 */

/** Returns the argument `filter` of a field, with undefined at each key that GraphQL has dropped for an omitted variable. */
export function restoreOmittedKeys(
  filter: object | null | undefined,
  { fieldNodes }: Pick<GraphQLResolveInfo, 'fieldNodes'>,
): object | null {
  const node = fieldNodes[0]?.arguments?.find(({ name }) => name.value === 'filter')?.value;
  if (filter == null || node?.kind !== Kind.OBJECT) return filter ?? null;
  return asObject(restore(filter, node));
}

/** Copies only the objects that lack a key. */
function restore(value: unknown, node: ValueNode | undefined): unknown {
  if (value == null || (node?.kind !== Kind.OBJECT && node?.kind !== Kind.LIST)) return value;

  if (Array.isArray(value)) {
    // GraphQL takes a single value for a list of one.
    const itemNodes = node.kind === Kind.LIST ? node.values : [node];
    const items = value.map((item, index) => restore(item, itemNodes[index]));
    return items.every((item, index) => item === value[index]) ? value : items;
  }
  if (node.kind !== Kind.OBJECT) return value;

  let result = asObject(value);
  for (const { name, value: fieldNode } of node.fields) {
    const given = result[name.value];
    const restored = restore(given, fieldNode);
    if (given === undefined || restored !== given) result = { ...result, [name.value]: restored };
  }
  return result;
}
