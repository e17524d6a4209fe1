import { asObject } from '../../base/json.js';
import { asDeclaredList, type DeclaredMap } from './declared-entries.js';
import { findFieldPositions } from './space-outline.js';

/**
 * Returns the problem of a list that needs stored fields but names a derived field, or null. `space` is the YAML of the space.
 */
export function findDerivedNameProblem(names: unknown, space: DeclaredMap): string | null {
  const derived = asObject(space['derived']);
  const derivedName = asDeclaredList(names)
    .filter((name) => typeof name === 'string')
    .find((name) => Object.hasOwn(derived, name) && findFieldPositions([name], space) === null);
  if (derivedName === undefined) return null;
  return `${derivedName} is a derived field, which is computed for each caller and never stored; use a stored field`;
}
