import { KeyIndex } from '../../../import-export/import/key-index.js';
import { CellMistake } from '../../../import-export/read/row-file.js';
import type { TableRecord } from '../../../import-export/read/table.js';
import type { NonEmptyFields } from '../../../records/model/space.js';
import type { FieldDraft, SpaceDraft } from './draft.js';
import { listRespellings } from './field-types.js';
import { listKeyCandidates } from './key-candidates.js';
import { verbatimField } from './probes.js';
import type { SurveyedColumn } from './survey.js';

/* Chooses the primary key of a table: the first candidate that no two rows share. */

export type KeyType = 'integer' | 'uuid' | 'string';

export function findKeyType({ entry: { type } }: FieldDraft): KeyType | null {
  if (type === 'unsigned' || type === 'integer') return 'integer';
  // Bytes are compared by their hexadecimal digits.
  if (type === 'varbinary') return 'string';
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

/** A space that has its ids in a single column. */
export interface Target {
  readonly draft: SpaceDraft;
  readonly keyField: FieldDraft;
  readonly ids: KeyIndex;
}

interface Folder {
  readonly drafts: readonly SpaceDraft[];
  readonly isReferredTo: (target: Target) => Promise<boolean>;
}

const clueTexts = {
  name: 'by its name',
  code: 'whose values look like codes',
  reference: 'to which another file refers',
} as const;

/** Sets the key of the draft. Resolves to null unless the ids are in a single column: only then can other tables refer to its rows. */
export async function chooseKey(draft: SpaceDraft, { drafts, isReferredTo }: Folder): Promise<Target | null> {
  const repeatingKeys = new Set<string>();
  for (const { key, clue } of listKeyCandidates(draft, drafts)) {
    const keyName = describeKey(key);
    if (repeatingKeys.has(keyName) || !key.every((field) => canBeKey(field, draft))) continue;
    if (clue === 'reference' && drafts.length === 1) continue;

    const ids = await indexRows(draft, key);
    if (typeof ids === 'number') {
      repeatingKeys.add(keyName);
      if (clue === 'name')
        draft.guesses.push(`${keyName} cannot be the key, because line ${ids} repeats a value`);
      continue;
    }

    const [keyField] = key;
    const target = keyField !== undefined && key.length === 1 ? { draft, keyField, ids } : null;
    if (clue === 'reference' && target !== null && !(await isReferredTo(target))) continue;

    setKey(draft, key);
    draft.guesses.push(`the key is ${keyName}, ${clueTexts[clue]}`);
    return target;
  }

  setKey(draft, [{ entry: { name: 'id', type: 'unsigned' }, column: null, guesses: [] }]);
  draft.guesses.push('no column identifies a row, so the ids are generated');
  return null;
}

const describeKey = (key: readonly FieldDraft[]): string => key.map(({ entry }) => entry.name).join(' with ');

function canBeKey(field: FieldDraft, { survey }: SpaceDraft): boolean {
  if (survey.rowCount === 0) return true;
  const { is_nullable: isNullable, multiline } = field.entry;
  const isComplete = !isNullable && field.column?.profile.valueCount === survey.rowCount;
  return isComplete && !multiline && findKeyType(field) !== null;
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

  // A key is never empty, so it needs no `min`.
  if (type === 'string') field.entry = { name, type, max };
  if (type !== 'integer') return;

  field.guesses = [...listRespellings(field.entry, profile)];
  const { min: lowestId } = profile.numbers;
  if (lowestId < 0) return;

  const canBeGenerated = isWholeKey && lowestId > 0;
  if (canBeGenerated) field.entry = { name, type: 'unsigned' };
  else field.entry = { name, type: 'unsigned', max, generated: isWholeKey ? false : undefined };
  if (isWholeKey && !canBeGenerated) field.guesses.push('not generated, because a row has the id 0');
}
