import { BadInputError } from '../../base/errors.js';
import { idTypeOf } from '../values/field-types.js';
import { checkId } from '../values/number-types.js';
import type { StoredValue } from '../values/stored-value.js';
import type { Space, SpaceField } from './space.js';
import { keyOfValue } from './values.js';

/* The `id` of a row is its primary key as text: docs/spaces.md#ids. */

/** An id as it is sent to the nodes: the value of the key field, or a list for a composite key. */
export type Id = StoredValue | readonly StoredValue[];

/** `String(2 ** 60)` would end in zeros, and name another row. */
const isLongInteger = (value: unknown): value is number =>
  typeof value === 'number' && Math.abs(value) > 2 ** 53 && Math.abs(value) < 1e20;

const escape = (part: string): string => part.replaceAll('%', '%25').replaceAll(':', '%3A');
const unescape = (part: string): string => part.replaceAll('%3A', ':').replaceAll('%25', '%');

/** The text of an id, or of one of its parts. */
export function formatId(id: unknown): string {
  if (Array.isArray(id)) return id.map((part) => escape(formatId(part))).join(':');
  return String(isLongInteger(id) ? BigInt(id) : id);
}

/** Limits are not checked: a stored key can be older than they are. @throws BadInputError */
export function parseId(space: Space, text: string, path: string): Id {
  const { key } = space;
  if (key.length === 1) return parsePart(key[0], text, path);
  const parts = splitId(space, text, path);
  return key.map((field, index) => parsePart(field, parts[index] ?? '', path));
}

/** The texts of the parts of a composite id. @throws BadInputError */
export function splitId({ key }: Space, text: string, path: string): readonly string[] {
  const parts = text.split(':').map(unescape);
  if (parts.length !== key.length || formatId(parts) !== text) {
    const form = key.map(({ graphqlName }) => graphqlName).join(':');
    throw new BadInputError(path, `must have the form ${form}, with %3A for ":" and %25 for "%" in a part`);
  }
  return parts;
}

function parsePart(field: SpaceField, text: string, path: string): StoredValue {
  const problem = idTypeOf(field).checkOperand?.(text, field) ?? null;
  if (problem !== null) throw new BadInputError(path, problem);
  return toIdPart(field, text);
}

/** Converts a valid value of a key field or a reference for the nodes. */
export const toIdPart = (field: SpaceField, value: unknown): StoredValue =>
  idTypeOf(field).write?.(formatId(value)) ?? null;

/** For an id that the nodes generate. @throws BadInputError */
export function parseSerialId(text: string, path: string): number {
  const problem = checkId(text);
  if (problem !== null) throw new BadInputError(path, problem);
  return Number(text);
}

/** The same for ids of one row, such as the decimals `1.5` and `1.50`. */
export function keyOfId({ key }: Space, id: Id): string | number {
  if (typeof id === 'number') return id;
  const parts = [id].flat();
  return formatId(key.map((field, index) => keyOfValue(formatId(parts[index]), field)));
}
