import type { SpaceDraft } from './draft.js';

/** Matches the names of fields that say what a row is, whatever its space. */
export const namingField =
  /^((first|last|full|display|company|user)_?)?name$|^(title|subject|label|headline|text|body)$/;

/**
 * Without `label`, the console names a row by a string field. In a space such as `orders`, whose strings only describe something else,
 * that would be the name of the recipient. Such a space is labeled by its key.
 */
export function chooseLabel(draft: SpaceDraft): void {
  const { fields, key, noun } = draft;
  const hasIdsInFile = key.length === 1 && key.every(({ column }) => column !== null);
  const hasReferences = fields.some(({ entry }) => entry.references !== undefined);
  if (!hasIdsInFile || !hasReferences) return;

  const stringNames = fields
    .filter(
      (field) =>
        field.entry.type === 'string' && field.entry.references === undefined && !key.includes(field),
    )
    .map(({ entry }) => entry.name);
  const namesRow = (name: string) => namingField.test(name) || name.startsWith(noun);
  if (stringNames.length === 0 || stringNames.some(namesRow)) return;

  draft.label = key;
  draft.guesses.push('no field names a row, so the console labels it by its key');
}
