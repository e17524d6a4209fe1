/*
 * Proposes a declaration for the spaces that the command `adopt` has found in a running cluster. Names are chosen by trial: each
 * candidate is given to the real parser of declarations. A `BucketPlacement` has the positions of the sharding key and of the bucket
 * number in a row; null means not sharded.
 */
import { bucketSpaceName, type BucketPlacement } from '../../select-only/buckets.js';
import type { StoredIndex } from '../../select-only/catalog.js';
import { findStoredPosition } from '../../select-only/field-positions.js';
import { isUnicodeCi } from '../../select-only/order.js';
import { findBucketFieldPosition } from '../../select-only/sharded-table.js';
import { formatGrantRead, describeHashProblem, findUnhashableField } from '../../select-only/table.js';
import { parseDeclaration } from '../../records/declaration/declaration.js';
import { bucketFieldName } from '../../records/declaration/declared-sharding.js';
import { snakeCase } from '../../records/model/names.js';
import { isTypeName } from '../../records/values/field-types.js';
import { inferPlacement } from './sharding-key.js';
import type { SurveyedSpace } from './survey.js';

/** An item of the `fields` of a space in config.yaml. */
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

type EntriesByName = ReadonlyMap<string, SpaceEntry>;

export interface Proposal {
  /** All spaces that were found. */
  readonly spaces: readonly SurveyedSpace[];
  /** The entries of the spaces that the gateway can serve. */
  readonly entries: EntriesByName;
  /** For the name of each space without an entry, why it cannot be served. */
  readonly obstacles: ReadonlyMap<string, string>;
}

/** The greatest number of fields that a declared space can have. */
const maxFields = 100;
const primaryIndexId = 0;

/** Returns the first problem that the parser finds in these entries; undefined if they are valid. */
export const findFirstEntryProblem = (
  entries: Iterable<readonly [name: string, entry: object]>,
): string | undefined => parseDeclaration(Object.fromEntries(entries)).problems[0];

/** Gives each space an entry or an obstacle. `bucketCount` is null in a cluster without sharding. */
export function proposeDeclaration(
  spaces: readonly SurveyedSpace[],
  { user, bucketCount }: { user: string; bucketCount: number | null },
): Proposal {
  const entries = new Map<string, SpaceEntry>();
  const obstacles = new Map<string, string>();
  for (const space of spaces) {
    const placementOrObstacle = findObstacle(space, user) ?? inferPlacement(space, bucketCount);
    if (typeof placementOrObstacle === 'string') {
      obstacles.set(space.name, placementOrObstacle);
      continue;
    }

    const draft = buildSpaceEntry(space, placementOrObstacle);
    const entryOrObstacle = resolveNameConflicts(space, draft, entries);
    if (typeof entryOrObstacle === 'string') obstacles.set(space.name, entryOrObstacle);
    else entries.set(space.name, entryOrObstacle);
  }
  return { spaces, entries, obstacles };
}

/** Returns why the space cannot be served; null if nothing prevents it. */
function findObstacle(space: SurveyedSpace, user: string): string | null {
  const { name, format, isReadable } = space;
  if (belongsToRecordsRole(space)) return 'it belongs to roles.records';
  if (name === bucketSpaceName || name.startsWith('_ddl_')) return 'it describes the sharding';

  const [primaryIndex] = space.indexes;
  if (primaryIndex === undefined) return 'it has no index';
  if (!isReadable) return `${user} cannot read it: ${formatGrantRead(user, name)}`;

  const unhashable = findUnhashableField(primaryIndex, format);
  if (unhashable !== undefined) return describeHashProblem(name, unhashable);
  if (primaryIndex.kind === 'other')
    return 'its primary index has a path, a descending part or a local collation';
  return null;
}

/** True for the internal spaces of our Lua role. */
function belongsToRecordsRole({ name, format }: SurveyedSpace): boolean {
  if (name.startsWith('records.')) return true;
  // The role keeps the results of writes in `requests`. Another application can use that name too, so two field names are checked.
  return name === 'requests' && format[1]?.name === 'fingerprint' && format[3]?.name === 'applied_at';
}

/** Joins the runs of letters and digits with underscores: `e-mail` becomes `e_mail`. */
const toIdentifier = (name: string): string => name.match(/[a-z\d]+/gi)?.join('_') ?? '';

/**
 * Returns the entry, with other GraphQL names if the name of the space is reserved (`query`), invalid (`chat-log`) or
 * taken (`user` beside `users`). Returns the problem as a string if other names do not make the entry valid.
 */
function resolveNameConflicts(
  space: SurveyedSpace,
  entry: SpaceEntry,
  otherEntries: EntriesByName,
): SpaceEntry | string {
  const findProblem = (candidate: SpaceEntry) =>
    findFirstEntryProblem([...otherEntries, [space.name, candidate]]);
  const copyWithNames = (stem: string) => ({ singular: `${stem}_row`, plural: `${stem}_rows`, ...entry });
  if (findProblem(entry) === undefined) return entry;

  const namedAfterSpace = copyWithNames(snakeCase(toIdentifier(space.name)));
  if (findProblem(namedAfterSpace) === undefined) return namedAfterSpace;

  const namedAfterId = copyWithNames(`space${space.id}`);
  const problem = findProblem(namedAfterId);
  if (problem === undefined) return namedAfterId;
  // The parser begins a problem with a path in config.yaml, but that file will have no entry for this space.
  return problem.replace(`spaces.${space.name}:`, 'its name');
}

function buildSpaceEntry(space: SurveyedSpace, placement: BucketPlacement | null): SpaceEntry {
  // The gateway finds the bucket number of a row by the declared name of its field.
  const fieldNames = chooseFieldNames(space).map((name, position) =>
    position === placement?.bucketField ? bucketFieldName : name,
  );
  const getFieldName = (position: number) => fieldNames[position] ?? '';
  const listPartNames = ({ parts }: StoredIndex) => parts.map(({ field }) => getFieldName(field));

  const [primaryIndex] = space.indexes;
  const compositeIndexes = listUsableIndexes(space).filter(
    ({ id, parts }) => id !== primaryIndexId && parts.length > 1,
  );
  const indexes = compositeIndexes.filter(({ isUnique }) => !isUnique).map(listPartNames);
  const unique = compositeIndexes.filter(({ isUnique }) => isUnique).map(listPartNames);
  // If the rows have bucket numbers, but no buckets were found, a write could reach the wrong replica set.
  const isReadOnly = placement === null && findBucketFieldPosition(space) !== null;

  // The keys are printed in this order, and keys with their default value are left out.
  return {
    existing: true,
    ...(!space.isSync && { is_sync: false }),
    ...(isReadOnly && { read_only: true }),
    key: primaryIndex === undefined ? [] : listPartNames(primaryIndex),
    ...(placement !== null && { sharding_key: placement.key.map(getFieldName) }),
    ...(indexes.length > 0 && { indexes }),
    ...(unique.length > 0 && { unique }),
    fields: fieldNames.map((name, position) => ({ name, ...inferFieldOptions(space, position, placement) })),
  };
}

/** Returns the indexes that the gateway can use: ordinary trees and hashes whose fields can all be declared. */
export const listUsableIndexes = ({ indexes }: SurveyedSpace): readonly StoredIndex[] =>
  indexes.filter(({ kind, parts }) => kind !== 'other' && parts.every(({ field }) => field < maxFields));

const listIndexParts = (space: SurveyedSpace) => listUsableIndexes(space).flatMap(({ parts }) => parts);

const listSingleFieldIndexes = (space: SurveyedSpace, position: number): readonly StoredIndex[] =>
  listUsableIndexes(space).filter(({ parts }) => parts.length === 1 && parts[0]?.field === position);

/** Returns a valid, unique name for each field. The last resort is its number, as in `field3`. */
function chooseFieldNames(space: SurveyedSpace): readonly string[] {
  const fieldCount = Math.min(countFields(space), maxFields);
  const names: string[] = [];
  for (let position = 0; position < fieldCount; position++) {
    const preferredName = toIdentifier(suggestFieldName(space, position));
    const candidates = [preferredName, `${preferredName}_value`];
    const validName = candidates
      .filter((candidate) => findStoredPosition(candidate, position, space.format) === position)
      .find((candidate) => areValidFieldNames([...names, candidate]));
    names.push(validName ?? `field${position + 1}`);
  }
  return names;
}

/** Indexes and rows can have more fields than the format of the space describes. */
function countFields(space: SurveyedSpace): number {
  const indexedLengths = listIndexParts(space).map(({ field }) => field + 1);
  const rowLengths = space.sampleTypes.map((row) => row.length);
  return Math.max(space.format.length, ...indexedLengths, ...rowLengths);
}

/** Takes the name from the format, else from an index on that field alone. Returns '' if there is neither. */
function suggestFieldName(space: SurveyedSpace, position: number): string {
  const formatField = space.format[position];
  if (formatField !== undefined) return formatField.name;

  const [index] = listSingleFieldIndexes(space, position);
  if (index === undefined) return '';
  return index.id === primaryIndexId ? 'id' : index.name;
}

/** True if the parser accepts a dummy space with these field names. */
function areValidFieldNames(names: readonly string[]): boolean {
  const fields = names.map((name) => ({ name, type: 'string' }));
  return findFirstEntryProblem([['rows', { existing: true, fields }]]) === undefined;
}

function inferFieldOptions(
  space: SurveyedSpace,
  position: number,
  placement: BucketPlacement | null,
): Omit<FieldEntry, 'name'> {
  // Both the format and the indexes constrain the type of a field, and whether it can be null.
  const formatField = space.format[position];
  const indexParts = listIndexParts(space).filter(({ field }) => field === position);
  const constraints = formatField === undefined ? indexParts : [formatField, ...indexParts];
  const type = findNarrowestType(constraints) ?? inferTypeFromSample(space, position);

  // A declaration allows no nullable field in a sharding key.
  const isInShardingKey = placement?.key.includes(position) === true;
  const isNullable = !isInShardingKey && constraints.every((constraint) => constraint.isNullable);

  // A declaration allows no `collation` on a field of the primary key.
  const isInPrimaryKey = space.indexes[0]?.parts.some(({ field }) => field === position) === true;
  const allIndexesIgnoreCase = indexParts.length > 0 && indexParts.every(isUnicodeCi);
  const isCollated = type === 'string' && !isInPrimaryKey && allIndexesIgnoreCase;

  const secondaryIndexes = listSingleFieldIndexes(space, position).filter(({ id }) => id !== primaryIndexId);
  const isUnique = secondaryIndexes.some((index) => index.isUnique);
  const hasOnlyNonUniqueIndexes = secondaryIndexes.length > 0 && !isUnique;

  return {
    type: isTypeName(type) ? type : 'any',
    ...(isNullable && { is_nullable: true }),
    ...(isCollated && { collation: 'unicode_ci' }),
    ...(isUnique && { unique: true }),
    ...(hasOnlyNonUniqueIndexes && { index: true }),
  };
}

/** The Tarantool types that include other types, the widest last. */
const wideTypes = ['integer', 'number', 'scalar', 'any'];

/** Returns the most specific of the types that the format and the indexes require; undefined if there are no constraints. */
function findNarrowestType(constraints: readonly { readonly type: string }[]): string | undefined {
  const types = constraints.map(({ type }) => type);
  // A type that is not wide has the index -1, so it comes first.
  const [narrowest] = types.toSorted((a, b) => wideTypes.indexOf(a) - wideTypes.indexOf(b));
  return narrowest;
}

/** Returns the type that the field has in all sampled rows where it is not null; `any` if there is no such type. */
function inferTypeFromSample({ sampleTypes }: SurveyedSpace, position: number): string {
  const types = new Set(sampleTypes.flatMap((row) => row[position] ?? []));
  // `number` includes `integer`.
  if (types.has('number')) types.delete('integer');
  if (types.size > 1) return 'any';

  const [onlyType] = types;
  return onlyType ?? 'any';
}
