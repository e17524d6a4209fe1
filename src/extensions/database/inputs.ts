import { BadInputError } from '../../base/errors.js';
import { asObject } from '../../base/json.js';
import { formerNamesIn, withPresentKeys } from '../../records/model/former-names.js';
import { formatId, keyOfId, parseId, type Id } from '../../records/model/ids.js';
import { findSpace, hasSerialIds, type Space, type SpaceField } from '../../records/model/space.js';
import { keyOfValue } from '../../records/model/values.js';
import { filterKeysOf, idFieldOf, type FilterKey } from '../../records/query/filter-keys.js';
import { operatorsOf } from '../../records/query/filter.js';
import type { Input } from '../../records/query/inputs.js';
import { filterLimits } from '../../records/query/parse-filter.js';
import { fieldTypeOf } from '../../records/values/field-types.js';
import { isAcceptedBy } from '../../records/values/scalars.js';
import { toPlain } from '../values.js';

/* GraphQL validates the inputs of clients, but not those of a function. An ignored typo in a filter would match every row. */

export function assertKeys(given: unknown, known: readonly string[], noun: string): asserts given is object {
  // A promise, a list or a Map has no keys to check.
  if (typeof given !== 'object' || given === null || Symbol.toStringTag in given || Array.isArray(given))
    throw new TypeError(`Expected an object, each of whose keys is one ${noun}: ${known.join(', ')}`);
  const unknown = Object.keys(given).find((key) => !known.includes(key));
  if (unknown !== undefined) throw new TypeError(`${unknown} is no ${noun}: use ${known.join(', ')}`);
}

type Method = (...args: never[]) => unknown;

const maxArguments: Readonly<Record<string, number>> = { newId: 0, update: 3, upsert: 2, remove: 2 };

/** Makes the methods of `db` refuse an argument that they would ignore. */
export function withAllArguments(space: Space, methods: Readonly<Record<string, Method>>): object {
  const guard = (name: string, method: Method): Method => {
    const max = maxArguments[name] ?? 1;
    return (...args) => {
      if (isCallback(args, max)) return method(...args.slice(0, 1));
      if (args.slice(max).every((each) => each === undefined)) return method(...args);
      throw new TypeError(`Too many arguments for db.${space.name}.${name}: it takes ${max}`);
    };
  };
  const guarded: Record<string, Method> = {};
  for (const [name, method] of Object.entries(methods)) guarded[name] = guard(name, method);
  return guarded;
}

/** As in `ids.map(db.users.get)`, `set.forEach(db.users.remove)` or `Array.from(ids, db.users.get)`. */
function isCallback([item, index, items]: readonly unknown[], max: number): boolean {
  if (items === undefined) return max < 2 && typeof index === 'number';
  const isCollection = Array.isArray(items) || items instanceof Set || items instanceof Map;
  return max < 3 && isCollection && (typeof index !== 'object' || index === item);
}

const namesOf = (all: readonly { readonly graphqlName: string }[]): string[] =>
  all.map(({ graphqlName }) => graphqlName);

export const findAll = <T extends { graphqlName: string }>(
  names: readonly string[] = [],
  all: readonly T[],
  noun: string,
) =>
  names.map((name) => {
    const found = all.find(({ graphqlName }) => graphqlName === name);
    if (found === undefined) throw new TypeError(`${name} is no ${noun}: use ${namesOf(all).join(', ')}`);
    return found;
  });

function checkRow({ name, names, fields }: Space, row: Input): Input {
  assertKeys(row, [...new Set(['id', ...namesOf(fields)])], `field of ${name}`);
  // Functions use the stored texts of an enum, not its names. They are checked with the limits.
  for (const field of fields.filter(({ values }) => values === null)) {
    const [value, { scalar, example }] = [row[field.graphqlName], fieldTypeOf(field)];
    if (value == null || isAcceptedBy(scalar, toPlain(value))) continue;
    const isRounded = field.type === 'decimal' && typeof value === 'number';
    const hint = isRounded
      ? ': a computed number can be inexact, so pass a text such as "12.50"'
      : field.type === 'date'
        ? `, a text such as "${example}"`
        : '';
    throw new BadInputError(`${names.one}.${field.graphqlName}`, `must be of type ${scalar.name}${hint}`);
  }
  return row;
}

export function idOf(space: Space, id: unknown): Id {
  const path = `${space.names.one}.id`;
  // A text key would accept "undefined".
  if (id == null && !hasSerialIds(space)) throw new BadInputError(path, 'must not be null');
  return parseId(space, formatId(id), path);
}

/** `id` is no field of a space whose key has another name. A copy of a row has both. */
export function checkNewRow(space: Space, row: Input): Input {
  checkRow(space, row);
  const missing = space.key.find(({ graphqlName }) => row[graphqlName] == null);
  if (row['id'] == null || missing === undefined) return row;
  throw new TypeError(`A new row of ${space.name} gets its id from ${missing.graphqlName}, not from id`);
}

/** For changes and `expected`. A copy of the row has its key, but another key would be ignored. */
export function checkValues(space: Space, values: Input, id: Id): Input {
  checkRow(space, values);
  const parts = [id].flat();
  const isOther = (field: SpaceField, index: number): boolean => {
    const value = toPlain(values[field.graphqlName]);
    return value != null && keyOfValue(formatId(value), field) !== keyOfValue(formatId(parts[index]), field);
  };
  const isOtherId = values['id'] != null && keyOfId(space, idOf(space, values['id'])) !== keyOfId(space, id);
  if (!isOtherId && !space.key.some(isOther)) return values;
  throw new TypeError(`The key of a row of ${space.name} cannot be changed or compared`);
}

/** Stops where the parser will refuse the filter for its size. */
export function checkFilter(root: Space, given: Input, spaces: readonly Space[]): Input {
  const queue = [{ space: root, filter: given }];
  for (const [index, { space, filter: part }] of queue.entries()) {
    if (index > filterLimits.filters) break;
    const keys = filterKeysOf(space);
    const names = [...keys.map(({ name }) => name), ...formerNamesIn(space).keys()];
    assertKeys(part, names, `field of ${space.name}`);
    const filter = withPresentKeys(space, part, 'filter');
    for (const key of keys.filter(({ name }) => name in filter)) {
      const value = filter[key.name];
      if (value == null) throw missingValue(key.name);
      if (key.kind === 'field') checkConditions(value, key.field);
      else if (key.kind === 'id') checkConditions(value, idFieldOf(space));
      else if (key.kind === 'search') checkSearch(value, key.name);
      else {
        const inner = key.kind === 'relation' ? findSpace(key.space, spaces) : space;
        for (const each of partsOf(value, key)) queue.push({ space: inner, filter: each });
      }
    }
  }
  return given;
}

function partsOf(value: unknown, { kind, name }: FilterKey): readonly Input[] {
  const isList = kind === 'and' || kind === 'or';
  if (typeof value !== 'object' || value === null || Array.isArray(value) !== isList)
    throw new TypeError(`${name} must be ${isList ? 'a list of filters' : 'a filter'}`);
  // `checkFilter` refuses a part that is no object.
  return Array.isArray(value) ? value : [asObject(value)];
}

function checkSearch(text: unknown, name: string): void {
  if (typeof text !== 'string') throw new TypeError(`${name} must be a text`);
}

function checkConditions(conditions: unknown, field: SpaceField): void {
  assertKeys(conditions, namesOf(operatorsOf(field)), `operator of ${field.graphqlName}`);
  const [operator] = Object.entries(conditions).find(([, operand]) => operand == null) ?? [];
  if (operator !== undefined) throw missingValue(`${field.graphqlName}.${operator}`);
}

/** GraphQL ignores such a condition. Here it is often a mistake, after which a mutation would change all rows. */
const missingValue = (key: string): TypeError =>
  new TypeError(
    `The filter has no value for ${key}. Leave out an optional condition: { ...(value != null && { field: { eq: value } }) }. To find null, use isNull: true`,
  );
