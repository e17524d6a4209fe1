import { asObject } from '../../base/json.js';
import { getConstantDefault } from '../model/initial-values.js';
import { avoidTakenNames, deriveSpaceNames, snakeCase, type SpaceNames } from '../model/names.js';
import { hasCertainSingular, pluralize, singularize } from '../model/plurals.js';
import type { NonEmptyFields, Space, SpaceField } from '../model/space.js';
import {
  asDeclaredList,
  checkDeclaredKeys,
  identifierRule,
  isNonEmptyMap,
  isIdentifier,
  type DeclaredMap,
  type ReportProblem,
} from './declared-entries.js';
import { hintAtNamedRule } from './misplaced-rules.js';
import { parseExpiry } from './declared-expiry.js';
import { parseField, findDeclaredValueProblem, findIndexProblem } from './declared-field.js';
import { parseSharding } from './declared-sharding.js';
import type { FirstRows } from './first-rows.js';
import { spaceKeys } from './space-keys.js';
import { findFieldPositions, readSpaceOutline } from './space-outline.js';
import { findDerivedNameProblem } from './stored-fields.js';
import { hintAtFieldList } from './hints.js';

/*
 * Parses one space in config.yaml. A space with `existing: true` belongs to another program. Each
 * `find…Problem` function returns a message or null, and `report` ignores null.
 */

const maxFields = 100;
/** Tarantool's limit per space. */
const maxIndexes = 128;
/** Space names that are used by permissions (`cluster:read`), by JavaScript objects, or by an internal space. */
const reservedSpaces = ['cluster', 'constructor', 'election_terms'];
/** Names that a space cannot have in GraphQL: the reserved space names, and the names of built-in fields of payloads and inputs. */
const reservedNames = [...reservedSpaces, 'bookmark', 'changes', 'idempotency_key'];
/** Matches letters, digits, spaces, `-:_` and all non-ASCII characters, without a leading underscore. */
const existingNamePattern = /^(?!_)[\w :\P{ASCII}-]+$/u;
const maxExistingNameBytes = 60;

export interface ParsedSpace {
  readonly space: Space;
  /** The seed rows. Empty if any field is invalid. */
  readonly rows: FirstRows;
  /** The names of removed fields, not validated yet. */
  readonly removed: readonly unknown[];
}

/** A space whose fields have been parsed. */
interface SpaceContext {
  /** The YAML of the space. */
  readonly keys: DeclaredMap;
  readonly path: string;
  /** The valid fields. Invalid fields have been reported and left out. */
  readonly fields: NonEmptyFields;
  readonly report: ReportProblem;
}

export const hasFields = (fields: readonly SpaceField[]): fields is NonEmptyFields => fields.length > 0;

/** Returns the fields at these declared positions, skipping the positions of invalid fields. */
const pickFields = (positions: readonly number[], fields: readonly SpaceField[]): readonly SpaceField[] =>
  positions.flatMap((position) => fields.find(({ index }) => index === position) ?? []);

/**
 * Parses a space and reports its problems. `declaration` has the YAML of all spaces, by name.
 * Returns null if the space has no valid names or no valid field.
 */
export function parseSpace(
  name: string,
  declaration: DeclaredMap,
  report: ReportProblem,
): ParsedSpace | null {
  const path = `spaces.${name}`;
  const entry = declaration[name];
  const nameProblem = findSpaceNameProblem(name, asObject(entry));
  report(path, nameProblem);
  if (!isNonEmptyMap(entry)) {
    report(path, 'must be a map with fields');
    return null;
  }

  const findHint = (key: string) => hintAtNamedRule(key, entry, declaration);
  const keys = checkDeclaredKeys(entry, spaceKeys, path, report, { findHint });
  const isExisting = keys.existing ?? false;
  const isReadOnly = keys.read_only ?? false;
  const isSync = keys.is_sync ?? true;
  const names = nameProblem === null ? parseGraphqlNames(name, keys, report) : null;
  if (!isSync && !isExisting) report(`${path}.is_sync`, 'can be false only with existing: true');
  if (isExisting && asDeclaredList(keys.rows).length > 0)
    report(`${path}.rows`, 'is not for an existing space');

  const fields = parseFields(keys, { path, declaration }, report);
  if (!hasFields(fields)) return null;
  const { rows, ...structure } = parseStructure(
    { name, isExisting, isReadOnly },
    { keys, path, fields, report },
  );
  if (names === null) return null;

  const fieldNames = fields.map(({ graphqlName }) => graphqlName);
  const space: Space = {
    name,
    names,
    description: keys.description ?? null,
    isExisting,
    isReadOnly,
    isSync,
    fields,
    ...structure,

    // declaration.ts fills in these properties, which depend on the other spaces.
    renamedTo: null,
    referrers: [],
    derived: [],
    implicitFields: [],
    rules: new Map(),
    ruleLabels: new Map(),
    hasRules: false,
    isRestricted: false,
    ruleMistakes: [],
    missingRules: [],
    updateCases: null,
    constraints: [],
    conditionalKeys: [],

    renamedFrom: keys.renamed_from ?? null,
    hasMutations: !isReadOnly && keys.mutations !== false,
    incrementName: avoidTakenNames('increment', fieldNames),
  };
  return { space, rows, removed: keys.removed ?? [] };
}

/** Parses everything that refers to the fields: indexes, search, label, sharding, expiry and seed rows. */
function parseStructure(
  { name, isExisting, isReadOnly }: Pick<Space, 'name' | 'isExisting' | 'isReadOnly'>,
  context: SpaceContext,
) {
  const { keys, fields, report } = context;
  const indexes = parseIndexes(context);
  const search = parseSearch(context);
  const label = parseFieldList('label', context);

  // Invalid fields are missing from `fields`, so checking the sharding key, `expires` and the rows would report false problems.
  const areAllFieldsValid = fields.length === asDeclaredList(keys['fields']).length;
  const shardingKey = areAllFieldsValid ? parseFieldList('sharding_key', context) : null;
  const uniquePositions = asDeclaredList(keys['unique']).flatMap((entry, index) =>
    isNonEmptyMap(entry) ? [] : index,
  );
  const sharding = parseSharding(
    { name, isExisting, fields, unique: indexes.unique, uniquePositions },
    shardingKey,
    report,
  );
  const expiresName = keys['expires'];
  const hasExpires = areAllFieldsValid && typeof expiresName === 'string';
  const derivedProblem = hasExpires ? findDerivedNameProblem([expiresName], keys) : null;
  report(`${context.path}.expires`, derivedProblem);
  const expires =
    hasExpires && derivedProblem === null
      ? parseExpiry({ name, isReadOnly, fields }, expiresName, report)
      : null;
  const rows = areAllFieldsValid ? parseRows(context) : [];
  return { label, ...search, ...indexes, ...sharding, expires, rows };
}

/** Builds the GraphQL names from the declared or derived singular and plural. Returns null if either is invalid. */
function parseGraphqlNames(
  name: string,
  keys: { readonly singular?: string; readonly plural?: string; readonly existing?: boolean },
  report: ReportProblem,
): SpaceNames | null {
  const word = snakeCase(name);
  // Another program may have named its space in the singular.
  const mayBeSingular = keys.existing && !hasCertainSingular(word);
  const singular = keys.singular ?? (mayBeSingular ? word : singularize(word));
  const isNamedInSingular = snakeCase(singular) === word;
  const plural = keys.plural ?? (isNamedInSingular ? pluralize(word) : word);

  const singularProblem = findNameProblem(singular, `singular: ${singular}_row`);
  const pluralProblem =
    snakeCase(plural) === snakeCase(singular)
      ? 'must differ from the singular'
      : findNameProblem(plural, `plural: ${plural}_rows`);
  report(`spaces.${name}.singular`, singularProblem);
  report(`spaces.${name}.plural`, pluralProblem);
  if (singularProblem !== null || pluralProblem !== null) return null;
  return deriveSpaceNames({ singular, plural });
}

/** Returns the valid fields, and reports the others. */
function parseFields(
  keys: DeclaredMap,
  { path, declaration }: { readonly path: string; readonly declaration: DeclaredMap },
  report: ReportProblem,
): readonly SpaceField[] {
  const entries = asDeclaredList(keys['fields']);
  if (entries.length === 0 || entries.length > maxFields) {
    report(`${path}.fields`, `must be a list of 1 to ${maxFields} fields`);
    return [];
  }

  const space = readSpaceOutline(keys);
  const getOutline = (spaceName: string) => readSpaceOutline(asObject(declaration[spaceName]));
  return entries
    .map((entry, index) =>
      parseField(entry, { space, getOutline, index, path: `${path}.fields[${index}]` }, report),
    )
    .filter((field) => field !== null);
}

type SpaceIndexes = Pick<Space, 'key' | 'indexes' | 'unique'>;

/** Parses the primary key, and the indexes and unique keys that span several fields. */
function parseIndexes(context: SpaceContext): SpaceIndexes {
  const { keys, path, fields, report } = context;
  const isKeyValid = keys['key'] === undefined || findFieldPositions(keys['key'], keys) !== null;
  if (!isKeyValid) report(`${path}.key`, explainInvalidList(keys['key'], keys));

  const keyFields = pickFields(readSpaceOutline(keys).keyPositions, fields);
  const parsed: SpaceIndexes = {
    // If no key field is valid, another field stands in, so that the remaining checks can run.
    key: hasFields(keyFields) ? keyFields : [fields[0]],
    indexes: parseCompositeIndexes('indexes', context),
    unique: parseCompositeIndexes('unique', context),
  };

  // A unique key with a condition needs one index.
  const count = countIndexes(parsed, fields) + asDeclaredList(keys['unique']).filter(isNonEmptyMap).length;
  if (count > maxIndexes)
    report(
      `${path}.fields`,
      `need ${count} indexes, but a space can have ${maxIndexes}: index: true needs one, unique: true two`,
    );
  return parsed;
}

function parseCompositeIndexes(
  key: 'indexes' | 'unique',
  { keys, path, fields, report }: SpaceContext,
): readonly NonEmptyFields[] {
  const indexes: NonEmptyFields[] = [];
  for (const [index, fieldNames] of asDeclaredList(keys[key]).entries()) {
    // declared-conditional-keys.ts parses such an entry.
    if (key === 'unique' && isNonEmptyMap(fieldNames)) continue;
    const indexPath = `${path}.${key}[${index}]`;
    const positions = findFieldPositions(fieldNames, keys) ?? [];
    if (positions.length < 2)
      report(
        indexPath,
        findDerivedNameProblem(fieldNames, keys) ??
          `must be a list of 2 or more different fields of the space${hintAtFieldList(fieldNames, keys['fields'])}`,
      );

    const parts = pickFields(positions, fields);
    for (const part of parts) report(indexPath, findIndexProblem(part));
    if (key === 'unique') report(indexPath, findAuthorProblem(parts));
    if (hasFields(parts)) indexes.push(parts);
  }
  return indexes;
}

/** Returns why a unique key cannot have these fields, or null. */
export function findAuthorProblem(fields: readonly SpaceField[]): string | null {
  if (fields.every(({ updateClaim }) => updateClaim === null)) return null;
  return 'cannot have a field with a claim in on_update: a repeated author would block updates';
}

/** Returns the number of Tarantool indexes that a space needs. A unique key needs both a regular and a unique index. */
function countIndexes({ key, indexes, unique }: SpaceIndexes, fields: NonEmptyFields): number {
  const primaryCount = 1;
  // The primary index already covers the first field of the primary key.
  const otherFields = fields.filter((field) => field !== key[0]);
  const regularCount =
    otherFields.filter(({ isIndexed }) => isIndexed).length + indexes.length + unique.length;
  const uniqueCount = otherFields.filter(({ isUnique }) => isUnique).length + unique.length;
  return primaryCount + regularCount + uniqueCount;
}

const isPublicString = ({ type, permission, readRule }: SpaceField): boolean =>
  type === 'string' && permission === null && readRule === null;

/**
 * Parses the fields for full-text search. The default leaves out restricted fields: a search needs the permissions of
 * all its fields, so one restricted field would deny the search to most callers.
 */
function parseSearch({
  keys,
  path,
  fields,
  report,
}: SpaceContext): Pick<Space, 'search' | 'isSearchDeclared'> {
  if (keys['search'] === undefined) return { search: fields.filter(isPublicString), isSearchDeclared: false };

  const positions = findFieldPositions(keys['search'], keys);
  const searchFields = pickFields(positions ?? [], fields);
  const isValid = positions !== null && searchFields.every(({ type }) => type === 'string');
  if (!isValid) {
    const stringFields = fields.filter(({ type }) => type === 'string');
    const choices = stringFields.map(({ name }) => name).join(', ') || 'none';
    report(
      `${path}.search`,
      findDerivedNameProblem(keys['search'], keys) ??
        `must be a list of different fields of type string; the space has ${choices}`,
    );
  }
  return { search: searchFields, isSearchDeclared: true };
}

export const explainInvalidList = (names: unknown, keys: DeclaredMap): string =>
  findDerivedNameProblem(names, keys) ??
  `must be a list of different fields of the space${hintAtFieldList(names, keys['fields'])}`;

/** Returns the fields that a YAML key lists, or null if the key is absent or invalid. */
function parseFieldList(
  key: 'label' | 'sharding_key',
  { keys, path, fields, report }: SpaceContext,
): NonEmptyFields | null {
  if (keys[key] === undefined) return null;
  const positions = findFieldPositions(keys[key], keys);
  if (positions === null) report(`${path}.${key}`, explainInvalidList(keys[key], keys));
  const listedFields = pickFields(positions ?? [], fields);
  return hasFields(listedFields) ? listedFields : null;
}

const describeReservedName = (remedy: string): string =>
  `is a reserved name; use another name, such as \`${remedy}\``;

/** `remedy` is the line of config.yaml that would replace a reserved name. */
function findNameProblem(name: string, remedy: string): string | null {
  if (!isIdentifier(name)) return identifierRule;
  return reservedNames.includes(name) ? describeReservedName(remedy) : null;
}

function findSpaceNameProblem(name: string, { existing, singular, plural }: DeclaredMap): string | null {
  // The database keeps the replies to writes, for retries, in an internal space `requests`. In a database that is shared
  // with another program, the internal space has another name. So an existing space may be named `requests`.
  const isInternalSpace = name === 'requests' && existing !== true;
  const remedy = `app_${name}:`;
  if (reservedSpaces.includes(name) || isInternalSpace) return describeReservedName(remedy);

  const declaresGraphqlNames = singular != null && plural != null;
  if (existing !== true || !declaresGraphqlNames) return findNameProblem(name, remedy);

  // This is an existing space with declared GraphQL names, so its own name need not be valid in GraphQL. The name still has
  // limits, because it appears in paths, permissions and printed statements.
  if (existingNamePattern.test(name) && Buffer.byteLength(name) <= maxExistingNameBytes) return null;
  return `must have up to ${maxExistingNameBytes} bytes of letters, digits, spaces and -:_, and not begin with _`;
}

/** Parses the seed rows. Each is a list of values or a map by field name. An invalid row becomes null. */
function parseRows({ keys, path, fields, report }: SpaceContext): FirstRows {
  const fieldNames = fields.map(({ name }) => name);
  return asDeclaredList(keys['rows']).map((entry, rowIndex) => {
    const rowPath = `${path}.rows[${rowIndex}]`;
    const isByName = isNonEmptyMap(entry) && Object.keys(entry).every((key) => fieldNames.includes(key));
    const row = isByName ? fieldNames.map((name) => entry[name]) : entry;
    if (!Array.isArray(row) || row.length > fields.length) {
      report(rowPath, `must be a list of up to ${fields.length} values, or a map with names of fields`);
      return null;
    }

    const values = fields.map((field) => {
      const value = row[field.index];
      return value === undefined ? getConstantDefault(field) : (value ?? field.default);
    });
    const problems = fields.map((field) => findDeclaredValueProblem(values[field.index], field));
    for (const [fieldIndex, problem] of problems.entries()) report(`${rowPath}[${fieldIndex}]`, problem);
    return problems.every((problem) => problem === null) ? values : null;
  });
}
