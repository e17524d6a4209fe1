import { abbreviates, findIdentifiedNoun, nameWord, positionName, sharedValueName } from './column-names.js';
import type { FieldDraft, SpaceDraft } from './draft.js';

/*
 * Lists the columns that can be meant as the key of a table. That no two rows share a value is not enough: the next file can
 * have a second Ann Lee, or a second sale on the same day. A needless generated id does less harm than a wrong key.
 */

export interface KeyCandidate {
  readonly key: readonly FieldDraft[];
  /** What speaks for the key. A `reference` from another table has yet to be found. */
  readonly clue: 'name' | 'code' | 'reference';
}

/** A link table has its references in the first columns. More columns would be unique by chance. */
const maxKeyFields = 3;
/** In so many rows, a column that refers to something else would repeat a value. */
const minRowsForRepeat = 100;

/** Lists the most likely key first. `drafts` are all tables of the folder. */
export function listKeyCandidates(draft: SpaceDraft, drafts: readonly SpaceDraft[]): readonly KeyCandidate[] {
  const nouns = drafts.map(({ noun }) => noun);
  const { fields } = draft;
  const ownIds = fields.filter((field) => isOwnId(field, draft, nouns));
  const referable = fields
    .slice(0, maxKeyFields)
    .filter(({ entry }, index) => index === 0 || entry.type === 'string');
  return [
    ...ownIds.map((field): KeyCandidate => ({ key: [field], clue: 'name' })),
    ...listLeadingKeys(draft, nouns),
    ...referable.map((field): KeyCandidate => ({ key: [field], clue: 'reference' })),
    ...listLaterKeys(draft, drafts),
  ];
}

function isOwnId({ entry: { name } }: FieldDraft, draft: SpaceDraft, nouns: readonly string[]): boolean {
  const noun = findIdentifiedNoun(name, nouns);
  return name.endsWith('id') && noun !== null && ['', draft.noun, draft.name].includes(noun);
}

/** The name of a field lacks the last character of `Invoice #`. */
const isNamedAsId = ({ entry, column }: FieldDraft, nouns: readonly string[]): boolean =>
  findIdentifiedNoun(entry.name, nouns) !== null || column?.header.endsWith('#') === true;

/** Returns `customer` for the columns `customer` and `customer_id`. */
const findSubject = ({ entry: { name } }: FieldDraft, nouns: readonly string[]): string =>
  findIdentifiedNoun(name, nouns) ?? name;

function namesOtherSpace(field: FieldDraft, draft: SpaceDraft, nouns: readonly string[]): boolean {
  const subject = findSubject(field, nouns);
  if (nouns.includes(subject)) return subject !== draft.noun;
  return !abbreviates(subject, draft.noun) && nouns.some((noun) => abbreviates(subject, noun));
}

/** A postal code identifies a row only in a table of postal codes. */
function canBeShared(field: FieldDraft, draft: SpaceDraft, nouns: readonly string[]): boolean {
  return sharedValueName.test(field.entry.name) && !abbreviates(findSubject(field, nouns), draft.noun);
}

const isTime = ({ entry }: FieldDraft): boolean => entry.type === 'date' || entry.type === 'datetime';

/** Lists the keys that begin with the first column. */
function listLeadingKeys(draft: SpaceDraft, nouns: readonly string[]): readonly KeyCandidate[] {
  const { fields } = draft;
  const [first, second] = fields;
  if (first === undefined) return [];

  const hasOnlyLinks = fields.every((field) => namesOtherSpace(field, draft, nouns));
  const isKeyPart = (field: FieldDraft) =>
    hasOnlyLinks || isNamedAsId(field, nouns) || positionName.test(field.entry.name);
  const compositeKeys = fields
    .slice(0, maxKeyFields)
    .map((_, index): KeyCandidate => ({ key: fields.slice(0, index + 1), clue: 'name' }))
    .filter(({ key }) => key.length > 1 && key.every(isKeyPart));

  // In a table of links or of events, the first reference can be unique by chance.
  const startsWithReference = namesOtherSpace(first, draft, nouns) && !numbersOwnRows(first, draft);
  const isLinkOrEvent =
    second !== undefined && !second.entry.is_nullable && (isKeyPart(second) || isTime(second));
  if (startsWithReference && isLinkOrEvent) return compositeKeys;

  const isShared = canBeShared(first, draft, nouns) && !first.entry.name.endsWith('id');
  if (isShared) return compositeKeys;
  if (isNamedAsId(first, nouns)) return [{ key: [first], clue: 'name' }, ...compositeKeys];
  if (hasCodes(first, draft) && !startsWithReference)
    return [{ key: [first], clue: 'code' }, ...compositeKeys];
  return compositeKeys;
}

const isYear = (number: number): boolean => number >= 1800 && number <= 2100;

function hasCodes({ entry, column }: FieldDraft, { survey: { rowCount } }: SpaceDraft): boolean {
  if (column === null || rowCount === 0 || nameWord.test(entry.name)) return false;
  if (entry.type === 'string') return column.profile.texts.hasOnlyCodes;
  if (entry.type !== 'integer') return entry.type === 'uuid';

  const { min, max } = column.profile.numbers;
  const isSequence = rowCount >= minNumberedRows && max - min + 1 === rowCount;
  return isSequence && !(isYear(min) && isYear(max));
}

/** Behind the first column, such a name can mean a house number, or a count. */
const bareNumber = /^(number|num|no|nr|nummer|numero|nomer)$/;

/** Lists the keys behind the first column, such as the second column of `Name,EmpID,Salary`. */
function listLaterKeys(draft: SpaceDraft, drafts: readonly SpaceDraft[]): readonly KeyCandidate[] {
  const [first, ...laterFields] = draft.fields;
  if (first === undefined) return [];

  const nouns = drafts.map(({ noun }) => noun);
  const firstColumns = drafts.map(({ survey }) => survey.columns[0]?.name);
  // In `Date,CustomerID,Amount`, a row is an event, and the id is that of a participant.
  const isEvent = isTime(first) || isNamedAsId(first, nouns);
  const canBeUniqueByChance = isEvent && draft.survey.rowCount < minRowsForRepeat;

  return laterFields.flatMap((field): KeyCandidate | [] => {
    const { name } = field.entry;
    if (namesOtherSpace(field, draft, nouns) || canBeShared(field, draft, nouns)) return [];
    const isId = isNamedAsId(field, nouns);
    if (isId && abbreviates(findSubject(field, nouns), draft.noun)) return { key: [field], clue: 'name' };

    // A column with which another table begins probably refers to that table.
    if (canBeUniqueByChance || firstColumns.includes(name) || bareNumber.test(name)) return [];
    if (isId) return { key: [field], clue: 'name' };
    return field.column?.profile.texts.hasOnlySerialNumbers ? { key: [field], clue: 'code' } : [];
  });
}

/** Fewer rows can have the numbers from 1 on by chance. */
const minNumberedRows = 3;

/** True if a column counts the rows of its table. Such numbers are ids of any longer table too, which proves no reference. */
export function numbersOwnRows({ entry, column }: FieldDraft, { noun, survey }: SpaceDraft): boolean {
  const { min, max } = column?.profile.numbers ?? {};
  const isNamedAfterTable = `${noun}_id`.endsWith(`_${entry.name}`);
  return min === 1 && (isNamedAfterTable || (max === survey.rowCount && max >= minNumberedRows));
}
