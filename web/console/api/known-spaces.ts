import type { SpaceDescription } from '../../spaces.js';

/**
 * The spaces that the user may read. They are module state, because the input of a reference field can appear anywhere in the page, and
 * must look up the space that it refers to.
 */
let readableSpaces: readonly SpaceDescription[] = [];

export function setKnownSpaces(spaces: readonly SpaceDescription[]): void {
  readableSpaces = spaces;
}

export const getKnownSpaces = (): readonly SpaceDescription[] => readableSpaces;

/** Finds a space by its plural name, such as `employees`. Undefined if the user may read no such space. */
export const findKnownSpace = (pluralName: string | undefined): SpaceDescription | undefined =>
  readableSpaces.find((space) => space.many === pluralName);
