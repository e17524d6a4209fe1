import { BadInputError } from '../../base/errors.js';
import { getIdFieldType } from '../values/field-types.js';
import { checkSerialId } from '../values/number-types.js';
import type { StoredValue } from '../values/stored-value.js';
import type { Space, SpaceField } from './space.js';
import { toEqualityKey } from './values.js';

/*
 * The GraphQL `id` of a row is its primary key as a string. The parts of a composite key are escaped, and joined with
 * `:` (docs/spaces.md#ids). `path` names the input in errors.
 */

/** An id as it is sent to the nodes: the value of the key field, or a list for a composite key. */
export type Id = StoredValue | readonly StoredValue[];

/**
 * True for an integer of up to 20 digits that `String` can round: `String(2 ** 60)` ends in zeros, and would name
 * another row.
 */
const isLongInteger = (value: unknown): value is number =>
  typeof value === 'number' && Math.abs(value) > 2 ** 53 && Math.abs(value) < 1e20;

const isIntegerField = ({ type }: SpaceField): boolean => type === 'unsigned' || type === 'integer';
const isPositiveInteger = (value: unknown): value is number =>
  Number.isSafeInteger(value) && Number(value) > 0;

const reservedCharacters = /[%:]/;

const escapePart = (part: string): string =>
  reservedCharacters.test(part) ? part.replaceAll('%', '%25').replaceAll(':', '%3A') : part;
const unescapePart = (part: string): string => part.replaceAll('%3A', ':').replaceAll('%25', '%');

const isComposite = (id: Id): id is readonly StoredValue[] => Array.isArray(id);

/** Returns one value for each field of the key. */
export const listIdParts = (id: Id): readonly StoredValue[] => (isComposite(id) ? id : [id]);

/** Formats an id, or one of its parts, as a string. */
export function formatId(id: unknown): string {
  if (!Array.isArray(id)) return String(isLongInteger(id) ? BigInt(id) : id);
  if (id.every(Number.isSafeInteger)) return id.join(':');
  return id.map((part) => escapePart(formatId(part))).join(':');
}

/**
 * Parses an id from a client. `min` and `max` are not checked, because a stored key can be older than those limits.
 * @throws BadInputError
 */
export function parseId(space: Space, text: string, path: string): Id {
  const { key } = space;
  if (key.length === 1) return parseIdPart(key[0], text, path);
  const parts = splitId(space, text, path);
  return key.map((field, index) => parseIdPart(field, parts[index] ?? '', path));
}

/**
 * Splits a composite id into its unescaped parts. Accepts only the escaping that `formatId` produces.
 * @throws BadInputError
 */
export function splitId({ key }: Space, text: string, path: string): readonly string[] {
  const hasEscapes = text.includes('%');
  const parts = hasEscapes ? text.split(':').map(unescapePart) : text.split(':');
  if (parts.length !== key.length || (hasEscapes && formatId(parts) !== text)) {
    const form = key.map(({ graphqlName }) => graphqlName).join(':');
    throw new BadInputError(path, `must have the form ${form}, with %3A for ":" and %25 for "%" in a part`);
  }
  return parts;
}

/** A positive integer that each integer type has. */
const smallIntegerPattern = /^[1-9]\d{0,8}$/;

/** Parses the value of one field of a key. @throws BadInputError */
export function parseIdPart(field: SpaceField, text: string, path: string): StoredValue {
  if (isIntegerField(field) && smallIntegerPattern.test(text)) return Number(text);
  const problem = getIdFieldType(field).checkOperand?.(text, field) ?? null;
  if (problem !== null) throw new BadInputError(path, problem);
  return toIdPart(field, text);
}

/** Converts a valid value of a primary key field or a foreign key to the form that is sent to the nodes. */
export function toIdPart(field: SpaceField, value: unknown): StoredValue {
  if (isIntegerField(field) && isPositiveInteger(value)) return value;
  return getIdFieldType(field).write?.(formatId(value)) ?? null;
}

/** Parses a numeric id of the kind that the nodes generate. @throws BadInputError */
export function parseSerialId(text: string, path: string): number {
  const problem = checkSerialId(text);
  if (problem !== null) throw new BadInputError(path, problem);
  return Number(text);
}

/** Returns a Map key that is identical for all spellings of a row's id, such as the decimals `1.5` and `1.50`. */
export function toCanonicalIdKey({ key }: Space, id: Id): string | number {
  if (typeof id === 'number') return id;
  const parts = listIdParts(id);
  const hasOneSpelling = key.every(isIntegerField) && parts.every(Number.isSafeInteger);
  if (hasOneSpelling) return parts.join(':');
  const canonicalParts = key.map((field, index) => toEqualityKey(formatId(parts[index]), field));
  return formatId(canonicalParts);
}
