import { parseDeclaration, type ParsedDeclaration } from '../../../records/declaration/declaration.js';
import type { TypeName } from '../../../records/values/field-types.js';
import { longTextLimits } from '../../../records/values/text-type.js';
import type { SurveyedColumn, TableSurvey } from './survey.js';

/* A draft is the proposed declaration of one table. The steps of the proposal complete it: types, keys, references. */

/** An item of the `fields` of a space in config.yaml. An undefined key is not written. */
export interface DraftFieldEntry {
  name: string;
  type: TypeName;
  generated?: false | undefined;
  is_nullable?: true | undefined;
  min?: number | undefined;
  max?: number | undefined;
  multiline?: true | undefined;
  trim?: true | undefined;
  collation?: 'unicode_ci' | undefined;
  references?: string | undefined;
  inverse?: string | undefined;
}

export interface FieldDraft {
  entry: DraftFieldEntry;
  /** Null for a generated id that the table does not have. */
  readonly column: SurveyedColumn | null;
  /** What is uncertain about the field, each as the text of a comment. */
  guesses: string[];
}

export interface SpaceDraft {
  readonly name: string;
  readonly survey: TableSurvey;
  /** The cells that are taken for null. The import must be told of them. */
  readonly nullMarkers: readonly string[];
  /** The English word for one row, with which the names of columns refer to the space. */
  readonly noun: string;
  graphqlNames: { readonly singular?: string; readonly plural?: string };
  /** The fields of the primary key come first. */
  fields: readonly FieldDraft[];
  key: readonly FieldDraft[];
  /** The fields that name a row in the console. Null to leave that to the console. */
  label: readonly FieldDraft[] | null;
  readonly guesses: string[];
}

/** Returns the entry of `spaces` in config.yaml, without its fields. */
export function buildSpaceOptions({ graphqlNames, key, label }: SpaceDraft): object {
  return {
    ...graphqlNames,
    ...(key.length > 1 && { key: listNames(key) }),
    ...(label !== null && { label: listNames(label) }),
  };
}

const listNames = (fields: readonly FieldDraft[]): readonly string[] => fields.map(({ entry }) => entry.name);

/** Writes a multiline string as `type: text`. `min: 1` stays where `""` in the file means null. */
function shortenText(entry: DraftFieldEntry): Omit<DraftFieldEntry, 'type'> & { type: string } {
  const { multiline, min, max = 0, ...otherKeys } = entry;
  if (multiline !== true || entry.references !== undefined) return entry;
  return {
    ...otherKeys,
    type: 'text',
    min: entry.is_nullable === true && min === undefined ? 1 : undefined,
    max: max > longTextLimits.max ? max : undefined,
  };
}

export function buildFieldEntry({ entry }: FieldDraft): object {
  const { name, type, generated, is_nullable, min, max, multiline, trim, collation, references, inverse } =
    shortenText(entry);
  const orderedEntry = {
    name,
    type,
    generated,
    is_nullable,
    min,
    max,
    multiline,
    trim,
    collation,
    references,
    inverse,
  };
  return Object.fromEntries(Object.entries(orderedEntry).filter(([, value]) => value !== undefined));
}

/** Gives the drafts to the parser of declarations. */
export function parseDrafts(drafts: readonly SpaceDraft[]): ParsedDeclaration {
  const entries = drafts.map((draft) => [
    draft.name,
    { ...buildSpaceOptions(draft), fields: draft.fields.map(buildFieldEntry) },
  ]);
  return parseDeclaration(Object.fromEntries(entries));
}

export const listDraftProblems = (drafts: readonly SpaceDraft[]): readonly string[] =>
  parseDrafts(drafts).problems;
