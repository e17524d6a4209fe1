import { findSpace, type Space } from '../../model/space.js';

/** The length of a usual chain of inherited rules, such as comment, task, project, organization. */
const maxReferenceSteps = 3;

/** Returns the spaces that a query selects, and then those that its rules, filters and orders probably reach by references. */
export function listLikelySpaces(selected: readonly Space[], spaces: readonly Space[]): readonly Space[] {
  const likely = new Set(selected);
  for (let step = 0; step < maxReferenceSteps; step += 1) {
    const fields = [...likely].flatMap((space) => space.fields);
    for (const { references } of fields) {
      if (references !== null) likely.add(findSpace(references, spaces));
    }
  }
  return [...likely];
}
