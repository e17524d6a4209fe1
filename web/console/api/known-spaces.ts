import type { SpaceDescription } from '../../spaces.js';

/* The spaces that the user may read. A reference names its space, and its picker can stand anywhere in the page. */

let known: readonly SpaceDescription[] = [];

export function setKnownSpaces(spaces: readonly SpaceDescription[]): void {
  known = spaces;
}

export const knownSpaces = (): readonly SpaceDescription[] => known;

export const knownSpace = (many: string | undefined): SpaceDescription | undefined =>
  known.find((space) => space.many === many);
