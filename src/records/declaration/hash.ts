import { hash } from 'node:crypto';
import { asObject } from '../../json.js';

/* The hash of a declaration, as declaration/hash.lua computes it. */

/** Hexadecimal digits. */
const length = 12;

/** A list is like a map from its positions. Null is skipped, and so is '', which Tarantool 2.6 reads for an empty key. */
function encode(value: unknown): string {
  if (typeof value === 'string') return `s${Buffer.byteLength(value)}:${value}`;
  if (typeof value === 'boolean') return String(value);
  // Adding zero turns -0 into 0.
  if (typeof value !== 'object')
    return `n${Buffer.from(Float64Array.of(Number(value) + 0).buffer).toString('hex')}`;
  const entries = Array.isArray(value)
    ? value.map((item: unknown, at) => [String(at + 1), item] as const)
    : Object.entries(asObject(value));
  const parts = entries.flatMap(([key, item]) =>
    item == null || item === '' ? [] : hash('sha1', encode(key) + encode(item)),
  );
  return `{${parts.toSorted().join('')}}`;
}

/** `given` is `spaces` of config.yaml. Its first rows do not count: they matter only to a new space. */
export function hashOfDeclaration(given: unknown): string {
  const spaces = Object.entries(asObject(given)).map(([name, space]) => [
    name,
    { ...asObject(space), rows: null },
  ]);
  return hash('sha1', encode(Object.fromEntries(spaces))).slice(0, length);
}
