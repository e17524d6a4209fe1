import { isFormerSpace } from '../model/former-names.js';
import { findSpace, type Space } from '../model/space.js';
import type { ClientView } from './client-view.js';

/**
 * The spaces that the removal of a row can affect, by the names of their list queries. In the `removed` spaces, a cascade
 * removes rows, at any depth. In the `cleared` spaces, references are set to null.
 */
export type DependentsDescription = Readonly<Record<'removed' | 'cleared', readonly string[]>>;

/** Finds the spaces that the removal of a row can affect, by following cascading references. */
export function describeDependents(start: Space, { spaces }: ClientView): DependentsDescription {
  const removed = new Set<string>();
  const cleared = new Set<string>();

  // The loop also visits the spaces that are added to the set while it runs.
  const reached = new Set([start]);
  for (const { referrers } of reached) {
    for (const { space, field } of referrers) {
      if (field.onRemove === 'restrict') continue;
      const referringSpace = findSpace(space, spaces);
      if (isFormerSpace(referringSpace)) continue;

      if (field.onRemove === 'cascade') {
        removed.add(referringSpace.names.many);
        reached.add(referringSpace);
      } else {
        cleared.add(referringSpace.names.many);
      }
    }
  }
  return { removed: [...removed], cleared: [...cleared] };
}
