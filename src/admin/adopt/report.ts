/*
 * The report of the command `adopt`, which inspects a running Tarantool cluster. A `SurveyedSpace` is a space as
 * Tarantool stores it; its `SpaceEntry` is what `adopt` proposes for it in the gateway's config.yaml.
 */
import { formatAddress } from '../../base/address.js';
import { formatPlainQuantity } from '../../base/quantities.js';
import { alignColumns } from '../../base/terminal.js';
import { joinItemNames } from '../../config/instances.js';
import { adviseOnDeletionMarks } from '../../records/declaration/deletion-marks.js';
import type { AdoptionFindings } from './config-text.js';
import { type Proposal, type SpaceEntry, listUsableIndexes } from './proposal.js';
import { listForeignKeyPositions, findForeignKeyTarget } from './relations.js';
import { describeVshardGrants } from './shards.js';
import { sampleSize, type SurveyedNode, type SurveyedSpace } from './survey.js';

/** Names come from the cluster, and must not send control characters to the terminal. */
const unprintableCharacters = /\p{C}/gu;

/** Renders the nodes, and a table that says how well the gateway can serve each space. */
export function renderAdoptionReport(findings: AdoptionFindings, spaces: readonly SurveyedSpace[]): string {
  const spaceRows = spaces.flatMap((space) => buildSpaceRows(space, findings));
  const lines = [
    ...renderReplicaSets(findings),
    '',
    ...alignColumns(spaceRows),
    '',
    `Tarantool hides the spaces on which ${findings.user} has no privilege. Nothing was changed.`,
  ];
  return lines.map((line) => line.replace(unprintableCharacters, '?')).join('\n');
}

function renderReplicaSets({ replicaSets, bucketCount }: AdoptionFindings): readonly string[] {
  const isSharded = bucketCount !== null;
  if (!isSharded) return replicaSets.flatMap(({ nodes }) => renderNodes(nodes));
  return [
    ...replicaSets.flatMap(({ name, nodes }) => [`${name}:`, ...renderNodes(nodes)]),
    `These storages have ${bucketCount} buckets. If your routers have a greater bucket_count, add the other storages.`,
  ];
}

function renderNodes(nodes: readonly SurveyedNode[]): readonly string[] {
  const rows = nodes.map((node) => [
    node.name,
    formatAddress(node),
    `Tarantool ${node.version}`,
    node.isWritable ? 'writable' : 'read-only',
  ]);
  const lines = alignColumns(rows);
  if (nodes.some(({ isWritable }) => isWritable)) return lines;
  return [
    ...lines,
    'None of these nodes is writable: add the address of the master, or only reads with consistency REPLICA work.',
  ];
}

/** Returns the table rows of one space. The columns are its name, its level of support, and details. */
function buildSpaceRows(space: SurveyedSpace, findings: AdoptionFindings): string[][] {
  const entry = findings.entries.get(space.name);
  if (entry === undefined) {
    const obstacle = findings.obstacles.get(space.name) ?? '';
    return [[space.name, 'not served', obstacle]];
  }

  const support = entry.read_only ? 'read only' : 'full';
  const summaryRow = [space.name, support, summarizeSpace(space, entry)];
  const notes = [
    ...listFieldAndIndexNotes(space, entry),
    ...listSpaceNotes(space, entry),
    ...listDeletionMarkNotes(entry),
    ...listForeignKeyNotes(space, entry, findings),
    ...listShardingNotes(entry, findings),
  ];
  return [summaryRow, ...notes.map((note) => ['', '', note])];
}

function summarizeSpace(space: SurveyedSpace, { key, fields }: SpaceEntry): string {
  const rowCount = describeRowCount(space.tuples.length);
  const indexParts = listUsableIndexes(space).flatMap(({ parts }) => parts);
  const indexedNames = new Set(indexParts.map(({ field }) => fields[field]?.name));
  return `${rowCount}; key ${key.join(':')}; indexes on ${[...indexedNames].join(', ')}`;
}

function describeRowCount(sampledRows: number): string {
  if (sampledRows >= sampleSize) return `${sampledRows} rows or more`;
  return formatPlainQuantity(sampledRows, 'row');
}

const typesServedAsJson = ['map', 'array', 'any', 'scalar'];

/** Returns notes such as `tags, extra: JSON`. The stored `format` and the proposed `fields` match by position. */
function listFieldAndIndexNotes(space: SurveyedSpace, { fields }: SpaceEntry): readonly string[] {
  const { format, indexes } = space;
  const usableIndexes = listUsableIndexes(space);
  const servedFormat = format.slice(0, fields.length);
  const renamedFields = servedFormat.filter(({ name }, position) => fields[position]?.name !== name);

  const groups = [
    { items: fields.filter(({ type }) => typesServedAsJson.includes(type)), note: 'JSON' },
    { items: fields.filter(({ type }) => type === 'varbinary'), note: 'Base64' },
    {
      items: fields.slice(format.length),
      note: 'no format, so names and types are guesses from indexes and rows',
    },
    { items: renamedFields, note: 'renamed for GraphQL' },
    { items: format.filter(({ type }) => type === 'interval'), note: 'intervals cannot be read' },
    { items: format.slice(fields.length), note: `omitted, after ${fields.length} fields` },
    {
      items: indexes.filter((index) => !usableIndexes.includes(index)),
      note: 'this kind of index is not used',
    },
  ];
  return groups
    .filter(({ items }) => items.length > 0)
    .map(({ items, note }) => `${joinItemNames(items)}: ${note}`);
}

function listSpaceNotes(space: SurveyedSpace, { plural }: SpaceEntry): readonly string[] {
  const { engine, isReplicated, isSync } = space;
  const [primaryIndex] = space.indexes;

  const notes: string[] = [];
  if (plural !== undefined)
    notes.push(`its name is taken or invalid in GraphQL, so it is ${plural}: see singular and plural`);
  if (primaryIndex?.kind === 'hash') notes.push('hash index: lists are unsorted, and go forwards only');
  if (isReplicated && !isSync) notes.push('asynchronous: a failover can lose acknowledged writes');
  if (!isReplicated)
    notes.push('not replicated: another master has other rows, and there are no live changes');
  if (engine !== 'memtx') notes.push(`${engine}: no live changes`);
  return notes;
}

function listDeletionMarkNotes({ unique = [], fields }: SpaceEntry): readonly string[] {
  const keyFields = fields.map(({ name, type, is_nullable }) => ({
    name,
    type,
    isNullable: is_nullable === true,
  }));
  return unique.flatMap((names) => {
    const key = names.flatMap((name) => keyFields.filter((field) => field.name === name));
    return adviseOnDeletionMarks(key) ?? [];
  });
}

/** Returns a note for each foreign key that cannot become a relation in GraphQL. */
function listForeignKeyNotes(
  space: SurveyedSpace,
  { fields }: SpaceEntry,
  proposal: Proposal,
): readonly string[] {
  const unusableKeys = space.foreignKeys.filter((key) => findForeignKeyTarget(key, proposal) === null);
  return unusableKeys.map((key) => {
    const names = listForeignKeyPositions(space, key).map((position) => fields[position]?.name);
    return `${names.join(':')}: its foreign key cannot become a relation: it must be one field that refers to the primary key of a served space`;
  });
}

function listShardingNotes(entry: SpaceEntry, { user, bucketCount }: AdoptionFindings): readonly string[] {
  // An entry is read-only if its space looks sharded, but the user sees no buckets.
  if (entry.read_only) {
    return [
      'has bucket_id: only the rows of this replica set are read, and writes would bypass vshard',
      `to serve all: ${describeVshardGrants(user)}`,
    ];
  }

  const shardingKey = entry.sharding_key;
  if (shardingKey === undefined) {
    if (bucketCount === null) return [];
    return ['not sharded: only the rows of the replica set with bucket 1 are served'];
  }

  // Each shard checks uniqueness by itself. Two rows with the same key are sure to be on the same shard only if that key
  // includes the whole sharding key.
  const includesShardingKey = (key: readonly string[]) => shardingKey.every((name) => key.includes(name));
  const uniquenessNotes = listUniqueKeys(entry)
    .filter((key) => !includesShardingKey(key))
    .map((key) => `${key.join(':')}: unique only within a replica set`);
  return [`sharded by ${shardingKey.join(', ')}`, ...uniquenessNotes];
}

/** Returns the field names of the primary key and of each unique index. */
function listUniqueKeys(entry: SpaceEntry): readonly (readonly string[])[] {
  const singleFieldKeys = entry.fields.filter((field) => field.unique).map(({ name }) => [name]);
  const compositeKeys = entry.unique ?? [];
  return [entry.key, ...singleFieldKeys, ...compositeKeys];
}
