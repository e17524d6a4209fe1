import { listChangedFields, readLoggedValue } from '../../admin/history/selection.js';
import { replaceBigInt } from '../../base/json.js';
import type { Row } from '../../records/model/row.js';
import type { Space } from '../../records/model/space.js';
import type { Author } from '../../records/query/history.js';
import type { VisiblePastChange } from '../../records/store/changes/history.js';

/* Formats entries of the change log. Their values come from users, and must not be able to control the operator's terminal. */

/** Longer values are cut, so that a change stays about one line. */
const maxValueLength = 60;
/** Control characters, and characters that change the direction of text. */
const unsafeCharacters = /[\p{Cc}\p{Bidi_Control}]/gu;
/** Letters, digits, and the punctuation that is usual in ids and user names. */
const plainText = /^[\p{L}\p{N}_.:@|/+-]+$/u;

/** Returns JSON in which unsafe characters are escaped, and bigints are strings. */
export function toTerminalSafeJson(value: unknown): string {
  const json = JSON.stringify(value, replaceBigInt);
  return json.replaceAll(unsafeCharacters, toUnicodeEscape);
}

function toUnicodeEscape(character: string): string {
  const hexCode = character.charCodeAt(0).toString(16);
  return `\\u${hexCode.padStart(4, '0')}`;
}

/** Returns an id or a name as it is, or as a JSON string if it has spaces or unusual characters. */
export function quoteUnlessPlain(text: string): string {
  return plainText.test(text) ? text : toTerminalSafeJson(text);
}

/** The author is null for a write that has bypassed the gateway. */
export function renderAuthor(author: Author | null): string {
  if (author === null) return 'a direct write';
  return `${quoteUnlessPlain(author.subject)} (${quoteUnlessPlain(author.operation)})`;
}

/** Returns the time, author and id of the transaction that has made a change. */
export function renderTransaction({ at, author, transaction }: VisiblePastChange): string {
  return `${at.toISOString()}  ${renderAuthor(author)}  transaction ${transaction}`;
}

/**
 * Lists the changed fields apart from the primary key, such as `salary: 5000 -> 5500`. `before` is null for an added row, and
 * `after` for a removed row; each field then has a single value.
 */
export function renderRowDifference(space: Space, before: Row | null, after: Row | null): string {
  const versions = [before, after].filter((row) => row !== null);
  const fields = listChangedFields(space, before, after).filter(({ isKey }) => !isKey);
  const differences = fields.map((field) => {
    const values = versions.map((row) => renderValue(readLoggedValue(row, field)));
    return `${field.graphqlName}: ${values.join(' -> ')}`;
  });
  return differences.join(', ');
}

interface RowChange extends Pick<VisiblePastChange, 'kind' | 'id'> {
  readonly previous: Row | null;
  readonly row: Row | null;
}

/** Returns the kind of a change, the id of its row, and the changed fields. */
export function renderChange(space: Space, { kind, id, previous, row }: RowChange): string {
  const heading = `${kind.toLowerCase()} ${quoteUnlessPlain(id)}`;
  const difference = renderRowDifference(space, previous, row);
  if (difference !== '') return `${heading}  ${difference}`;
  return kind === 'UPDATED' ? `${heading}  (the log has no changed value, as after erase)` : heading;
}

function renderValue(value: unknown): string {
  const json = toTerminalSafeJson(value);
  return json.length > maxValueLength ? `${json.slice(0, maxValueLength)}…` : json;
}
