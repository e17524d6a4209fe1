import { snakeCase } from '../model/names.js';
import type { NonEmptyFields, Space } from '../model/space.js';

/*
 * A unique key does not compare rows that have null in one of its fields. So `[code, deleted_at]`, which is meant to keep `code`
 * unique among the rows that are not deleted, accepts duplicates in exactly those rows.
 */

interface KeyField {
  readonly name: string;
  readonly type: string;
  readonly isNullable: boolean;
}

const participle = '(?:soft_?)?(?:deleted|removed|archived|discarded|trashed|destroyed|purged|deactivated)';
const noun = '(?:soft_?)?(?:delete|deletion|remove|removal|archive|archival)';
const time = '(?:at|on|date|time|datetime|timestamp|ts)';
const markPatterns = [
  // deleted, is_deleted, date_deleted, deleted_by_id
  `^(?:is_|${time}_)?${participle}(?:_flag|_by|_by_id)?$`,
  // deleted_at, row_deleted_at, deleted_at_utc
  `(?:^|_)${participle}_${time}(?:_utc|_ms)?$`,
  // delete_time, deletion_date
  `^${noun}_${time}$`,
].map((pattern) => new RegExp(pattern));

const isDeletionMark = ({ name, isNullable }: KeyField): boolean =>
  isNullable && markPatterns.some((pattern) => pattern.test(snakeCase(name)));

const printNames = (fields: readonly KeyField[]): string => fields.map(({ name }) => name).join(', ');

/** Prints the entries of a condition that matches the rows without any of the marks. */
function printUnmarked(marks: readonly KeyField[]): string {
  const printNull = ({ name }: KeyField) => `${name}: { is_null: true }`;
  // A flag of a row that is not deleted can also be false.
  const printUnset = (flag: KeyField) => `or: [{ ${printNull(flag)} }, { ${flag.name}: { eq: false } }]`;
  const entries = marks.map((mark) => (mark.type === 'boolean' ? printUnset(mark) : printNull(mark)));

  const flags = marks.filter(({ type }) => type === 'boolean');
  if (flags.length <= 1) return entries.join(', ');
  // A map can have the key `or` only once.
  return `and: [${entries.map((entry) => `{ ${entry} }`).join(', ')}]`;
}

/** Returns what to write in place of a unique key with a nullable mark of deletion. Null for any other key. */
export function adviseOnDeletionMarks(key: readonly KeyField[]): string | null {
  const marks = key.filter(isDeletionMark);
  const otherFields = key.filter((field) => !marks.includes(field));
  const [firstMark] = marks;
  if (firstMark === undefined || otherFields.length === 0) return null;

  const conditionalKey = `{ fields: [${printNames(otherFields)}], where: { ${printUnmarked(marks)} } }`;
  return `the unique key [${printNames(key)}] accepts duplicates while ${firstMark.name} is null; to refuse them, write ${conditionalKey}`;
}

/** Returns a warning for each unique key with a nullable mark of deletion, unless a key with a condition on that mark covers it. */
export function warnOfDeletionMarks({ name, unique, conditionalKeys }: Space): readonly string[] {
  const isCovered = (key: NonEmptyFields) =>
    conditionalKeys.some(({ fields, comparedFields }) => {
      const testsMark = key.some((field) => isDeletionMark(field) && comparedFields.includes(field));
      return testsMark && fields.every((field) => key.includes(field));
    });
  const advice = unique.filter((key) => !isCovered(key)).flatMap((key) => adviseOnDeletionMarks(key) ?? []);
  return advice.map((text) => `spaces.${name}.unique: ${text}`);
}
