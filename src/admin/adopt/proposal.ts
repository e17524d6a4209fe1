/* Derives a declaration from the spaces of a cluster. The parser of declarations decides what is valid. */
import { bucketSpace, type Placement } from '../../select-only/buckets.js';
import type { StoredIndex } from '../../select-only/catalog.js';
import { isUnicodeCi } from '../../select-only/order.js';
import { bucketFieldOf } from '../../select-only/sharded-table.js';
import { grantRead, hashProblem, unhashableIn } from '../../select-only/table.js';
import { parseDeclaration } from '../../records/declaration/declaration.js';
import { bucketFieldName } from '../../records/declaration/declared-sharding.js';
import { snakeCase } from '../../records/model/names.js';
import { isTypeName } from '../../records/values/field-types.js';
import { placementOf } from './sharding-key.js';
import type { SurveyedSpace } from './survey.js';

export interface FieldEntry {
  readonly name: string;
  readonly type: string;
  readonly is_nullable?: true;
  readonly collation?: 'unicode_ci';
  readonly index?: true;
  readonly unique?: true;
}

/** An entry of `spaces` in config.yaml. */
export interface SpaceEntry {
  readonly existing: true;
  readonly is_sync?: false;
  readonly read_only?: true;
  readonly singular?: string;
  readonly plural?: string;
  readonly key: readonly string[];
  readonly sharding_key?: readonly string[];
  readonly indexes?: readonly (readonly string[])[];
  readonly unique?: readonly (readonly string[])[];
  readonly fields: readonly FieldEntry[];
}

export type Entries = ReadonlyMap<string, SpaceEntry>;

export interface Proposal {
  readonly spaces: readonly SurveyedSpace[];
  readonly entries: Entries;
  /** Why each of the other spaces is not served. */
  readonly obstacles: ReadonlyMap<string, string>;
}

/** As in a declaration. */
const maxFields = 100;

export const problemOf = (spaces: Iterable<readonly [string, object]>): string | undefined =>
  parseDeclaration(Object.fromEntries(spaces)).problems[0];

export function propose(
  spaces: readonly SurveyedSpace[],
  { user, bucketCount }: { user: string; bucketCount: number | null },
): Proposal {
  const [entries, obstacles] = [new Map<string, SpaceEntry>(), new Map<string, string>()];
  for (const space of spaces) {
    const placement = obstacleOf(space, user) ?? placementOf(space, bucketCount);
    const result =
      typeof placement === 'string' ? placement : withFreeNames(space, entryOf(space, placement), entries);
    if (typeof result === 'string') obstacles.set(space.name, result);
    else entries.set(space.name, result);
  }
  return { spaces, entries, obstacles };
}

function obstacleOf(
  { name, format, isReadable, indexes: [primary] }: SurveyedSpace,
  user: string,
): string | null {
  const hasOutcomes = format[1]?.name === 'fingerprint' && format[3]?.name === 'applied_at';
  if (name.startsWith('records.') || (name === 'requests' && hasOutcomes))
    return 'it belongs to roles.records';
  if (name === bucketSpace || name.startsWith('_ddl_')) return 'it describes the sharding';
  if (primary === undefined) return 'it has no index';
  if (!isReadable) return `${user} cannot read it: ${grantRead(user, name)}`;
  const unhashable = unhashableIn(primary, format);
  if (unhashable !== undefined) return hashProblem(name, unhashable);
  return primary.kind === 'other'
    ? 'its primary index has a path, a descending part or a local collation'
    : null;
}

/** `e-mail` -> `e_mail` */
const wordsOf = (name: string): string => name.match(/[a-z\d]+/gi)?.join('_') ?? '';

/** Renames the types of a space like `query`, `chat-log`, or `user` beside `users`. Returns the problem if that does not help. */
function withFreeNames(space: SurveyedSpace, entry: SpaceEntry, others: Entries): SpaceEntry | string {
  const words = snakeCase(wordsOf(space.name));
  const problemWith = (each: SpaceEntry) => problemOf([...others, [space.name, each]]);
  const named = (stem: string) => ({ singular: `${stem}_row`, plural: `${stem}_rows`, ...entry });
  const numbered = named(`space${space.id}`);
  return (
    [entry, named(words)].find((each) => problemWith(each) === undefined) ??
    problemWith(numbered)?.replace(`spaces.${space.name}:`, 'its name') ??
    numbered
  );
}

function entryOf(space: SurveyedSpace, placement: Placement | null): SpaceEntry {
  const names = fieldNamesOf(space).map((name, at) =>
    at === placement?.bucketField ? bucketFieldName : name,
  );
  const namesOf = ({ parts }: StoredIndex) => parts.map(({ field }) => names[field] ?? '');
  const composite = usableIndexesOf(space).filter(({ id, parts }) => id > 0 && parts.length > 1);
  const indexes = composite.filter(({ isUnique }) => !isUnique).map(namesOf);
  const unique = composite.filter(({ isUnique }) => isUnique).map(namesOf);
  return {
    existing: true,
    ...(!space.isSync && { is_sync: false }),
    // Without the buckets, a write could reach the wrong replica set.
    ...(placement === null && bucketFieldOf(space) !== null && { read_only: true }),
    key: space.indexes.slice(0, 1).flatMap(namesOf),
    ...(placement && { sharding_key: placement.key.map((position) => names[position] ?? '') }),
    ...(indexes.length > 0 && { indexes }),
    ...(unique.length > 0 && { unique }),
    fields: names.map((name, position) => ({ name, ...fieldOf(space, position, placement) })),
  };
}

export const usableIndexesOf = ({ indexes }: SurveyedSpace): readonly StoredIndex[] =>
  indexes.filter(({ kind, parts }) => kind !== 'other' && parts.every(({ field }) => field < maxFields));

const ownIndexesOf = (space: SurveyedSpace, position: number): readonly StoredIndex[] =>
  usableIndexesOf(space).filter(({ parts }) => parts.length === 1 && parts[0]?.field === position);

/** From the format, else from an index, else from the position. */
function fieldNamesOf(space: SurveyedSpace): readonly string[] {
  const { format, sample } = space;
  const indexed = usableIndexesOf(space).flatMap(({ parts }) => parts.map(({ field }) => field + 1));
  const count = Math.max(format.length, ...indexed, ...sample.map(({ length }) => length));
  const names: string[] = [];
  const isFree = (last: string): boolean => {
    const fields = [...names, last].map((name) => ({ name, type: 'string' }));
    return problemOf([['rows', { existing: true, fields }]]) === undefined;
  };
  for (let position = 0; position < Math.min(count, maxFields); position++) {
    const [index] = ownIndexesOf(space, position);
    const given = format[position]?.name ?? (index?.id === 0 ? 'id' : index?.name) ?? '';
    const cleaned = wordsOf(given);
    names.push([cleaned, `${cleaned}_value`].find(isFree) ?? `field${position + 1}`);
  }
  return names;
}

/** Types that include others, the widest last. A field has the narrowest type that its format and its indexes name. */
const wideTypes = ['integer', 'number', 'scalar', 'any'];

function fieldOf(
  space: SurveyedSpace,
  position: number,
  placement: Placement | null,
): Omit<FieldEntry, 'name'> {
  const parts = usableIndexesOf(space).flatMap((index) =>
    index.parts.filter(({ field }) => field === position),
  );
  const rules = [...space.format.slice(position, position + 1), ...parts];
  const [type = sampledType(space, position)] = rules
    .map((rule) => rule.type)
    .toSorted((a, b) => wideTypes.indexOf(a) - wideTypes.indexOf(b));
  const own = ownIndexesOf(space, position).filter(({ id }) => id > 0);
  const isKey = space.indexes[0]?.parts.some(({ field }) => field === position) === true;
  const isCollated = type === 'string' && !isKey && parts.length > 0 && parts.every(isUnicodeCi);
  return {
    type: isTypeName(type) ? type : 'any',
    ...(rules.every(({ isNullable }) => isNullable) &&
      !placement?.key.includes(position) && { is_nullable: true }),
    ...(isCollated && { collation: 'unicode_ci' }),
    ...(own.some(({ isUnique }) => isUnique) ? { unique: true } : own.length > 0 && { index: true }),
  };
}

function sampledType({ sample }: SurveyedSpace, position: number): string {
  const types = new Set(sample.flatMap((row) => row[position] ?? []));
  if (types.has('number')) types.delete('integer');
  const [only = 'any'] = types.size === 1 ? types : [];
  return only;
}
