import { BreakingChangeType, findBreakingChanges, type GraphQLNamedType, type GraphQLSchema } from 'graphql';
import type { SlicedWork } from '../../base/slices.js';
import { assembleGatewaySchema } from '../../graphql/build-schema.js';
import { isGeneratedAlike, selectTypes } from '../../records/api/deferred-types.js';
import type { Space } from '../../records/model/space.js';

/** The kinds of changes that are not reported. A type or directive disappears with the fields that used it, and those are reported. */
const impliedKinds = new Set<BreakingChangeType>([
  BreakingChangeType.TYPE_REMOVED,
  BreakingChangeType.DIRECTIVE_REMOVED,
]);

/** Lists the types that can differ in the other schema. */
function listDoubtfulTypes(
  schema: GraphQLSchema,
  alikeNames: ReadonlySet<string>,
): readonly GraphQLNamedType[] {
  const names = Object.keys(schema.getTypeMap()).filter((name) => !alikeNames.has(name));
  return names.flatMap((name) => schema.getType(name) ?? []);
}

/**
 * Compares the GraphQL schemas that two lists of spaces generate, and describes the changes that can break a client. Custom
 * operations are left out, because the command does not know which operations the running gateways have.
 */
export function* findSchemaBreaks(
  before: readonly Space[],
  after: readonly Space[],
): SlicedWork<readonly string[]> {
  if (before === after) return [];

  const oldSchema = yield* assembleGatewaySchema({ spaces: before });
  const newSchema = yield* assembleGatewaySchema({ spaces: after });
  const typeNames = Object.keys(oldSchema.getTypeMap());
  const alikeNames = new Set(typeNames.filter((name) => isGeneratedAlike(name, [oldSchema, newSchema])));
  const oldPart = selectTypes(oldSchema, listDoubtfulTypes(oldSchema, alikeNames));
  const newPart = selectTypes(newSchema, listDoubtfulTypes(newSchema, alikeNames));
  yield;
  const changes = findBreakingChanges(oldPart, newPart);
  return changes.filter(({ type }) => !impliedKinds.has(type)).map(({ description }) => description);
}
