import type { Space, SpaceField } from './space.js';

/** Those that a caller has. */
export type Permissions = Pick<ReadonlySet<string>, 'has'>;

export const readOf = (space: string): string => `${space}:read`;
export const writeOf = (space: string): string => `${space}:write`;

/** Those of single fields. They are required wherever a response can reveal the value of the field. */
export const privatePermissionsOf = (fields: readonly SpaceField[]): readonly string[] =>
  fields.flatMap(({ permission }) => permission ?? []);

/** Every permission that the declaration of these spaces names or implies. */
export function permissionsOfSpaces(spaces: readonly Space[]): readonly string[] {
  const named = spaces.flatMap(({ fields }) => privatePermissionsOf(fields));
  return [...new Set([...spaces.flatMap(({ name }) => [readOf(name), writeOf(name)]), ...named])];
}
