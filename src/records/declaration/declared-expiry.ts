import { startsAtNow } from '../model/initial-values.js';
import type { Space, SpaceField } from '../model/space.js';
import type { ReportProblem } from './declared-entries.js';

/*
 * Checks the key `expires` of a space, which names the field with the time of a row's removal.
 */

type PartialSpace = Pick<Space, 'name' | 'isReadOnly' | 'fields'>;

/** Returns the field that `expires` names, or reports a problem and returns null. */
export function parseExpiry(
  space: PartialSpace,
  fieldName: string,
  report: ReportProblem,
): SpaceField | null {
  const field = space.fields.find(({ name }) => name === fieldName) ?? null;
  const problem = findProblem(space, field);
  report(`spaces.${space.name}.expires`, problem);
  return problem === null ? field : null;
}

function findProblem({ isReadOnly }: PartialSpace, field: SpaceField | null): string | null {
  if (field?.type !== 'datetime') return 'must be the name of a field of type datetime';
  if (startsAtNow(field) || field.isSetOnUpdate)
    return `${field.name} is set to now, so rows would be removed at once; use a field that has the time of the removal`;
  return isReadOnly ? 'is not for a space with read_only: true' : null;
}
