import { OperatorError } from '../../../base/errors.js';
import { deriveSpaceName } from '../../../import-export/folder/derived-names.js';
import type { FolderTable } from '../../../import-export/folder/folder.js';
import type { ContentOptions } from '../../../import-export/read/content.js';
import { quoteExcerpt, UnreadableFileError, type FileProblem } from '../../../import-export/read/row-file.js';
import { normalizeHeader } from '../../../import-export/read/headers.js';
import { hasDoubtfulSingular, singularize } from '../../../records/model/plurals.js';
import { breakCycles } from './cycles.js';
import { listDraftProblems, type SpaceDraft } from './draft.js';
import { draftField, findFieldCandidate } from './field-types.js';
import { chooseKey } from './keys.js';
import { declareReference, findReferences, type Reference, type Target } from './references.js';
import { surveyTable, type TableSurvey } from './survey.js';

/*
 * Proposes a declaration for the tables of a folder. Each table is read up to three times: for its types, its key, and its
 * references. Only the hashes of the ids stay in memory, as in an import.
 */

export interface FolderReading {
  readonly tables: readonly FolderTable[];
  /** Returns how to read a table. `nullMarkers` are the cells that the proposal has found to stand for null. */
  readonly getOptions: (table: FolderTable, nullMarkers: readonly string[]) => ContentOptions;
  readonly signal: AbortSignal;
}

export interface LeftOutTable {
  readonly table: FolderTable;
  readonly problems: readonly FileProblem[];
}

export interface FilesProposal {
  /** In an order in which each space comes after the spaces that it refers to. */
  readonly spaces: readonly SpaceDraft[];
  readonly leftOut: readonly LeftOutTable[];
  /** The cells that the proposal takes for null. The import must be told of them. */
  readonly nullMarkers: readonly string[];
}

/** Rejects with OperatorError if the spaces together are no valid declaration. */
export async function proposeFromFiles(reading: FolderReading): Promise<FilesProposal> {
  // A marker such as `NULL` changes how the import reads empty cells and backslashes too, so the tables are then read again.
  const firstDrafts = await draftSpaces(reading, []);
  const nullMarkers = listNullMarkers(firstDrafts.drafts, reading);
  const { drafts, leftOut } =
    nullMarkers.length === 0 ? firstDrafts : await draftSpaces(reading, nullMarkers);

  const nouns = drafts.map(({ noun }) => noun);
  const targets: Target[] = [];
  for (const draft of drafts) {
    const ids = await chooseKey(draft, nouns);
    const [keyField] = draft.key;
    if (ids !== null && keyField !== undefined) targets.push({ draft, keyField, ids });
    renameFalseId(draft);
  }

  const references: Reference[] = [];
  for (const draft of drafts) {
    for (const reference of await findReferences(draft, targets, nouns)) {
      if (declareReference(reference, drafts)) references.push(reference);
    }
  }

  const spaces = breakCycles(drafts, references);
  const problems = spaces.length === 0 ? [] : listDraftProblems(spaces);
  if (problems.length > 0) throw new OperatorError('The files make no valid declaration', problems);
  return { spaces, leftOut, nullMarkers };
}

async function draftSpaces({ tables, getOptions, signal }: FolderReading, nullMarkers: readonly string[]) {
  const drafts: SpaceDraft[] = [];
  const leftOut: LeftOutTable[] = [];
  for (const table of tables) {
    try {
      const name = chooseSpaceName(table, tables);
      assertNameIsFree(name, drafts);
      const survey = await surveyTable(table, getOptions(table, nullMarkers), signal);
      drafts.push(draftSpace(name, survey, drafts));
    } catch (error) {
      if (!(error instanceof UnreadableFileError)) throw error;
      leftOut.push({ table, problems: error.problems });
    }
  }
  return { drafts, leftOut };
}

/** `sales.csv` and `sales.json` in one folder become `sales_csv` and `sales_json`. */
function chooseSpaceName(table: FolderTable, tables: readonly FolderTable[]): string {
  const hasNamesake = tables.some(
    (other) => other !== table && normalizeHeader(other.title) === normalizeHeader(table.title),
  );
  return deriveSpaceName(hasNamesake ? table.name : table.title);
}

/** @throws UnreadableFileError */
function assertNameIsFree(name: string, drafts: readonly SpaceDraft[]): void {
  const other = drafts.find((draft) => draft.name === name);
  if (other === undefined) return;

  const message = `The space ${name} is made from ${other.survey.file.name} already: rename or remove one of the two`;
  throw new UnreadableFileError([{ line: null, column: null, message }]);
}

function draftSpace(name: string, survey: TableSurvey, otherDrafts: readonly SpaceDraft[]): SpaceDraft {
  const isSingular = hasDoubtfulSingular(name);
  const fields = survey.columns.map((column) => draftField(column, survey));
  const draft: SpaceDraft = {
    name,
    survey,
    noun: isSingular ? name : singularize(name),
    graphqlNames: isSingular ? { singular: name } : {},
    fields,
    key: [],
    guesses: survey.hasHeader ? [] : ['the file has no header, so the fields are numbered'],
  };

  for (const { column, guesses } of fields) {
    const hasLostItsHeader = column?.header && column.name === `column_${column.position + 1}`;
    if (hasLostItsHeader) guesses.unshift(`the column ${quoteExcerpt(column.header)}`);
  }

  if (hasNameConflict(draft, otherDrafts)) {
    draft.graphqlNames = { singular: `${name}_row`, plural: `${name}_rows` };
    draft.guesses.push('singular and plural avoid names that are taken in GraphQL');
  }
  return draft;
}

/** Compares only the names of the spaces, so each space is given one field. */
function hasNameConflict(draft: SpaceDraft, otherDrafts: readonly SpaceDraft[]): boolean {
  const types = new Set(
    [...otherDrafts, draft].flatMap(({ fields }) => fields.map(({ entry }) => entry.type)),
  );
  // Some names, such as `Date`, are taken only if a field has that type.
  const fields = Array.from(['string' as const, ...types], (type, index) => ({
    entry: { name: `field${index}`, type },
    column: null,
    guesses: [],
  }));
  const outlines = [
    ...otherDrafts.map((other) => ({ ...other, fields: fields.slice(0, 1) })),
    { ...draft, fields },
  ];
  return listDraftProblems(outlines).length > 0;
}

/** The user's option `null` replaces this guess. */
function listNullMarkers(drafts: readonly SpaceDraft[], { getOptions }: FolderReading): readonly string[] {
  const undecidedDrafts = drafts.filter(({ survey }) => getOptions(survey.file, []).null === undefined);
  const fields = undecidedDrafts.flatMap((draft) => draft.fields);
  const markers = fields.flatMap((field) => [
    ...(field.column?.profile.nullMarkers ?? []),
    ...(findFieldCandidate(field)?.nullMarkers ?? []),
  ]);
  return [...new Set(markers)];
}

/** The header `id` always means the primary key. So a column of that name that is no key needs another name, and the option `columns`. */
function renameFalseId(draft: SpaceDraft): void {
  const field = draft.fields.find(({ column }) => column?.name === 'id');
  if (field === undefined || draft.key.includes(field)) return;

  const takenNames = draft.fields.map(({ entry }) => entry.name);
  let name = 'source_key';
  while (takenNames.includes(name)) name = `old_${name}`;
  field.entry.name = name;
  field.guesses.push('the column id, which is not the key');
}
