import { getNamedType, type GraphQLType } from 'graphql';
import { listSpaceGraphqlNames } from '../../records/model/names.js';
import { isId, type Space } from '../../records/model/space.js';
import { findByName } from './vocabulary.js';

/** True if `guess` is the declared name of a key that GraphQL calls `id`, in the space that the type belongs to. */
export function isDeclaredNameOfId(guess: string, type: GraphQLType, spaces: readonly Space[]): boolean {
  const typeName = getNamedType(type).name;
  return spaces
    .filter(({ key }) => findByName(key.filter(isId), guess) !== undefined)
    .some(({ names }) => [...listSpaceGraphqlNames(names), `Upsert${names.type}Input`].includes(typeName));
}
