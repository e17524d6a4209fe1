import { findIdentifiedNoun } from './column-names.js';
import type { FieldDraft, SpaceDraft } from './draft.js';

/*
 * Says which spaces a column can refer to, judging by names. Values alone prove little, because the small numbers of any
 * column are ids in most tables.
 */

/**
 * Why a name suggests a space, from the best reason to the weakest:
 * - `noun`: `store_id` for `store`.
 * - `role`: `manager_staff_id` for `staff`.
 * - `key`: `carrier` for `airlines`, whose key has that name.
 * - `hierarchy`: `parent_id` or `reports_to`, for its own space.
 * - `person`: `support_rep_id` or `created_by`, for a space of people.
 * - `word`: `ship_via` for `shippers`. This counts only if the column has every id of the space.
 * - `values`: any name, if the ids are strings, which rarely match by chance.
 * - `id`: the name of an id that suggests no space. This leads only to a comment.
 */
export const nameClues = ['noun', 'role', 'key', 'hierarchy', 'person', 'word', 'values', 'id'] as const;
export type NameClue = (typeof nameClues)[number];

// These patterns match the end of a name without `_id`. In `parent_count` and `owner_age`, the word is not what the column holds.
const superiorWords = /(^|_)(manager|mgr|supervisor|boss|mentor|reports_?to)$/;
const parentWords = /(^|_)parent$/;
const personWords =
  /(^|_)(rep|agent|owner|author|assignee|creator|reviewer|contact|seller|buyer|assigned_to)$|ed_by$/;
const personNouns = /(^|_)(employee|emp|staff|user|person|member|worker)$/;
/** Shorter words begin too many nouns. */
const minWordLength = 4;

interface Link {
  readonly field: FieldDraft;
  readonly source: SpaceDraft;
  readonly target: SpaceDraft;
}

/** Returns null if the name of the field does not suggest the target. `nouns` has the noun of each space. */
export function findNameClue({ field, source, target }: Link, nouns: readonly string[]): NameClue | null {
  const { name } = field.entry;
  const identifiedNoun = findIdentifiedNoun(name, nouns);
  const subject = identifiedNoun ?? name;
  const isOwnSpace = source === target;

  const targetWords = [target.noun, target.name, findKeyNoun(target, nouns)];
  if (targetWords.includes(subject)) return isOwnSpace ? null : 'noun';
  if (identifiedNoun !== null && targetWords.some((word) => subject.endsWith(`_${word}`))) return 'role';

  // A bare `id` is the key of too many spaces, and `column_1` says nothing.
  const isNamedLikeKey = name === target.key[0]?.entry.name && !/^(id|column_\d+)$/.test(name);
  if (isNamedLikeKey && !isOwnSpace) return 'key';

  const isPeople = personNouns.test(target.noun);
  if (isOwnSpace && (parentWords.test(subject) || (isPeople && superiorWords.test(subject))))
    return 'hierarchy';
  if (isPeople && (personWords.test(subject) || superiorWords.test(subject))) return 'person';
  if (isOwnSpace) return null;

  const [firstWord = ''] = subject.split('_');
  const isStem =
    firstWord.length >= minWordLength && firstWord !== target.noun && target.noun.startsWith(firstWord);
  if ([field, ...target.key].every(({ entry }) => entry.type === 'string' || entry.type === 'uuid'))
    return 'values';
  if (isStem) return 'word';
  return name.endsWith('_id') ? 'id' : null;
}

/** Returns `emp` for a space whose key is `emp_no`. Other tables mostly repeat the name of the key. */
function findKeyNoun({ key: [keyField], noun }: SpaceDraft, nouns: readonly string[]): string {
  const keyNoun = findIdentifiedNoun(keyField?.entry.name ?? '', nouns);
  // A key that names another space is itself a reference.
  return keyNoun && !nouns.includes(keyNoun) ? keyNoun : noun;
}
