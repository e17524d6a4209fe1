import { orderByDependencies } from '../../../import-export/folder/order.js';
import type { SpaceDraft } from './draft.js';
import type { Reference } from './references.js';

/**
 * If spaces refer to each other, the first row of one of them cannot have its reference yet. This function makes one reference
 * of each cycle nullable, so that the import can set it last. Returns the spaces in an order in which they can be imported.
 */
export function breakCycles(
  drafts: readonly SpaceDraft[],
  references: readonly Reference[],
): readonly SpaceDraft[] {
  const ordered = orderByDependencies(drafts, (draft) =>
    references
      .filter(({ source }) => source === draft)
      .map((reference) => ({ target: reference.target.draft, cost: rateSettingLast(reference) })),
  );

  for (const { source, field, target } of references) {
    const refersToLaterSpace = ordered.indexOf(target.draft) > ordered.indexOf(source);
    if (!refersToLaterSpace || field.entry.is_nullable) continue;

    if (source.key.includes(field)) {
      field.entry = { ...field.entry, references: undefined, inverse: undefined };
      field.guesses = [
        `no reference, because the keys of ${source.name} and ${target.draft.name} would need each other`,
      ];
    } else {
      field.entry.is_nullable = true;
      field.guesses.push(
        `nullable, because ${target.draft.name} refers back to ${source.name}: the import sets it last`,
      );
    }
  }
  return ordered;
}

/** A reference with a role, such as the manager of a store, can more plausibly be missing than the store of a staff member. */
function rateSettingLast({ source, field, clue }: Reference): number {
  if (source.key.includes(field)) return 1_000_000;
  if (field.entry.is_nullable) return 1;
  return clue === 'noun' ? 10_000 : 100;
}
