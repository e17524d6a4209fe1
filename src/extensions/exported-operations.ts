import type { Operation } from './api.js';

/** An operation as `query`, `mutation` or `field` has returned it. The stack of `origin` has the declaring line. */
type DeclaredOperation = Operation & { readonly origin: Error };

interface OperationExport {
  /** The keys that lead from the exports of the module to the operation. Empty for `module.exports = operation`. */
  readonly path: readonly string[];
  readonly operation: DeclaredOperation;
}

/** Limits the search, because an export can be a client of another service, with a large graph of objects behind it. */
const maxDepth = 4;

/**
 * Finds the custom operations in the exports of a project's module. Also looks inside exported objects, so that the loader
 * can warn about operations that are not exported directly.
 */
export function* findExportedOperations(
  value: unknown,
  path: readonly string[] = [],
): Iterable<OperationExport> {
  if (!canHaveProperties(value)) return;
  if (isOperation(value)) {
    yield { path, operation: value };
    return;
  }

  // A buffer has a key for each of its bytes, and cannot hold an operation.
  if (path.length >= maxDepth || ArrayBuffer.isView(value)) return;
  for (const [key, child] of listEntries(value, path)) {
    yield* findExportedOperations(child, [...path, String(key)]);
  }
}

const canHaveProperties = (value: unknown): value is object =>
  typeof value === 'function' || (typeof value === 'object' && value !== null);

const isOperation = (value: object): value is DeclaredOperation =>
  readWithoutGetter(value, 'origin') instanceof Error;

/** Lists the properties of an object, or the values of a Map or a Set by their positions. */
function listEntries(
  value: object,
  path: readonly string[],
): Iterable<readonly [key: unknown, child: unknown]> {
  if (value instanceof Map || value instanceof Set) return [...value.values()].entries();

  // A module can define its exports as getters. The getters of other objects could throw, or have side effects.
  const isModule = path.length === 0 || '__esModule' in value;
  if (isModule) return Object.entries(value);
  return Object.keys(value).map((key) => [key, readWithoutGetter(value, key)]);
}

/** Returns the value of an own property. Undefined if the property is missing, or has a getter. */
const readWithoutGetter = (object: object, key: string): unknown =>
  Object.getOwnPropertyDescriptor(object, key)?.value;
