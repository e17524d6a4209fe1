import type { SpaceDescription } from '../../spaces.js';
import { refersTo } from './relations-layout.js';

/** With more spaces, nobody can follow an arrow in a diagram of all, so the console draws one space with its neighbors. */
export const maxSpacesInOverview = 40;
/** About as many small boxes as fit on a screen, one above the other. */
const maxNeighborsPerSide = 6;

interface Neighborhood {
  /** The center, and the neighbors that get a box. */
  readonly drawn: readonly SpaceDescription[];
  /** The neighbors for which there is no room. */
  readonly omitted: readonly SpaceDescription[];
}

/** Finds the spaces that refer to `center`, and those that it refers to. */
export function findNeighborhood(
  center: SpaceDescription,
  spaces: readonly SpaceDescription[],
): Neighborhood {
  const targets = spaces.filter((space) => refersTo(center, space));
  const referrers = spaces.filter((space) => refersTo(space, center) && !targets.includes(space));
  const sides = [targets, referrers];
  return {
    drawn: [center, ...sides.flatMap((side) => side.slice(0, maxNeighborsPerSide))],
    omitted: sides.flatMap((side) => side.slice(maxNeighborsPerSide)),
  };
}
