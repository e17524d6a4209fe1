import { BadInputError } from '../errors.js';
import { fieldTypeOf } from '../records/field-types.js';
import { filterKeysOf, idFieldOf, type FilterKey } from '../records/filter-keys.js';
import { operatorsOf } from '../records/filter.js';
import type { Input } from '../records/inputs.js';
import { filterLimits } from '../records/parse-filter.js';
import { isAcceptedBy } from '../records/scalars.js';
import { findSpace, type Space, type SpaceField } from '../records/space.js';
import { toPlain } from './values.js';

/* GraphQL validates the inputs of clients, but not those of a function. An ignored typo in a filter would match every row. */

export function assertKeys(given: unknown, known: readonly string[], noun: string): void {
  if (typeof given !== 'object' || given === null)
    throw new TypeError(`Expected an object with any of ${known.join(', ')}`);
  const unknown = Object.keys(given).find((key) => !known.includes(key));
  if (unknown !== undefined) throw new TypeError(`${unknown} is no ${noun}: use ${known.join(', ')}`);
}

const namesOf = (all: readonly { readonly graphqlName: string }[]): string[] =>
  all.map(({ graphqlName }) => graphqlName);

export function checkRow({ name, names, fields }: Space, row: Input): Input {
  assertKeys(row, [...new Set(['id', ...namesOf(fields)])], `field of ${name}`);
  // Functions use the stored texts of an enum, not its names. They are checked with the limits.
  for (const field of fields.filter(({ values }) => values === null)) {
    const [value, { scalar }] = [row[field.graphqlName], fieldTypeOf(field)];
    if (value != null && !isAcceptedBy(scalar, toPlain(value)))
      throw new BadInputError(`${names.one}.${field.graphqlName}`, `must be of type ${scalar.name}`);
  }
  return row;
}

/** Stops where the parser will refuse the filter for its size. */
export function checkFilter(root: Space, given: Input, spaces: readonly Space[]): Input {
  const queue = [{ space: root, filter: given }];
  for (const [index, { space, filter }] of queue.entries()) {
    if (index > filterLimits.filters) break;
    const keys = filterKeysOf(space);
    assertKeys(
      filter,
      keys.map(({ name }) => name),
      `field of ${space.name}`,
    );
    for (const key of keys.filter(({ name }) => name in filter)) {
      const value = filter[key.name];
      if (key.kind === 'field') checkConditions(value, key.field);
      else if (key.kind === 'id') checkConditions(value, idFieldOf(space));
      else {
        const inner = key.kind === 'relation' ? findSpace(key.space, spaces) : space;
        for (const part of partsOf(value, key)) queue.push({ space: inner, filter: part });
      }
    }
  }
  return given;
}

function partsOf(value: unknown, { kind, name }: FilterKey): readonly Input[] {
  const isList = kind === 'and' || kind === 'or';
  if (typeof value !== 'object' || value === null || Array.isArray(value) !== isList)
    throw new TypeError(`${name} must be ${isList ? 'a list of filters' : 'a filter'}`);
  return [Object(value)].flat();
}

function checkConditions(conditions: unknown, field: SpaceField): void {
  assertKeys(conditions, namesOf(operatorsOf(field)), `operator of ${field.graphqlName}`);
  if (Object.values(Object(conditions)).some((operand) => operand == null))
    throw new TypeError(`A condition on ${field.graphqlName} has no value`);
}
