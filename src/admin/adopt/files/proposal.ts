import { OperatorError } from '../../../base/errors.js';
import { deriveSpaceName, toLatinStem, toNameStem } from '../../../import-export/folder/derived-names.js';
import type { FolderTable } from '../../../import-export/folder/folder.js';
import { UnreadableFileError, type FileProblem } from '../../../import-export/read/row-file.js';
import { normalizeHeader } from '../../../import-export/read/headers.js';
import { hasDoubtfulSingular, singularize } from '../../../records/model/plurals.js';
import { findSpace } from '../../../records/model/space.js';
import { breakCycles } from './cycles.js';
import { listDraftProblems, parseDrafts, type SpaceDraft } from './draft.js';
import { chooseKey, type Target } from './keys.js';
import { chooseLabel } from './label.js';
import { declareReference, findReferences, isReferredTo, type Reference } from './references.js';
import { draftFields, type TableFields, type TableReading } from './table-fields.js';

/*
 * Proposes a declaration for the tables of a folder. Each table is read several times: for its types, its key, and its
 * references. Only the hashes of the ids stay in memory, as in an import.
 */

export interface FolderReading extends TableReading {
  readonly tables: readonly FolderTable[];
}

export interface LeftOutTable {
  readonly table: FolderTable;
  readonly problems: readonly FileProblem[];
}

export interface FilesProposal {
  /** In an order in which each space comes after the spaces that it refers to. */
  readonly spaces: readonly SpaceDraft[];
  readonly leftOut: readonly LeftOutTable[];
}

/** Rejects with OperatorError if the spaces together are no valid declaration. */
export async function proposeFromFiles(reading: FolderReading): Promise<FilesProposal> {
  const { drafts, leftOut } = await draftSpaces(reading);

  const targets: Target[] = [];
  for (const draft of drafts) {
    const target = await chooseKey(draft, {
      drafts,
      isReferredTo: (candidate) => isReferredTo(candidate, drafts),
    });
    if (target !== null) targets.push(target);
    renameFalseId(draft);
  }

  const nouns = drafts.map(({ noun }) => noun);
  const references: Reference[] = [];
  for (const draft of drafts) {
    for (const reference of await findReferences(draft, targets, nouns)) {
      if (declareReference(reference, drafts)) references.push(reference);
    }
  }

  const spaces = breakCycles(drafts, references);
  if (spaces.length === 0) return { spaces, leftOut };
  const { spaces: declaredSpaces, problems } = parseDrafts(spaces);
  if (problems.length > 0) throw new OperatorError('The files make no valid declaration', problems);

  for (const draft of spaces) await chooseLabel(draft, findSpace(draft.name, declaredSpaces));
  return { spaces, leftOut };
}

async function draftSpaces(reading: FolderReading) {
  const { tables } = reading;
  const drafts: SpaceDraft[] = [];
  const leftOut: LeftOutTable[] = [];
  for (const table of tables) {
    try {
      const name = chooseSpaceName(table, tables);
      assertNameIsFree(name, drafts);
      drafts.push(draftSpace(name, await draftFields(table, reading), drafts));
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
  if (hasNamesake) return deriveSpaceName(table.name);

  // Different words can have the same transliteration, as `公式` and `公示` do. Their hashes differ.
  const stem = toNameStem(table.title);
  const hasHomophone = tables.some((other) => other !== table && toNameStem(other.title) === stem);
  return deriveSpaceName(table.title, hasHomophone ? toLatinStem : toNameStem);
}

/** @throws UnreadableFileError */
function assertNameIsFree(name: string, drafts: readonly SpaceDraft[]): void {
  const other = drafts.find((draft) => draft.name === name);
  if (other === undefined) return;

  const message = `The space ${name} is made from ${other.survey.file.name} already: rename or remove one of the two`;
  throw new UnreadableFileError([{ line: null, column: null, message }]);
}

function draftSpace(
  name: string,
  { survey, fields, nullMarkers }: TableFields,
  otherDrafts: readonly SpaceDraft[],
): SpaceDraft {
  const isSingular = hasDoubtfulSingular(name);
  const draft: SpaceDraft = {
    name,
    survey,
    nullMarkers,
    noun: isSingular ? name : singularize(name),
    graphqlNames: isSingular ? { singular: name } : {},
    fields,
    key: [],
    label: null,
    guesses: survey.hasHeader ? [] : ['the file has no header, so the fields are numbered'],
  };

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
