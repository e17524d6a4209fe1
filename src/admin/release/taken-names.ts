import type { SlicedWork } from '../../base/slices.js';
import { assembleGatewaySchema } from '../../graphql/build-schema.js';
import { listScalarTypeNames, listSpaceGraphqlNames, snakeCase } from '../../records/model/names.js';
import { listDeclaredSpaces, type Space } from '../../records/model/space.js';

/** Lists the names that a space gets whether or not a served type has them. */
function listPrevailingNames({ names, fields }: Space): readonly string[] {
  const enumNames = fields.flatMap(({ enumName }) => enumName ?? []);
  return [...listSpaceGraphqlNames(names), ...enumNames.flatMap((name) => listScalarTypeNames({ name }))];
}

/**
 * Returns a warning for each space with a new row type that takes the name of a served type. Names depend only on config.yaml, so
 * the served type gives way, and a request that names that type, as in `$order: CustomerOrder`, becomes invalid.
 */
export function* warnOfTakenNames(
  before: readonly Space[],
  after: readonly Space[],
): SlicedWork<readonly string[]> {
  const servedRowTypes = new Set(before.map(({ names }) => names.type));
  const newSpaces = listDeclaredSpaces(after).filter(({ names }) => !servedRowTypes.has(names.type));
  if (newSpaces.length === 0 || before.length === 0) return [];

  const servedSchema = yield* assembleGatewaySchema({ spaces: before });
  const servedTypes = servedSchema.getTypeMap();
  return newSpaces.flatMap((space) => {
    // A space with another singular keeps the types that are named after its plural.
    const ownBefore = before.filter(({ names }) => names.many === space.names.many);
    const keptNames = ownBefore.flatMap(listPrevailingNames);
    const takenNames = listPrevailingNames(space).filter(
      (name) => Object.hasOwn(servedTypes, name) && !keptNames.includes(name),
    );
    if (takenNames.length === 0) return [];

    const remedy = `singular: ${snakeCase(space.names.one)}_row`;
    return `spaces.${space.name}: takes the name of a served type (${takenNames.join(', ')}), which breaks requests that name this type; to avoid that, give ${space.name} another name, such as \`${remedy}\``;
  });
}
