import { findSpace, type Space } from '../model/space.js';
import type { WriteStep } from './write.js';

/** Lists the spaces in which a step can change rows through `on_remove`. */
export function listCascadeSpaces(step: WriteStep, spaces: readonly Space[]): readonly Space[] {
  return step.kind === 'remove' ? listDependentSpaces(step.space, spaces) : [];
}

/** Lists the spaces in which `on_remove` can change rows when a row of this space is removed. */
export function listDependentSpaces(space: Space, spaces: readonly Space[]): readonly Space[] {
  const changed = new Set<Space>();
  const losingRows = new Set([space]);
  for (const { referrers } of losingRows) {
    for (const { space: name, field } of referrers) {
      if (field.onRemove !== 'restrict') changed.add(findSpace(name, spaces));
      if (field.onRemove === 'cascade') losingRows.add(findSpace(name, spaces));
    }
  }
  return [...changed];
}
