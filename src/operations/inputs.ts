import { BadInputError } from '../errors.js';
import { fieldTypeOf } from '../records/field-types.js';
import { operatorsOf } from '../records/filter.js';
import type { Input } from '../records/inputs.js';
import { isAcceptedBy } from '../records/scalars.js';
import type { Space } from '../records/space.js';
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

export function checkFilter({ name, fields }: Space, filter: Input): Input {
  assertKeys(filter, namesOf(fields), `field of ${name}`);
  for (const field of fields.filter(({ graphqlName }) => graphqlName in filter)) {
    const conditions = filter[field.graphqlName];
    assertKeys(conditions, namesOf(operatorsOf(field)), `operator of ${field.graphqlName}`);
    if (Object.values(Object(conditions)).some((operand) => operand == null))
      throw new TypeError(`A condition on ${field.graphqlName} has no value`);
  }
  return filter;
}
