/*
 * The hash of a declaration skips most empty strings, and cannot change: it is stored with each declaration. The variant tells
 * apart the declarations with one hash, by their empty defaults and operands. Calls name only the hash. A release also compares the
 * variant, where both sides report one.
 */
import { hash } from 'node:crypto';
import { memoize } from '../../base/memoize.js';
import { clearUnhashedKeys, listEntries } from './hash.js';

const suffixLength = 8;

/** Under other keys, '' changes no request. It can also be a key without a value, as Tarantool 2.6 reads it. */
const valueKeys = new Set(['default', 'eq', 'ne', 'gt', 'gte', 'lt', 'lte', 'starts_with', 'contains']);

/** Returns the paths of the empty defaults, operands and list items. */
function listEmptyValues(collection: unknown, path: string): readonly string[] {
  return listEntries(collection).flatMap(([key, item]) => {
    if (typeof item === 'object') return listEmptyValues(item, `${path}.${key}`);
    const holdsValue = valueKeys.has(key) || /^\d+$/.test(key);
    return item === '' && holdsValue ? [`${path}.${key}`] : [];
  });
}

/** The YAML of a space that a saved file has not changed is the same object as before. */
const listEmptyValuesOfSpace = memoize((space: object) => listEmptyValues(clearUnhashedKeys(space), ''));

/** Returns the variant for the value of `spaces` in config.yaml: its hash with a suffix. */
export function computeVariant(declaration: unknown, declarationHash: string): string {
  const paths = listEntries(declaration).flatMap(([name, space]) =>
    typeof space === 'object' && space !== null
      ? listEmptyValuesOfSpace(space).map((path) => name + path)
      : [],
  );
  const pathHashes = paths.map((path) => hash('sha1', path)).toSorted();
  return `${declarationHash}-${hash('sha1', pathHashes.join('')).slice(0, suffixLength)}`;
}

/** Identifies a declaration. A stored release can lack its variant. */
export interface DeclarationId {
  readonly hash: string;
  readonly variant?: string | undefined;
}

/** True unless the two declarations are known to differ. */
export function isSameDeclaration(a: DeclarationId, b: DeclarationId): boolean {
  if (a.variant === undefined || b.variant === undefined) return a.hash === b.hash;
  return a.variant === b.variant;
}

/** Returns the hash of a declaration, or its variant if `other` has the same hash. */
export function nameDeclaration(declaration: DeclarationId, other: DeclarationId): string {
  if (declaration.hash !== other.hash) return declaration.hash;
  return declaration.variant ?? declaration.hash;
}
