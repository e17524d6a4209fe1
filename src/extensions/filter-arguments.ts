import { GraphQLError, Kind, type GraphQLResolveInfo, type ValueNode } from 'graphql';
import { asObject } from '../base/json.js';
import { isNameOfSpace } from '../records/model/former-names.js';
import { createViewpointWithoutRules } from '../records/query/derived-definitions.js';
import { toDependencyFilter } from '../records/query/derived-reads.js';
import { listRelatedSpaceNames, type RowFilter } from '../records/query/filter.js';
import type { Input } from '../records/query/inputs.js';
import {
  createMissingConditionError,
  parseFilter,
  parseFilterOfCode,
} from '../records/query/parse-filter.js';
import { leaderMode } from '../records/query/read-mode.js';
import type { CustomOperation, FilterShape, TypeShape } from './declaration.js';

/* Checks the arguments of the type `t.filter`. GraphQL has already checked their permissions, as for a list. */

type Code = Pick<CustomOperation, 'name' | 'args' | 'rows'>;
type Request = Pick<GraphQLResolveInfo, 'fieldNodes' | 'variableValues'>;

/** A filter among the arguments. `node` is its place in the document, unless it is inside a variable. */
interface FilterArgument {
  readonly shape: FilterShape;
  readonly value: unknown;
  readonly node: ValueNode | undefined;
  readonly path: string;
}

/** @throws BadInputError, or FORBIDDEN for a filter that would see rows or fields which are hidden from the client */
export function checkFilterArguments(operation: CustomOperation, args: Input, request: Request): void {
  for (const [name, shape] of Object.entries(operation.args)) {
    if (shape.kind === 'scalar') continue;
    const node = request.fieldNodes[0]?.arguments?.find((argument) => argument.name.value === name)?.value;
    for (const argument of listFilters(shape, { value: args[name], node, path: name })) {
      if (argument.node !== undefined) assertNoOmittedVariable(argument.node, argument.path, request);
      // Also applies the limits of a client's filter, which are lower than those of code.
      const filter = parseFilter(argument.shape.space, asObject(argument.value), argument.shape.spaces);
      assertNoBypassedSpace(filter, argument, operation);
    }
  }
}

/** @throws FORBIDDEN for a filter that would see rows or fields which are hidden from the caller of the task */
export function checkTaskFilters(kind: Code, args: Input): void {
  if (typeof kind.rows !== 'object') return;
  for (const [name, shape] of Object.entries(kind.args)) {
    for (const argument of listFilters(shape, { value: args[name], node: undefined, path: name })) {
      const filter = parseFilterOfCode(argument.shape.space, asObject(argument.value), argument.shape.spaces);
      assertNoBypassedSpace(filter, argument, kind);
    }
  }
}

function listFilters(shape: TypeShape, place: Omit<FilterArgument, 'shape'>): readonly FilterArgument[] {
  const { value, node, path } = place;
  if (value == null) return [];
  if (shape.kind === 'filter') return [{ shape, ...place }];
  if (shape.kind === 'nullable') return listFilters(shape.of, place);

  if (shape.kind === 'list' && Array.isArray(value)) {
    // GraphQL takes a single value for a list of one.
    const nodes = node?.kind === Kind.LIST ? node.values : [node];
    return value.flatMap((item, index) =>
      listFilters(shape.of, { value: item, node: nodes[index], path: `${path}[${index}]` }),
    );
  }
  if (shape.kind !== 'input') return [];
  const fieldNodes = node?.kind === Kind.OBJECT ? node.fields : [];
  return Object.entries(shape.fields).flatMap(([name, fieldShape]) => {
    const fieldNode = fieldNodes.find((field) => field.name.value === name)?.value;
    return listFilters(fieldShape, {
      value: asObject(value)[name],
      node: fieldNode,
      path: `${path}.${name}`,
    });
  });
}

/** GraphQL drops a key whose variable is omitted, which would turn `{ owner: $owner }` into the filter of all rows. */
function assertNoOmittedVariable(node: ValueNode, path: string, request: Request): void {
  if (node.kind === Kind.VARIABLE && request.variableValues.coerced[node.name.value] === undefined)
    throw createMissingConditionError(path);
  if (node.kind === Kind.LIST) {
    for (const [index, item] of node.values.entries())
      assertNoOmittedVariable(item, `${path}[${index}]`, request);
  } else if (node.kind === Kind.OBJECT) {
    for (const { name, value } of node.fields)
      assertNoOmittedVariable(value, `${path}.${name.value}`, request);
  }
}

function assertNoBypassedSpace(
  filter: RowFilter,
  { shape, path }: FilterArgument,
  { name, rows }: Code,
): void {
  if (typeof rows !== 'object') return;
  const { space, spaces } = shape;
  const viewpoint = createViewpointWithoutRules(spaces);
  const dependencies = toDependencyFilter({ kind: 'count', space, filter, mode: leaderMode, viewpoint });
  const reached = listRelatedSpaceNames(dependencies);
  const bypassed = rows.all.find((each) => reached.some((reachedName) => isNameOfSpace(reachedName, each)));
  if (bypassed === undefined) return;
  const message = `${path} must not depend on ${bypassed.name}, because ${name} bypasses the rules of that space`;
  throw new GraphQLError(message, { extensions: { code: 'FORBIDDEN', coordinate: name } });
}
