import { asObject } from '../../base/json.js';
import { avoiding, namesOf, snakeCase, type SpaceNames } from '../model/names.js';
import { hasCertainSingular, pluralOf, singularOf } from '../model/plurals.js';
import type { Fields, Space, SpaceField } from '../model/space.js';
import {
  checkKeys,
  identifierRule,
  isEntry,
  isIdentifier,
  type Entry,
  type Report,
} from './declared-entries.js';
import { parseField, problemWith, problemWithIndexOn, type Outline } from './declared-field.js';
import { parseSharding } from './declared-sharding.js';
import type { FirstRows } from './first-rows.js';

/* One space of a declaration. See declaration.ts. */

const spaceKeys = {
  add: 'any',
  description: 'string',
  existing: 'boolean',
  fields: 'any',
  indexes: 'list',
  is_sync: 'boolean',
  key: 'list',
  label: 'list',
  mutations: 'boolean',
  plural: 'string',
  read: 'any',
  read_only: 'boolean',
  remove: 'any',
  removed: 'list',
  renamed_from: 'string',
  rows: 'list',
  search: 'list',
  sharding_key: 'list',
  singular: 'string',
  unique: 'list',
  update: 'any',
  write: 'any',
} as const;
const maxFields = 100;
/** Tarantool's limit per space. */
const maxIndexes = 128;
/** Used by permissions (`cluster:read`), JavaScript objects, and an internal space. */
const reservedSpaces = ['cluster', 'constructor', 'election_terms'];
/** Also fields of payloads and inputs. */
const reservedNames = [...reservedSpaces, 'bookmark', 'changes', 'idempotency_key'];

export interface ParsedSpace {
  readonly space: Space;
  /** Empty if a field is invalid. */
  readonly rows: FirstRows;
  readonly removed: readonly unknown[];
}

const listOf = (value: unknown): readonly unknown[] => (Array.isArray(value) ? value : []);
const hasFields = (fields: readonly SpaceField[]): fields is Fields => fields.length > 0;

/** The positions of the named fields. Null unless `names` is a list of different fields of the space. */
function positionsOf(names: unknown, { fields }: Entry): readonly number[] | null {
  const positions = listOf(names).map((name) =>
    listOf(fields).findIndex((field) => asObject(field)['name'] === name),
  );
  const isValid =
    positions.length > 0 && !positions.includes(-1) && new Set(positions).size === positions.length;
  return isValid ? positions : null;
}

const fieldsAt = (positions: readonly number[], fields: readonly SpaceField[]): readonly SpaceField[] =>
  positions.flatMap((position) => fields.find(({ index }) => index === position) ?? []);

function outlineOf(given: Entry): Outline {
  const fields = listOf(given['fields']).map(asObject);
  const marked = fields.findIndex(({ generated }) => generated === true);
  const key = positionsOf(given['key'], given) ?? [Math.max(0, marked)];
  const { type: keyType, generated } = fields[key[0] ?? 0] ?? {};
  const isExisting = given['existing'] === true;
  const isGenerated = generated === true || (generated !== false && key[0] === 0);
  const isSerial = !isExisting && key.length === 1 && keyType === 'unsigned' && isGenerated;
  return { isExisting, key, keyType, isSerial, isReadOnly: given['read_only'] === true };
}

/** `all` has the entries of all spaces. Null if the space has no valid names or no valid field. */
export function parseSpace(name: string, all: Entry, report: Report): ParsedSpace | null {
  const [path, given] = [`spaces.${name}`, all[name]];
  const nameProblem = problemWithSpaceName(name, asObject(given));
  report(path, nameProblem);
  if (!isEntry(given)) {
    report(path, 'must be a map with fields');
    return null;
  }
  const keys = checkKeys(given, spaceKeys, path, report);
  const { rows = [], description = null, existing: isExisting = false } = keys;
  const { read_only: isReadOnly = false, is_sync: isSync = true } = keys;
  const names = nameProblem === null ? parseNames(name, keys, report) : null;
  report(`${path}.is_sync`, !isSync && !isExisting && 'can be false only with existing: true');
  report(`${path}.rows`, rows.length > 0 && isExisting && 'is not for an existing space');
  const fields = parseFields(keys, { path, all }, report);
  if (!hasFields(fields)) return null;
  const indexes = parseIndexes(keys, { path, fields }, report);
  const texts = parseSearch(keys, { path, fields }, report);
  const label = parseFieldList('label', keys, { path, fields }, report);
  const isComplete = fields.length === listOf(keys.fields).length;
  const shardingKey = isComplete ? parseFieldList('sharding_key', keys, { path, fields }, report) : null;
  const sharding = parseSharding({ name, isExisting, fields, ...indexes }, shardingKey, report);
  const firstRows = isComplete ? parseRows(fields, rows, `${path}.rows`, report) : [];
  if (names === null) return null;
  const space = {
    name,
    names,
    description,
    isExisting,
    isReadOnly,
    isSync,
    fields,
    label,
    ...texts,
    ...indexes,
  };
  // declaration.ts completes these, which need the other spaces.
  const later = { renamedTo: null, referrers: [], rules: new Map(), hasRules: false, ruleMistakes: [] };
  const hasMutations = !isReadOnly && keys.mutations !== false;
  const incrementName = avoiding(
    'increment',
    fields.map(({ graphqlName }) => graphqlName),
  );
  const { renamed_from: renamedFrom = null, removed = [] } = keys;
  const complete = { ...space, ...sharding, ...later, renamedFrom, hasMutations, incrementName };
  return { space: complete, rows: firstRows, removed };
}

function parseNames(
  name: string,
  keys: { readonly singular?: string; readonly plural?: string; readonly existing?: boolean },
  report: Report,
): SpaceNames | null {
  const word = snakeCase(name);
  const { singular = keys.existing && !hasCertainSingular(word) ? word : singularOf(word) } = keys;
  const { plural = snakeCase(singular) === word ? pluralOf(word) : word } = keys;
  const singularProblem = problemWithName(singular);
  const pluralProblem =
    snakeCase(plural) === snakeCase(singular) ? 'must differ from the singular' : problemWithName(plural);
  report(`spaces.${name}.singular`, singularProblem);
  report(`spaces.${name}.plural`, pluralProblem);
  return (singularProblem ?? pluralProblem) === null ? namesOf({ singular, plural }) : null;
}

/** The valid fields. */
function parseFields(
  given: Entry,
  { path, all }: { readonly path: string; readonly all: Entry },
  report: Report,
): readonly SpaceField[] {
  const list = listOf(given['fields']);
  if (list.length === 0 || list.length > maxFields) {
    report(`${path}.fields`, `must be a list of 1 to ${maxFields} fields`);
    return [];
  }
  const outlines = { space: outlineOf(given), outlineOf: (name: string) => outlineOf(asObject(all[name])) };
  return list.flatMap(
    (field, index) =>
      parseField(field, { ...outlines, index, path: `${path}.fields[${index}]` }, report) ?? [],
  );
}

function parseIndexes(
  given: Entry,
  { path, fields }: { readonly path: string; readonly fields: Fields },
  report: Report,
): Pick<Space, 'key' | 'indexes' | 'unique'> {
  const isKeyValid = given['key'] === undefined || positionsOf(given['key'], given) !== null;
  report(`${path}.key`, !isKeyValid && 'must be a list of different fields of the space');
  const parseAll = (kind: string): readonly Fields[] =>
    listOf(given[kind]).flatMap((names, index) => {
      const [place, positions] = [`${path}.${kind}[${index}]`, positionsOf(names, given) ?? []];
      report(place, positions.length < 2 && 'must be a list of 2 or more different fields of the space');
      const parts = fieldsAt(positions, fields);
      for (const part of parts) report(place, problemWithIndexOn(part));
      return hasFields(parts) ? [parts] : [];
    });
  const [indexes, unique] = [parseAll('indexes'), parseAll('unique')];
  const [first = fields[0], ...others] = fieldsAt(outlineOf(given).key, fields);
  const count = fields
    .filter((field) => field !== first)
    .reduce(
      (sum, { isIndexed, isUnique }) => sum + Number(isIndexed) + Number(isUnique),
      1 + indexes.length + 2 * unique.length,
    );
  report(
    `${path}.fields`,
    count > maxIndexes &&
      `need ${count} indexes, but a space can have ${maxIndexes}: index: true needs one, unique: true two`,
  );
  return { key: [first, ...others], indexes, unique };
}

/** A search needs the permissions of all its fields, so a private one would close it to most callers. */
const isOpenText = ({ type, permission, readRule }: SpaceField): boolean =>
  type === 'string' && permission === null && readRule === null;

function parseSearch(
  given: Entry,
  { path, fields }: { readonly path: string; readonly fields: Fields },
  report: Report,
): Pick<Space, 'search' | 'isSearchDeclared'> {
  if (given['search'] === undefined) return { search: fields.filter(isOpenText), isSearchDeclared: false };
  const positions = positionsOf(given['search'], given);
  const searched = fieldsAt(positions ?? [], fields);
  const isValid = positions !== null && searched.every(({ type }) => type === 'string');
  const texts = fields.flatMap(({ name, type }) => (type === 'string' ? name : [])).join(', ');
  report(
    `${path}.search`,
    !isValid && `must be a list of different fields of type string; the space has ${texts || 'none'}`,
  );
  return { search: searched, isSearchDeclared: true };
}

function parseFieldList(
  key: 'label' | 'sharding_key',
  given: Entry,
  { path, fields }: { readonly path: string; readonly fields: Fields },
  report: Report,
): Fields | null {
  if (given[key] === undefined) return null;
  const positions = positionsOf(given[key], given);
  report(`${path}.${key}`, positions === null && 'must be a list of different fields of the space');
  const parts = fieldsAt(positions ?? [], fields);
  return hasFields(parts) ? parts : null;
}

function problemWithName(name: string): string | null {
  if (!isIdentifier(name)) return identifierRule;
  return reservedNames.includes(name) ? 'is a reserved name' : null;
}

/** Only with `singular` and `plural` does GraphQL not need the name. It is still a part of paths, permissions and printed statements. */
function problemWithSpaceName(name: string, { existing, singular, plural }: Entry): string | null {
  // The outcomes of writes are in `requests`, unless another program was there first.
  if (reservedSpaces.includes(name) || (name === 'requests' && existing !== true))
    return 'is a reserved name';
  if (existing !== true || singular == null || plural == null) return problemWithName(name);
  return /^(?!_)[\w :\P{ASCII}-]+$/u.test(name) && Buffer.byteLength(name) <= 60
    ? null
    : 'must have up to 60 bytes of letters, digits, spaces and -:_, and not begin with _';
}

function parseRows(
  fields: readonly SpaceField[],
  rows: readonly unknown[],
  path: string,
  report: Report,
): FirstRows {
  const names = fields.map(({ name }) => name);
  return rows.map((given, index) => {
    const isByName = isEntry(given) && Object.keys(given).every((key) => names.includes(key));
    const row = isByName ? names.map((name) => given[name]) : given;
    if (!Array.isArray(row) || row.length > fields.length) {
      report(
        `${path}[${index}]`,
        `must be a list of up to ${fields.length} values, or a map with names of fields`,
      );
      return null;
    }
    const values = fields.map((field) => row[field.index] ?? field.default);
    const problems = fields.map((field) => problemWith(values[field.index], field));
    for (const [place, problem] of problems.entries()) report(`${path}[${index}][${place}]`, problem);
    return problems.every((problem) => problem === null) ? values : null;
  });
}
