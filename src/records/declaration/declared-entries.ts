import { isObject } from '../../base/json.js';
import type { KeyDefinitions, ValueTypes } from './key-definition.js';
import { hintAtKey } from './hints.js';

/* Basic checks for the maps, lists and names in a declaration. */

/** Records a problem at a path such as `spaces.employees.key`. Null means no problem, and is ignored. */
export type ReportProblem = (path: string, problem: string | null) => void;

/** A YAML map whose keys and values are not validated yet. */
export type DeclaredMap = Readonly<Record<string, unknown>>;

/** A map whose values have the types that the schema requires. Every key is optional. */
export type CheckedMap<Schema extends KeyDefinitions> = {
  readonly [Key in keyof Schema]?: ValueTypes[Schema[Key]['type']];
};

const maxIdentifierLength = 60;
/** The message for a name that fails `isIdentifier`. */
export const identifierRule = `must have up to ${maxIdentifierLength} letters, digits and single underscores, and begin with a letter`;
const identifierPattern = /^[a-z][a-z0-9]*(_[a-z0-9]+)*$/i;

export const isNonEmptyMap = (value: unknown): value is DeclaredMap =>
  isObject(value) && Object.keys(value).length > 0;

export const isIdentifier = (name: unknown): name is string =>
  typeof name === 'string' && name.length <= maxIdentifierLength && identifierPattern.test(name);

/** True if the name has the form of a permission, such as `salaries:read`. */
export const isPermission = (name: unknown): name is string =>
  typeof name === 'string' && /^[\w-]+:[\w-]+$/.test(name);

/** Returns the value if it is a list, and otherwise an empty list. */
export const asDeclaredList = (value: unknown): readonly unknown[] => (Array.isArray(value) ? value : []);

interface KeyHints {
  /** Returns a hint for an unknown key that replaces the usual hint, or ''. */
  readonly findHint?: (key: string) => string;
}

/** Reports unknown keys and values of a wrong type, and returns the map without those keys. */
export function checkDeclaredKeys<Schema extends KeyDefinitions>(
  map: DeclaredMap,
  schema: Schema,
  path: string,
  report: ReportProblem,
  options?: KeyHints,
): CheckedMap<Schema>;
export function checkDeclaredKeys(
  map: DeclaredMap,
  schema: KeyDefinitions,
  path: string,
  report: ReportProblem,
  hints: KeyHints = {},
): DeclaredMap {
  const checked: Record<string, unknown> = {};
  for (const key of Object.keys(map).toSorted()) {
    const problem = findKeyProblem(key, map[key], { ...hints, schema });
    if (problem === null) checked[key] = map[key];
    else report(`${path}.${key}`, problem);
  }
  return checked;
}

function findKeyProblem(
  key: string,
  value: unknown,
  { schema, findHint }: KeyHints & { readonly schema: KeyDefinitions },
): string | null {
  const expectedType = Object.hasOwn(schema, key) ? schema[key]?.type : undefined;
  if (expectedType === undefined) {
    const knownKeys = Object.keys(schema);
    const hint = findHint?.(key) || hintAtKey(key, knownKeys);
    return `is unknown${hint}; use ${knownKeys.join(', ')}`;
  }
  if (hasType(value, expectedType)) return null;
  return expectedType === 'boolean' ? 'must be true or false, in lower case' : `must be a ${expectedType}`;
}

function hasType(value: unknown, type: keyof ValueTypes): boolean {
  if (type === 'any') return true;
  if (type === 'list') return Array.isArray(value);
  return typeof value === type;
}
