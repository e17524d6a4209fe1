import { KeyIndex } from '../../../import-export/import/key-index.js';
import { CellMistake } from '../../../import-export/read/row-file.js';
import type { TableRecord } from '../../../import-export/read/table.js';
import type { NonEmptyFields } from '../../../records/model/space.js';
import type { FieldDraft, SpaceDraft } from './draft.js';
import { trimAdvice, listRespellings } from './field-types.js';
import { verbatimField } from './probes.js';
import type { SurveyedColumn } from './survey.js';

/* Chooses the primary key of a table. The candidates are the columns named as its ids, and then its first columns. Their values decide. */

/** Matches the last word in the name of a column that identifies something, as in `customer_id`, `country_code` and `kundennr`. */
const identifierEnding = /(?:^|_)(?:id|uuid|guid|key|code|sku|ref|fk|no|nr|num|number)$|_?(?:nr|nummer)$/;

/** Returns `customer` for `customer_id`, `customerid` and `id_customer`, and '' for `id`. Null if the name suggests no identifier. */
export function findIdentifiedNoun(name: string, knownNouns: readonly string[]): string | null {
  if (identifierEnding.test(name)) return name.replace(identifierEnding, '');
  if (name.startsWith('id_')) return name.slice('id_'.length);
  // Words such as `paid` end in `id` too, so without an underscore, the noun must be known.
  return knownNouns.find((noun) => name === `${noun.replaceAll('_', '')}id`) ?? null;
}

export type KeyType = 'integer' | 'uuid' | 'string';

export function findKeyType({ entry: { type } }: FieldDraft): KeyType | null {
  if (type === 'unsigned' || type === 'integer') return 'integer';
  return type === 'uuid' || type === 'string' ? type : null;
}

/** Returns the same text for cells that are the same value of a key. Null for a cell that stands for null. */
type KeyReader = (record: TableRecord) => string | null;

export function createKeyReader({ position, profile }: SurveyedColumn, type: KeyType): KeyReader {
  const probe =
    type === 'string' ? undefined : profile.findCandidate(type === 'uuid' ? 'uuid' : 'decimal')?.probe;
  return ({ cells }) => {
    const text = cells[position] || null;
    if (text === null || probe === undefined) return text;

    const value = probe(text);
    if (value instanceof CellMistake) return text;
    return value === null ? null : String(value).toLowerCase().replace(/\.0$/, '');
  };
}

/**
 * Sets the key of the draft. Resolves to the line of each id, if the table has its ids in a single column: only then can other
 * tables refer to its rows. `nouns` has the noun of each space.
 */
export async function chooseKey(draft: SpaceDraft, nouns: readonly string[]): Promise<KeyIndex | null> {
  const isNamedAsId = ({ entry }: FieldDraft) => findIdentifiedNoun(entry.name, nouns) !== null;
  for (const key of listCandidateKeys(draft, nouns)) {
    // A later column that is unique by itself, such as an amount, would make any columns before it a key.
    const lastPart = key.slice(1).slice(-1);
    if (!lastPart.every(isNamedAsId) && (await indexRows(draft, lastPart)) instanceof KeyIndex) continue;

    const indexOrLine = await indexRows(draft, key);
    if (typeof indexOrLine === 'number') {
      if (key.every(isNamedAsId))
        draft.guesses.push(
          `${describeKey(key)} cannot be the key, because line ${indexOrLine} repeats a value`,
        );
      continue;
    }

    setKey(draft, key);
    const evidence = draft.survey.rowCount === 0 ? 'by its name' : 'which no two rows share';
    draft.guesses.push(`the key is ${describeKey(key)}, ${evidence}`);
    return key.length === 1 ? indexOrLine : null;
  }

  setKey(draft, [{ entry: { name: 'id', type: 'unsigned' }, column: null, guesses: [] }]);
  draft.guesses.push('no column identifies a row, so the ids are generated');
  return null;
}

const describeKey = (key: readonly FieldDraft[]): string => key.map(({ entry }) => entry.name).join(' with ');

/** A link table has its references in the first columns. More columns would be unique by chance. */
const maxKeyFields = 3;

/** Lists the possible keys, the most likely first. */
function listCandidateKeys(draft: SpaceDraft, nouns: readonly string[]): readonly (readonly FieldDraft[])[] {
  const findNoun = ({ entry }: FieldDraft) => findIdentifiedNoun(entry.name, nouns);
  const areNamedAsIds = (key: readonly FieldDraft[]) => key.every((field) => findNoun(field) !== null);
  // `number` or `code` in a later column can be a house number or a status.
  const ownIds = draft.fields.filter(
    (field) =>
      field.entry.name.endsWith('id') &&
      ['', draft.noun, draft.name].some((noun) => noun === findNoun(field)),
  );

  const firstFields = draft.fields.slice(0, maxKeyFields);
  const prefixes = firstFields.map((_, index) => firstFields.slice(0, index + 1));
  const likelyPrefixes = prefixes.filter(
    (key) => areNamedAsIds(key) || (key.length < maxKeyFields && draft.survey.rowCount > 1),
  );

  // In a link table, the first reference can be unique by chance.
  const [first, second] = firstFields;
  const startsWithReference =
    first !== undefined &&
    nouns.some((noun) => noun !== draft.noun && noun === findNoun(first)) &&
    !numbersOwnRows(first, draft);
  const isLinkTable =
    startsWithReference && second !== undefined && areNamedAsIds([second]) && canBeKey(second, draft);
  const skipsFirst = isLinkTable || ownIds.some((field) => field === first);

  const keys = [...ownIds.map((field) => [field]), ...likelyPrefixes.slice(skipsFirst ? 1 : 0)];
  return keys.filter((key) => key.every((field) => canBeKey(field, draft)));
}

/** Fewer rows can have the numbers from 1 on by chance. */
const minNumberedRows = 3;

/** True if a column counts the rows of its table. Such numbers are ids of any longer table too, which proves no reference. */
export function numbersOwnRows({ entry, column }: FieldDraft, { noun, survey }: SpaceDraft): boolean {
  const { min, max } = column?.profile.numbers ?? {};
  const isNamedAfterTable = `${noun}_id`.endsWith(`_${entry.name}`);
  return min === 1 && (isNamedAfterTable || (max === survey.rowCount && max >= minNumberedRows));
}

function canBeKey(field: FieldDraft, { survey }: SpaceDraft): boolean {
  if (survey.rowCount === 0) return true;
  const { is_nullable: isNullable, multiline } = field.entry;
  const isComplete = !isNullable && field.column?.profile.valueCount === survey.rowCount;
  return (
    isComplete &&
    !multiline &&
    (findKeyType(field) !== null || ['date', 'datetime'].includes(field.entry.type))
  );
}

/** Resolves to the index, or to the first line that repeats a key. */
async function indexRows({ survey }: SpaceDraft, key: readonly FieldDraft[]): Promise<KeyIndex | number> {
  const readers = key.flatMap((field) =>
    field.column === null ? [] : createKeyReader(field.column, findKeyType(field) ?? 'string'),
  );
  const indexFields: NonEmptyFields = [verbatimField, ...key.slice(1).map(() => verbatimField)];
  const index = new KeyIndex(indexFields);
  // The first cell is in its place even in an overlong row, and other tables can refer to that row.
  const isFirstColumn = key.every(({ column }) => column?.position === 0);

  for await (const records of survey.records()) {
    for (const record of records) {
      if (!isFirstColumn && survey.overlongLines.has(record.line)) continue;
      const parts = readers.map((read) => read(record));
      if (index.add(parts, record.line) !== record.line) return record.line;
    }
  }
  return index;
}

function setKey(draft: SpaceDraft, key: readonly FieldDraft[]): void {
  for (const field of key) adaptToKey(field, { isWholeKey: key.length === 1 });
  draft.key = key;
  draft.fields = [...key, ...draft.fields.filter((field) => !key.includes(field))];
}

function adaptToKey(field: FieldDraft, { isWholeKey }: { isWholeKey: boolean }): void {
  const { name, type, max } = field.entry;
  const profile = field.column?.profile;
  if (profile === undefined || profile.valueCount === 0) {
    field.entry = { name, type: name.endsWith('id') ? 'unsigned' : 'string' };
    field.guesses = [];
    return;
  }

  // A key is stored exactly as given, so it needs neither `trim` nor `min`.
  if (type === 'string') {
    field.entry = { name, type, max };
    field.guesses = field.guesses.filter((guess) => !guess.endsWith(trimAdvice));
  }
  if (type !== 'integer') return;

  field.guesses = [...listRespellings(field.entry, profile)];
  const { min: lowestId } = profile.numbers;
  if (lowestId < 0) return;

  const canBeGenerated = isWholeKey && lowestId > 0;
  if (canBeGenerated) field.entry = { name, type: 'unsigned' };
  else field.entry = { name, type: 'unsigned', max, generated: isWholeKey ? false : undefined };
  if (isWholeKey && !canBeGenerated) field.guesses.push('not generated, because a row has the id 0');
}
