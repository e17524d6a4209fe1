import { hash } from 'node:crypto';
import { asObject, isObject } from '../../base/json.js';

/*
 * Hashes `spaces`, `access` and `removed_spaces`. Gateways and nodes identify a declaration by this hash. It is stored, and the
 * previous release computes it too, so it cannot change.
 */

/** The number of hexadecimal digits in the hash. */
const hashLength = 12;
const digestLength = 16;

/** Returns the keys and values of a map or list. As in Lua, the keys of a list are its positions from 1. */
export function listEntries(value: unknown): readonly (readonly [key: string, value: unknown])[] {
  if (Array.isArray(value)) return value.map((item: unknown, index) => [String(index + 1), item]);
  return Object.entries(asObject(value));
}

/** Returns the SHA-1 of a string. */
type Digest = (text: string) => string;

/** Most keys and values occur in many fields, so each string is hashed only once. */
function createDigest(): Digest {
  const digests = new Map<string, string>();
  return (text) => {
    return digests.getOrInsertComputed(text, () => hash('sha1', text));
  };
}

/** Returns a canonical string for a YAML value. The prefixes `s` and `n` mark strings and numbers. */
function encode(value: unknown, digest: Digest): string {
  if (typeof value === 'string') return `s${digest(value)}`;
  if (value instanceof Uint8Array) return `s${hash('sha1', value)}`;
  if (typeof value === 'boolean') return String(value);
  if (typeof value === 'object') return encodeCollection(value, digest);

  // A number is encoded by its bits. But all bit patterns of NaN must get one hash, and so must 0 and -0. Adding 0 turns -0 into 0.
  if (Number.isNaN(value)) return 'nan';
  const double = Float64Array.of(Number(value) + 0);
  return `n${Buffer.from(double.buffer).toString('hex')}`;
}

/** A key without a value is skipped. Tarantool 2.6 reads such a value as '' instead of null. */
function isHashed(key: string, item: unknown, collection: unknown): boolean {
  if (item !== '') return item != null;
  // In any other field, `default: ''` is left out. Hashes are stored, so that cannot change.
  const { type, is_nullable: isNullable } = asObject(collection);
  return key === 'default' && (type === 'text' || isNullable === true);
}

/** Encodes a map or list, independently of the order in which its keys were written. */
function encodeCollection(collection: unknown, digest: Digest): string {
  const entries = listEntries(collection).filter(([key, item]) => isHashed(key, item, collection));
  return joinEntries(entries.map(([key, item]) => digest(encode(key, digest) + encode(item, digest))));
}

const joinEntries = (entryHashes: readonly string[]): string => `{${entryHashes.toSorted().join('')}}`;

/** The YAML of a space that a saved file has not changed is the same object as before. */
const encodedSpaces = new WeakMap<object, string>();

function encodeSpace(space: unknown, digest: Digest): string {
  const entry = typeof space === 'object' && space !== null ? space : {};
  return encodedSpaces.getOrInsertComputed(entry, () => encode(clearUnhashedKeys(entry), digest));
}

/** Clears the keys that must not affect the hash: seed `rows` matter only to a new space, and `label` only to web pages. */
export function clearUnhashedKeys(space: unknown): object {
  const entry = Object.fromEntries(listEntries(space));
  return { ...entry, rows: null, label: null };
}

/** Returns the hash for the values of these keys in config.yaml. Absent keys do not change it. */
export function hashDeclaration(
  declaration: unknown,
  access?: unknown,
  removedSpaces: readonly string[] = [],
): string {
  const digest = createDigest();
  const spaceHashes = listEntries(declaration).map(([name, space]) =>
    digest(encode(name, digest) + encodeSpace(space, digest)),
  );
  const hasAccess = typeof access === 'object' && access !== null;
  const encodedAccess = hasAccess ? encode(access, digest) : '';
  const encodedRemovals = removedSpaces.length > 0 ? `removed${encode(removedSpaces, digest)}` : '';
  return hash('sha1', joinEntries(spaceHashes) + encodedAccess + encodedRemovals).slice(0, hashLength);
}

function sortKeys(_: string, value: unknown): unknown {
  if (!isObject(value)) return value;
  return Object.fromEntries(Object.entries(value).toSorted(([a], [b]) => (a < b ? -1 : 1)));
}

/** Returns JSON that does not depend on the order in which keys were written. */
export const stringifyCanonically = (value: unknown): string => JSON.stringify(value, sortKeys);

/** Returns a short string that is the same for equal values. */
export const digestValue = (value: unknown): string =>
  hash('sha1', stringifyCanonically(value)).slice(0, digestLength);
