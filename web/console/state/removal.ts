import { camelCaseToWords, type FieldDescription, type SpaceDescription } from '../../spaces.js';
import { type ApiRow, getCellValue } from '../graphql/records.js';
import { formatFieldTitle, formatRowLabel, formatValue } from './values.js';

/* The words with which the console asks before it removes rows. */

/** As many as fit into two lines of a dialog. */
const maxShownValues = 3;

/** Returns the type and the id of a row, and a few values by which the user recognizes it: `profile 1 (Employee: Bob Conti)`. */
export function identifyRow(space: SpaceDescription, row: ApiRow, maxValues = maxShownValues): string {
  const isLabel = ({ name }: FieldDescription) => space.labelFields.includes(name);
  const fields = space.fields.filter(
    (field) => field.name !== 'id' && field.input !== 'json' && getCellValue(row, field) !== null,
  );
  const references = fields.filter(({ relation }) => relation !== null);
  const mostTellingFirst = new Set([...fields.filter(isLabel), ...references, ...fields]);
  const values = [...mostTellingFirst]
    .slice(0, maxValues)
    .map((field) => `${formatFieldTitle(field)}: ${formatValue(row, field)}`);

  const name = `${camelCaseToWords(space.one)} ${row.id}`;
  return values.length === 0 ? name : `${name} (${values.join('; ')})`;
}

/** Returns a short name for one of several rows. */
export const nameRowInList = (space: SpaceDescription, row: ApiRow): string =>
  formatRowLabel(space, row) ?? identifyRow(space, row, 1);

/** Says who can undo the removal of this many rows. The console does not know whether the nodes record changes, or for how long. */
export function describeUndoOfRemoval({ history, can, dependents }: SpaceDescription, count: number): string {
  const hasDependents = dependents.removed.length + dependents.cleared.length > 0;
  const canPutBack = history !== undefined && can.add && count === 1 && !hasDependents;
  return canPutBack
    ? 'You can put it back from its history, but only while that history is kept.'
    : 'You cannot undo this yourself. Your administrator can, but only while the history is kept.';
}
