import { hash } from 'node:crypto';
import { asObject } from '../../base/json.js';

/* The hash of a declaration, as declaration/hash.lua computes it. */

/** Hexadecimal digits. */
const length = 12;

/** A list is like a map from its positions. */
const entriesOf = (value: unknown): readonly (readonly [string, unknown])[] =>
  Array.isArray(value)
    ? value.map((item: unknown, at) => [String(at + 1), item])
    : Object.entries(asObject(value));

/** Null is skipped, and so is '', which Tarantool 2.6 reads for an empty key. */
function encode(value: unknown): string {
  if (typeof value === 'string' || value instanceof Uint8Array) return `s${hash('sha1', value)}`;
  if (typeof value === 'boolean') return String(value);
  // NaN and zero have several encodings.
  if (Number.isNaN(value)) return 'nan';
  if (typeof value !== 'object')
    return `n${Buffer.from(Float64Array.of(Number(value) + 0).buffer).toString('hex')}`;
  const parts = entriesOf(value).flatMap(([key, item]) =>
    item == null || item === '' ? [] : hash('sha1', encode(key) + encode(item)),
  );
  return `{${parts.toSorted().join('')}}`;
}

/** `given` is `spaces` of config.yaml. First rows matter only to a new space, and labels only to web pages: neither counts. */
export function hashOfDeclaration(given: unknown): string {
  const spaces = entriesOf(given).map(([name, space]) => [
    name,
    { ...Object.fromEntries(entriesOf(space)), rows: null, label: null },
  ]);
  return hash('sha1', encode(Object.fromEntries(spaces))).slice(0, length);
}
