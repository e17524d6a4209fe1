import { isIntegerType } from '../values/field-types.js';
import { snakeCase } from './names.js';
import type { Space, SpaceField } from './space.js';

/** Names of fields by which people usually know a row, the best first. Each pattern of an entry needs a field. */
const usualNames: readonly (readonly RegExp[])[] = [
  [/^(first_?name|given_?name|forename)$/, /^(last_?name|family_?name|surname)$/],
  [/^((full|display)_?)?name$/],
  [/^(title|subject|headline|label)$/],
  [/^(number|no)$/],
  [/(name|_title)$/],
  [/_(number|no)$/],
];

/** Many rows share these, and they name none of them. */
const addressPart =
  /(^|_)(address|street|house|city|town|state|region|country|zip|postal|postcode|phone|fax)(\d|_|$)/;

const isText = ({ type, values }: SpaceField): boolean => type === 'string' && values === null;
const isInteger = ({ type }: SpaceField): boolean => isIntegerType(type);

/** The fields that name a row for a client: the declared ones that it can read, or a guess. Empty if the id must do. */
export function labelOf(space: Space, canRead: (field: SpaceField) => boolean): readonly SpaceField[] {
  if (space.label !== null) return space.label.filter(canRead);
  const candidates = space.fields.filter(
    (field) =>
      (isText(field) || isInteger(field)) &&
      field.preset === null &&
      field.references === null &&
      // A rule hides it in some rows.
      field.readRule === null &&
      !addressPart.test(snakeCase(field.name)) &&
      canRead(field),
  );
  for (const patterns of usualNames) {
    const found = patterns.flatMap((each) => candidates.find(({ name }) => each.test(snakeCase(name))) ?? []);
    if (found.length === patterns.length) return found;
  }
  const texts = candidates.filter(isText);
  return [...texts.filter(({ isMultiline }) => !isMultiline), ...texts].slice(0, 1);
}
