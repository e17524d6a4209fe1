import { BadInputError, parseBoth, parseEach, requiredInput } from '../../base/errors.js';
import { changeableFieldsOf, hasDefault, uniqueKeysOf, type Fields, type Space } from '../model/space.js';
import type { Input } from './inputs.js';
import type { Step } from './write.js';

/** The keys by which an upsert can find its row, the primary one first. Any other must lead to the shard of the row. */
export function upsertKeysOf(space: Space): readonly Fields[] {
  const isOther = (fields: Fields) =>
    fields !== space.key &&
    (fields.length > 1 || space.key.length > 1 || !fields[0].isKey) &&
    (space.shardingKey ?? []).every((field) => fields.includes(field));
  return [space.key, ...uniqueKeysOf(space).filter(isOther)];
}

/** Makes upserts of new rows. A stored row gets the other values that its input has. @throws BadInputError */
export function parseUpserts(
  by: Fields,
  given: readonly { readonly space: Space; readonly input: Input; readonly path: string }[],
  parseRows: () => readonly Step<'add'>[],
): readonly Step<'upsert'>[] {
  const [rows] = parseBoth(parseRows, () =>
    parseEach(given, ({ input, path }) => requireKey(by, input, path)),
  );
  return rows.map(({ space, path, values }, at) => {
    const changes = changeableFieldsOf(space).flatMap((field) => {
      const value = values[field.index] ?? null;
      const isGiven = value !== null || (field.isNullable && given[at]?.input[field.graphqlName] === null);
      return isGiven && !by.includes(field) ? [[field.name, value] as const] : [];
    });
    return { kind: 'upsert', space, path, by, values, changes: Object.fromEntries(changes) };
  });
}

function requireKey(by: Fields, input: Input, path: string): void {
  parseEach(by, (field) => {
    if (input[field.graphqlName] != null || field.preset !== null || hasDefault(field)) return;
    const place = `${path}.${field.graphqlName}`;
    throw new BadInputError(place, 'is required to find the row: give it, or choose another key with by', [
      requiredInput(place),
    ]);
  });
}
