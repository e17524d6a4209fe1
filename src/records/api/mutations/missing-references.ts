import { BadInputError, maxInputErrors, type InputError } from '../../../base/errors.js';
import type { RecordContext } from '../../context.js';
import { findSpace, type SpaceField } from '../../model/space.js';
import { parseValue } from '../../model/values.js';
import type { GivenRow } from '../../query/children.js';
import { leaderMode } from '../../query/read-mode.js';
import { rowById } from '../../query/read.js';

/** The client has its error already, and should not wait long for more. */
const timeLimitMs = 500;

/**
 * No node gets a write with an invalid value, so none checks its references. Adds those of `rows` that lead nowhere to a
 * BadInputError. `all` has the rows of the whole write, which can add what they refer to. Never rejects.
 */
export async function withMissingReferences(
  thrown: unknown,
  { rows, all }: { readonly rows: readonly GivenRow[]; readonly all: readonly GivenRow[] },
  { store, spaces }: RecordContext,
): Promise<unknown> {
  if (!(thrown instanceof BadInputError)) return thrown;
  const source = store.withTimeLimit(timeLimitMs);
  const added = new Set(
    all.flatMap(({ kind, space }) => (kind === 'add' || kind === 'upsert' ? space.name : [])),
  );
  const check = async ({ input, path }: GivenRow, field: SpaceField): Promise<InputError[]> => {
    const [given, place] = [input[field.graphqlName], `${path}.${field.graphqlName}`];
    if (field.references === null || given == null || added.has(field.references)) return [];
    const target = findSpace(field.references, spaces);
    const row = await source.read(rowById(target, parseValue(given, field, place), leaderMode));
    return row === null ? [{ field: place, code: 'NOT_FOUND', reason: 'does not exist' }] : [];
  };
  const checks = rows.flatMap((row) =>
    row.space.fields.filter(({ references }) => references !== null).map((field) => check(row, field)),
  );
  const missing = (await Promise.allSettled(checks)).flatMap((each) =>
    each.status === 'fulfilled' ? each.value : [],
  );
  return new BadInputError(
    thrown.field,
    thrown.reason,
    [...thrown.errors, ...missing].slice(0, maxInputErrors),
  );
}
