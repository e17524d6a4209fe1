import { chooseLabelFields } from '../../../records/model/label.js';
import type { Space } from '../../../records/model/space.js';
import {
  detailName,
  emailField,
  familyName,
  givenName,
  nameWord,
  namingField,
  privateField,
  sharedValueName,
} from './column-names.js';
import type { FieldDraft, SpaceDraft } from './draft.js';
import { distinguishNamesakes } from './namesakes.js';

/* Chooses the fields that name a row. Without `label`, the console judges by English names alone, and else takes the first string. */

/** A longer text describes its row, and does not name it. */
const maxLabelLength = 150;
/** A name is preferred to a text that has up to so many times as many different values. */
const nameWeight = 2;
/** A few namesakes do not make a text less distinct than another. */
const nearlyAll = 0.9;

/** Sets the label of the draft, and its collation. `space` is the parsed draft. */
export async function chooseLabel(draft: SpaceDraft, space: Space): Promise<void> {
  const defaultLabel = chooseLabelFields(space, () => true).flatMap(({ name }) =>
    draft.fields.filter(({ entry }) => entry.name === name),
  );
  const label = findLabel(draft, defaultLabel);
  if (label.some((field) => !defaultLabel.includes(field))) {
    draft.label = label;
    const reason = label === draft.key ? 'its key, because no field names it' : 'its most distinct text';
    draft.guesses.push(`the console labels a row by ${reason}`);
  }

  // By their bytes, `Álvaro` and `de Vries` would sort after `Zoe`. A key cannot have a collation.
  for (const field of label) {
    if (hasWords(field) && !draft.key.includes(field)) field.entry.collation = 'unicode_ci';
  }

  await distinguishNamesakes(draft, label);
}

const isNamedAsName = ({ entry: { name } }: FieldDraft): boolean =>
  namingField.test(name) || nameWord.test(name);

function hasWords(field: FieldDraft): boolean {
  const { entry, column } = field;
  if (column === null || entry.type !== 'string' || entry.references !== undefined) return false;
  if (column.profile.looksLikeJson) return false;

  // A column of names can have a stray line break.
  const isProse = entry.multiline && column.profile.longestLength > maxLabelLength;
  return !isProse && (isNamedAsName(field) || column.profile.texts.hasWords);
}

function findLabel(draft: SpaceDraft, defaultLabel: readonly FieldDraft[]): readonly FieldDraft[] {
  const { fields, key } = draft;
  const texts = fields.filter(hasWords);
  const fullName = [givenName, familyName].map((part) => texts.find(({ entry }) => part.test(entry.name)));
  if (fullName.every((field) => field !== undefined)) return fullName;

  // `title` can be a job title, so only its values tell.
  const hasUsualName = defaultLabel.some(({ entry: { name } }) => namingField.test(name) && name !== 'title');
  if (hasUsualName || defaultLabel.length > 1) return defaultLabel;

  const best = findMostDistinct(texts, draft);
  if (best !== undefined && namesRow(best, draft)) return [best];

  // An invoice is known by its number, even if each invoice of the file has another customer.
  const isNumbered = defaultLabel.some(
    (field) => key.includes(field) && /_(number|no)$/.test(field.entry.name),
  );
  if (isNumbered) return defaultLabel;
  if (best !== undefined && isDistinct(best, draft)) {
    // In a short file, each row can have another status by chance.
    const canBeChance = sharedValueName.test(best.entry.name);
    const email = canBeChance ? findEmail(draft) : undefined;
    return [email ?? best];
  }

  // The strings of a space such as `orders` only describe something else, such as the recipient.
  const hasIdsInFile = key.length === 1 && key.every(({ column }) => column !== null);
  const hasReferences = fields.some(({ entry }) => entry.references !== undefined);
  const hasOwnLabel = defaultLabel.every((field) => namesRow(field, draft));
  if (hasIdsInFile && hasReferences && !hasOwnLabel) return key;
  return findLastResort(draft, defaultLabel);
}

/** For a table without a name or a distinct text. A value that many rows share, such as a status, would not say which row is meant. */
function findLastResort(draft: SpaceDraft, defaultLabel: readonly FieldDraft[]): readonly FieldDraft[] {
  if (draft.survey.rowCount === 0) return defaultLabel;

  const found =
    defaultLabel.find((field) => isPresentable(field) && isDistinct(field, draft)) ?? findEmail(draft);
  if (found !== undefined) return [found];
  return defaultLabel.length === 0 ? defaultLabel : draft.key;
}

const isPresentable = ({ entry, column }: FieldDraft): boolean =>
  !privateField.test(entry.name) && !column?.profile.looksLikeJson;

/** An email address is private, but people know an account without a name by it. */
function findEmail(draft: SpaceDraft): FieldDraft | undefined {
  const emails = draft.fields.filter(({ entry }) => entry.type === 'string' && emailField.test(entry.name));
  return emails.find((field) => isDistinct(field, draft));
}

const isDistinct = (field: FieldDraft, draft: SpaceDraft): boolean =>
  measureDistinctness(field, draft) >= nearlyAll;

function namesRow(field: FieldDraft, { noun }: SpaceDraft): boolean {
  const { name } = field.entry;
  const isNamedAfterSpace = [noun, `${noun}_name`, `${noun}_number`, `${noun}_no`].includes(name);
  const namesSomethingElse = detailName.test(name) || sharedValueName.test(name);
  return isNamedAfterSpace || (isNamedAsName(field) && !namesSomethingElse);
}

/** Returns the number of different values per row, from 0 to 1. */
function measureDistinctness({ column }: FieldDraft, { survey }: SpaceDraft): number {
  if (column === null || survey.rowCount === 0) return 0;
  const { texts, valueCount } = column.profile;
  return (texts.distinctShare * valueCount) / survey.rowCount;
}

/** Returns the first of the texts that tell the rows apart best. */
function findMostDistinct(texts: readonly FieldDraft[], draft: SpaceDraft): FieldDraft | undefined {
  const candidates = texts.filter((field) => {
    const { entry, column } = field;
    if (column === null || privateField.test(entry.name)) return false;
    // A table that begins with a city is mostly about cities.
    const isDetail = detailName.test(entry.name) && column.position > 0;
    return namesRow(field, draft) || (!isDetail && column.profile.longestLength <= maxLabelLength);
  });

  const rate = (field: FieldDraft) =>
    measureDistinctness(field, draft) * (namesRow(field, draft) ? nameWeight : 1);
  const bestRating = Math.max(...candidates.map(rate));
  return candidates.find((field) => rate(field) >= nearlyAll * bestRating);
}
