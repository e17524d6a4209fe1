import { quoteExcerpt } from '../../../import-export/read/row-file.js';
import type { TableRecord } from '../../../import-export/read/table.js';
import { listDraftProblems, type FieldDraft, type SpaceDraft } from './draft.js';
import { findFieldCandidate } from './field-types.js';
import { numbersOwnRows } from './key-candidates.js';
import { createKeyReader, findKeyType, type KeyType, type Target } from './keys.js';
import type { Cell } from './number-profile.js';
import { findNameClue, nameClues, type NameClue } from './reference-names.js';
import type { SurveyedColumn } from './survey.js';

/* Finds the references between tables: the name of a column suggests a target, and each of its values must be an id there. */

export interface Reference {
  readonly source: SpaceDraft;
  readonly field: FieldDraft;
  readonly target: Target;
  readonly clue: NameClue;
}

/** Bounds the memory for learning whether a column uses every row of a target. */
const maxCountedRows = 1000;

/** Tests one column against one target. */
class ReferenceTrial {
  readonly reference: Reference;
  /** The first value that is no id of the target. */
  danglingCell: Cell | null = null;
  /** True if several rows refer to the same row. */
  hasRepeats = false;
  readonly #readKey: (record: TableRecord) => string | null;
  readonly #usedLines = new Set<number>();

  constructor(reference: Reference, column: SurveyedColumn, keyType: KeyType) {
    this.reference = reference;
    this.#readKey = createKeyReader(column, keyType);
  }

  add(record: TableRecord): void {
    const text = this.#readKey(record);
    if (text === null) return;

    const targetLine = this.reference.target.ids.findLine([text]);
    if (targetLine === null) this.danglingCell = { line: record.line, text };
    else if (this.#usedLines.has(targetLine)) this.hasRepeats = true;
    else if (this.#usedLines.size < maxCountedRows) this.#usedLines.add(targetLine);
  }

  get isConfirmed(): boolean {
    const { clue, target } = this.reference;
    if (this.danglingCell !== null) return false;
    if (clue === 'values') return this.#usedLines.size > 1;
    if (clue === 'word')
      return this.#usedLines.size > 1 && this.#usedLines.size === target.draft.survey.rowCount;
    return (
      this.#usedLines.size > 0 ||
      (isNamedAfterTarget(clue) && this.reference.field.entry.name.endsWith('_id'))
    );
  }
}

const isWholeKey = (field: FieldDraft, { key }: SpaceDraft): boolean =>
  key.length === 1 && key.includes(field);

const isNamedAfterTarget = (clue: NameClue): boolean => ['noun', 'role', 'key'].includes(clue);
const isSuggestedByName = (clue: NameClue): boolean => isNamedAfterTarget(clue) || clue === 'hierarchy';

/** Reads the table, and resolves to its references. A likely reference that the values refute becomes a comment on its field. */
export async function findReferences(
  source: SpaceDraft,
  targets: readonly Target[],
  nouns: readonly string[],
): Promise<readonly Reference[]> {
  const trialsByField = source.fields.map((field) =>
    targets.flatMap((target) => createTrial({ source, field, target }, nouns) ?? []),
  );

  await runTrials(trialsByField.flat(), source);
  return trialsByField.flatMap((trials) => chooseReference(trials) ?? []);
}

/** Resolves to true if another table would refer to the space, if `keyField` became its key. */
export async function isReferredTo(candidate: Target, drafts: readonly SpaceDraft[]): Promise<boolean> {
  const nouns = drafts.map(({ noun }) => noun);
  const target = { ...candidate, draft: { ...candidate.draft, key: [candidate.keyField] } };
  for (const source of drafts.filter((draft) => draft !== candidate.draft)) {
    const filledFields = source.fields.filter(({ column }) => column?.profile.valueCount);
    const trials = filledFields.flatMap((field) => createTrial({ source, field, target }, nouns) ?? []);
    await runTrials(trials, source);
    if (trials.some(provesKey)) return true;
  }
  return false;
}

/** Two lists of the same people have equal values too. Unless a name says so, only a first column is taken for a list of all values. */
function provesKey({ reference: { clue, target }, isConfirmed, hasRepeats }: ReferenceTrial): boolean {
  if (!isConfirmed || clue === 'id') return false;
  const namesSpace = clue !== 'key' && clue !== 'values';
  return namesSpace || (hasRepeats && target.keyField.column?.position === 0);
}

async function runTrials(trials: readonly ReferenceTrial[], source: SpaceDraft): Promise<void> {
  if (trials.length === 0) return;
  let openTrials = trials;
  for await (const records of source.survey.records()) {
    if (openTrials.length === 0) break;
    const alignedRecords = records.filter(({ line }) => !source.survey.overlongLines.has(line));
    for (const trial of openTrials) {
      for (const record of alignedRecords) if (trial.danglingCell === null) trial.add(record);
    }
    openTrials = openTrials.filter(({ danglingCell }) => danglingCell === null);
  }
}

function createTrial(link: Omit<Reference, 'clue'>, nouns: readonly string[]): ReferenceTrial | null {
  const { source, field, target } = link;
  const keyType = findKeyType(target.keyField);
  const clue = findNameClue({ source, field, target: target.draft }, nouns);
  if (field.column === null || keyType === null || clue === null) return null;

  // Other spaces can refer to a whole key, so its type must stay. A weak clue does not make a key a reference.
  const hasSameType = field.entry.type === target.keyField.entry.type;
  if (isWholeKey(field, source) && (clue !== 'noun' || !hasSameType || !isNamedAfterNoun(field, target)))
    return null;
  // A first column of row numbers is a reference only if it names the target. As a key, it must also have each id of the target.
  const extendsTarget =
    source.survey.rowCount === target.draft.survey.rowCount && !source.noun.endsWith(target.draft.noun);
  const isSuggested = isWholeKey(field, source)
    ? extendsTarget
    : isNamedAfterNoun(field, target) || field.column.position > 0;
  const isOwnNumber = numbersOwnRows(field, source) && !isSuggested;
  return new ReferenceTrial({ ...link, clue: isOwnNumber ? 'id' : clue }, field.column, keyType);
}

/** Two tables can have a key of the same name, such as `code`. Only the noun of the space shows which refers to the other. */
const isNamedAfterNoun = ({ entry }: FieldDraft, { draft }: Target): boolean =>
  entry.name.includes(draft.noun);

/** Only the trials with the best clue count: if `customer_id` is refuted for `customers`, it refers to no other space either. */
function chooseReference(trials: readonly ReferenceTrial[]): Reference | null {
  const bestClue = nameClues.find((clue) => trials.some(({ reference }) => reference.clue === clue));
  const bestTrials = trials.filter(({ reference }) => reference.clue === bestClue);
  const confirmed = bestTrials.filter(({ isConfirmed }) => isConfirmed).map(({ reference }) => reference);

  const [first] = confirmed;
  if (first === undefined) {
    for (const trial of bestTrials) noteRefutation(trial);
    return null;
  }
  if (confirmed.length === 1 && first.clue !== 'id') return first;

  const names = confirmed.map(({ target }) => target.draft.name);
  first.field.guesses.push(
    `its values are ids of ${names.join(', and of ')}: add references if it refers to a space`,
  );
  return null;
}

function noteRefutation({ reference: { field, target, clue }, danglingCell }: ReferenceTrial): void {
  const looksLikeReference = isSuggestedByName(clue) && field.entry.name !== target.draft.noun;
  if (danglingCell === null || !looksLikeReference) return;

  const fact = `line ${danglingCell.line} has ${quoteExcerpt(danglingCell.text)}`;
  field.guesses.push(`no reference, because ${fact}, which is no id of ${target.draft.name}`);
}

/** Declares the reference, unless one of its names in GraphQL is taken. Returns true if it is declared. */
export function declareReference(reference: Reference, drafts: readonly SpaceDraft[]): boolean {
  const { source, field, target, clue } = reference;
  const formerEntry = field.entry;
  const entry = buildReferenceEntry(reference);
  const relationName = entry.name.slice(0, -'_id'.length);

  const inverses = [undefined, `${source.name}_by_${relationName}`];
  const namings = [entry.name, `${relationName}_ref_id`].flatMap((name) =>
    inverses.map((inverse) => ({ name, inverse })),
  );
  for (const naming of namings) {
    field.entry = { ...entry, ...naming };
    if (listDraftProblems(listAffectedDrafts(reference, drafts)).length > 0) continue;

    const hasValues = Boolean(field.column?.profile.valueCount);
    const evidence = hasValues
      ? `each value is an id of ${target.draft.name}`
      : 'the column has no value to confirm this';
    field.guesses = [isSuggestedByName(clue) ? evidence : `${evidence}, but the name does not say so`];
    if (naming.name !== entry.name) field.guesses.push(`the name ${relationName} is taken in GraphQL`);
    if (isWholeKey(field, source))
      field.guesses.push(`as the key, it allows only one row for each row of ${target.draft.name}`);
    return true;
  }

  field.entry = formerEntry;
  field.guesses.push(
    `its values are ids of ${target.draft.name}, but a reference would need the name ${relationName}, which is taken`,
  );
  return false;
}

/** Lists the two spaces of a reference, and all spaces that they refer to: the parser refuses a reference to a missing space. */
function listAffectedDrafts(
  { source, target }: Reference,
  drafts: readonly SpaceDraft[],
): readonly SpaceDraft[] {
  const affected = new Set([source, target.draft]);
  for (const { fields } of affected) {
    const referenced = drafts.filter(({ name }) => fields.some(({ entry }) => entry.references === name));
    for (const draft of referenced) affected.add(draft);
  }
  return [...affected];
}

function buildReferenceEntry({ source, field, target }: Reference): FieldDraft['entry'] {
  const { name, is_nullable: wasNullable } = field.entry;
  const { type, min, max } = target.keyField.entry;
  // A column of strings can become a reference of another type, in which a cell such as `NA` stands for null.
  const candidate = findFieldCandidate({ ...field, entry: { name, type } });
  const isNullable = wasNullable || Boolean(field.column?.profile.blankCount) || candidate?.hasNulls;
  return {
    // The name of a reference must end in `_id`. The import also finds it without that ending.
    name: name.endsWith('_id') ? name : `${name}_id`,
    type,
    min,
    max,
    generated: isWholeKey(field, source) && type === 'unsigned' ? false : undefined,
    is_nullable: isNullable || undefined,
    references: target.draft.name,
  };
}
