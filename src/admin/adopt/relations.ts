/* Proposes `references`: from the foreign keys of Tarantool, and for other fields from their names. */
import type { ForeignKey, StoredSpace } from '../../select-only/catalog.js';
import { snakeCase } from '../../records/model/names.js';
import { singularOf } from '../../records/model/plurals.js';
import type { Value } from '../../tarantool/msgpack.js';
import { type FieldEntry, problemOf, type Proposal } from './proposal.js';

type Spaces = Pick<Proposal, 'spaces' | 'entries'>;

interface Relation {
  readonly target: string;
  /** What must change in the field before the declaration accepts it. */
  readonly problem: string | null;
}

const positionOf = ({ format }: StoredSpace, field: Value): number =>
  typeof field === 'string' ? format.findIndex(({ name }) => name === field) : Number(field);

/** Null unless the key refers to the whole primary key of a served space, and that is a single field. */
export function targetOf({ space, pairs }: ForeignKey, { spaces, entries }: Spaces): string | null {
  const target = spaces.find(({ id }) => id === space);
  if (target === undefined || entries.get(target.name)?.key.length !== 1) return null;
  const primary = target.indexes[0]?.parts[0]?.field;
  return pairs.every(([, field]) => positionOf(target, field) === primary) ? target.name : null;
}

/** The positions of the fields of a key in its own space. */
export const fieldsOf = (space: StoredSpace, { pairs }: ForeignKey): readonly number[] =>
  pairs.map(([own]) => positionOf(space, own));

export function proposeRelation(field: FieldEntry, owner: string, all: Spaces): Relation | null {
  const [space, entry] = [all.spaces.find(({ name }) => name === owner), all.entries.get(owner)];
  if (space === undefined || entry === undefined) return null;
  const relationTo = (target: string): Relation => {
    const fields = entry.fields.map((each) => (each === field ? { ...field, references: target } : each));
    const problem = problemOf([
      [target, all.entries.get(target) ?? {}],
      [owner, { ...entry, fields }],
    ]);
    return {
      target,
      problem:
        problem
          ?.replace(/^spaces.+?fields\[\d+\]\.?/, '')
          .replace(': ', ' ')
          .trim() ?? null,
    };
  };
  const keys = space.foreignKeys.filter((key) => fieldsOf(space, key).includes(entry.fields.indexOf(field)));
  const [declared] = keys.flatMap((key) => targetOf(key, all) ?? []);
  if (declared !== undefined) return relationTo(declared);
  // A key of this field alone says that it refers to something else.
  if (keys.some(({ pairs }) => pairs.length === 1)) return null;
  const guessed = [...all.entries.keys()]
    .filter((name) => name !== owner && `${singularOf(snakeCase(name))}_id` === snakeCase(field.name))
    .map(relationTo);
  return guessed.find(({ problem }) => problem === null) ?? null;
}
