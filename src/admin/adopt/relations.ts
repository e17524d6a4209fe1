/*
 * Proposes relations for the config.yaml that the command `adopt` prints: a field with `references: users` holds the
 * primary key of a row in `users`. They come from the foreign keys of Tarantool, or from names such as `user_id`.
 */
import type { ForeignKey, StoredSpace } from '../../select-only/catalog.js';
import { snakeCase } from '../../records/model/names.js';
import { singularize } from '../../records/model/plurals.js';
import type { MsgpackValue } from '../../tarantool/msgpack.js';
import { type FieldEntry, findFirstEntryProblem, type Proposal } from './proposal.js';

/** All spaces that were found, and the config.yaml entries of the spaces that the gateway can serve. */
type ProposedSpaces = Pick<Proposal, 'spaces' | 'entries'>;

interface ProposedRelation {
  /** The name of the referenced space. */
  readonly target: string;
  /** What must change in the field before the relation is valid; null if it is valid already. */
  readonly problem: string | null;
}

/** Returns the position of a field, which a foreign key gives either by name or by position. */
const resolveFieldPosition = ({ format }: StoredSpace, field: MsgpackValue): number =>
  typeof field === 'string' ? format.findIndex(({ name }) => name === field) : Number(field);

/**
 * Returns the name of the space that a foreign key refers to. Returns null if the key cannot become a relation, which
 * must refer to the single-field primary key of a served space.
 */
export function findForeignKeyTarget(
  foreignKey: ForeignKey,
  { spaces, entries }: ProposedSpaces,
): string | null {
  const target = spaces.find(({ id }) => id === foreignKey.space);
  if (target === undefined) return null;
  const targetEntry = entries.get(target.name);
  if (targetEntry?.key.length !== 1) return null;

  const primaryKeyPosition = target.indexes[0]?.parts[0]?.field;
  const refersToPrimaryKey = foreignKey.pairs.every(
    ([_localField, targetField]) => resolveFieldPosition(target, targetField) === primaryKeyPosition,
  );
  return refersToPrimaryKey ? target.name : null;
}

/** Returns the positions of the referring fields in the space that has the foreign key. */
export const listForeignKeyPositions = (space: StoredSpace, { pairs }: ForeignKey): readonly number[] =>
  pairs.map(([localField]) => resolveFieldPosition(space, localField));

/** Returns the relation that a field of the named space probably has; null if nothing suggests a relation. */
export function proposeRelation(
  field: FieldEntry,
  spaceName: string,
  proposal: ProposedSpaces,
): ProposedRelation | null {
  const space = proposal.spaces.find(({ name }) => name === spaceName);
  const entry = proposal.entries.get(spaceName);
  if (space === undefined || entry === undefined) return null;

  /** Validates a copy of the entry in which the field references the target. */
  const tryRelation = (target: string): ProposedRelation => {
    const fields = entry.fields.map((other) => (other === field ? { ...field, references: target } : other));
    const problem = findFirstEntryProblem([
      [target, proposal.entries.get(target) ?? {}],
      [spaceName, { ...entry, fields }],
    ]);
    return { target, problem: problem === undefined ? null : removeFieldPath(problem) };
  };

  const position = entry.fields.indexOf(field);
  const foreignKeys = space.foreignKeys.filter((key) =>
    listForeignKeyPositions(space, key).includes(position),
  );
  const [foreignKeyTarget] = foreignKeys.flatMap((key) => findForeignKeyTarget(key, proposal) ?? []);
  if (foreignKeyTarget !== undefined) return tryRelation(foreignKeyTarget);

  // A foreign key on this field alone says what it refers to, so a guess from its name would be wrong.
  if (foreignKeys.some(({ pairs }) => pairs.length === 1)) return null;

  const otherSpaceNames = [...proposal.entries.keys()].filter((name) => name !== spaceName);
  const guesses = otherSpaceNames.filter((name) => isNamedAfterSpace(field, name)).map(tryRelation);
  return guesses.find(({ problem }) => problem === null) ?? null;
}

/** True for the field `user_id` or `userId` and the space `users`. */
function isNamedAfterSpace(field: FieldEntry, spaceName: string): boolean {
  const singular = singularize(snakeCase(spaceName));
  return snakeCase(field.name) === `${singular}_id`;
}

/** Turns `spaces.orders.fields[2].type: must be …` into `type must be …`. */
function removeFieldPath(problem: string): string {
  const withoutPath = problem.replace(/^spaces.+?fields\[\d+\]\.?/, '');
  return withoutPath.replace(': ', ' ').trim();
}
