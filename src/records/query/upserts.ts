import { BadInputError, parseBoth, parseEach, createRequiredInputError } from '../../base/errors.js';
import { getConstantDefault } from '../model/initial-values.js';
import {
  listChangeableFields,
  hasDefault,
  listSpaceUniqueKeys,
  type NonEmptyFields,
  type Space,
} from '../model/space.js';
import type { Input } from './inputs.js';
import type { FieldValues, WriteStep } from './write.js';

/* An upsert looks for a row by a unique key, called `by`. It updates that row if it exists, and adds a row otherwise. */

/** Returns the unique keys by which an upsert can find its row, the primary key first. */
export function listUpsertKeys(space: Space): readonly NonEmptyFields[] {
  // A secondary key is usable only if it contains the sharding key, which tells on which shard to look for the row.
  const secondaryKeys = listSpaceUniqueKeys(space).filter(
    (key) => !isPrimaryKey(key, space) && includesShardingKey(key, space),
  );
  return [space.key, ...secondaryKeys];
}

function isPrimaryKey(key: NonEmptyFields, space: Space): boolean {
  // `listSpaceUniqueKeys` returns a composite primary key as the same array, but a single field in a new array.
  if (space.key.length > 1) return key === space.key;
  return key.length === 1 && key[0].isKey;
}

const includesShardingKey = (key: NonEmptyFields, { shardingKey }: Space): boolean =>
  shardingKey === null || shardingKey.every((field) => key.includes(field));

/**
 * Parses the given inputs into upserts. `parseRows` must parse the same inputs as new rows, in the same order.
 * @throws BadInputError with the errors of all inputs
 */
export function parseUpserts(
  by: NonEmptyFields,
  given: readonly { readonly space: Space; readonly input: Input; readonly path: string }[],
  parseRows: () => readonly WriteStep<'add'>[],
): readonly WriteStep<'upsert'>[] {
  const requireKeys = () => parseEach(given, ({ input, path }) => requireKey(by, input, path));
  const [rows] = parseBoth(parseRows, requireKeys);

  return rows.map((row, index) => {
    const changes = collectChanges(row, given[index]?.input, by);
    return { ...row, kind: 'upsert', by, changes };
  });
}

/** Returns the values to set if the row exists: the changeable fields that the input gives, except for the key `by`. */
function collectChanges(row: WriteStep<'add'>, input: Input | undefined, by: NonEmptyFields): FieldValues {
  const givenValues = row.given ?? row.values;
  const changedFields = listChangeableFields(row.space).filter((field) => {
    if (by.includes(field)) return false;
    // An omitted field is null in `givenValues` too, so only the input shows an explicit null.
    const isSetToNull = field.isNullable && input?.[field.graphqlName] === null;
    return isSetToNull || givenValues[field.index] != null;
  });
  return Object.fromEntries(changedFields.map(({ name, index }) => [name, row.values[index] ?? null]));
}

/** Throws unless each field of the key gets a value: from the input, from the caller's token (`preset`), or by default. */
function requireKey(by: NonEmptyFields, input: Input, path: string): void {
  parseEach(by, (field) => {
    if (input[field.graphqlName] != null || field.preset !== null || hasDefault(field)) return;
    if (input[field.graphqlName] === undefined && getConstantDefault(field) !== null) return;
    const fieldPath = `${path}.${field.graphqlName}`;
    throw new BadInputError(
      fieldPath,
      'is required to find the row: give it, or choose another key with by',
      [createRequiredInputError(fieldPath)],
    );
  });
}
