import { changedFields, valueIn } from '../../admin/history/selection.js';
import type { Row } from '../../records/model/row.js';
import type { Space } from '../../records/model/space.js';
import type { Author } from '../../records/query/history.js';
import type { PastChange } from '../../records/store/changes/history.js';

const maxValueLength = 60;

/** JSON in which no character controls a terminal. */
export const toJson = (value: unknown): string =>
  JSON.stringify(value, (_, each: unknown) => (typeof each === 'bigint' ? String(each) : each)).replaceAll(
    /[\p{Cc}\p{Bidi_Control}]/gu,
    (character) => `\\u${character.charCodeAt(0).toString(16).padStart(4, '0')}`,
  );

/** An id or a subject, quoted if it is no plain word. */
export const word = (text: string): string => (/^[\p{L}\p{N}_.:@|/+-]+$/u.test(text) ? text : toJson(text));

export const authorText = (author: Author | null): string =>
  author === null ? 'a direct write' : `${word(author.subject)} (${word(author.operation)})`;

export const transactionText = ({ at, author, transaction }: PastChange): string =>
  `${at.toISOString()}  ${authorText(author)}  transaction ${transaction}`;

export const counted = (count: number, noun: string): string => `${count} ${noun}${count === 1 ? '' : 's'}`;

/** Such as `salary: 5000 -> 5500`; all values of a row that comes or goes. */
export function differenceText(space: Space, from: Row | null, to: Row | null): string {
  const rows = [from, to].filter((row) => row !== null);
  return changedFields(space, from, to)
    .filter(({ isKey }) => !isKey)
    .map(
      (field) =>
        `${field.graphqlName}: ${rows.map((row) => shorten(toJson(valueIn(row, field)))).join(' -> ')}`,
    )
    .join(', ');
}

const shorten = (text: string): string =>
  text.length > maxValueLength ? `${text.slice(0, maxValueLength)}…` : text;
