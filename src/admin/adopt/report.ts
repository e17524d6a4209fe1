import { formatAddress } from '../../base/address.js';
import { alignColumns } from '../../base/terminal.js';
import type { Findings } from './config-text.js';
import { type Proposal, type SpaceEntry, usableIndexesOf } from './proposal.js';
import { fieldsOf, targetOf } from './relations.js';
import { grantsForVshard } from './shards.js';
import { sampleSize, type SurveyedNode, type SurveyedSpace } from './survey.js';

/** The nodes, and each space with what works. */
export function renderReport(findings: Findings, spaces: readonly SurveyedSpace[]): string {
  const { user, replicaSets, bucketCount, entries, obstacles } = findings;
  const rows = spaces.flatMap((space) => {
    const entry = entries.get(space.name);
    if (entry === undefined) return [[space.name, 'not served', obstacles.get(space.name) ?? '']];
    const level = entry.read_only ? 'read only' : 'full';
    return [
      [space.name, level, summaryOf(space, entry)],
      ...[
        ...notesOn(space, entry),
        ...notesOnForeignKeys(space, findings),
        ...notesOnSharding(entry, findings),
      ].map((note) => ['', '', note]),
    ];
  });
  return [
    ...replicaSets.flatMap(({ name, nodes }) =>
      (bucketCount === null ? [] : [`${name}:`]).concat(renderNodes(nodes)),
    ),
    ...(bucketCount === null
      ? []
      : [
          `These storages have ${bucketCount} buckets. If your routers have a greater bucket_count, add the other storages.`,
        ]),
    '',
    ...alignColumns(rows),
    '',
    `Tarantool hides the spaces on which ${user} has no privilege. Nothing was changed.`,
  ]
    .map((line) => line.replace(/\p{C}/gu, '?'))
    .join('\n');
}

function renderNodes(nodes: readonly SurveyedNode[]): readonly string[] {
  const noMaster =
    'None of these nodes is writable: add the address of the master, or only reads with consistency REPLICA work.';
  return [
    ...alignColumns(
      nodes.map((node) => [
        node.name,
        formatAddress(node),
        `Tarantool ${node.version}`,
        node.isWritable ? 'writable' : 'read-only',
      ]),
    ),
    ...(nodes.some(({ isWritable }) => isWritable) ? [] : [noMaster]),
  ];
}

function summaryOf(space: SurveyedSpace, { key, fields }: SpaceEntry): string {
  const { length } = space.sample;
  const indexed = new Set(
    usableIndexesOf(space).flatMap(({ parts }) => parts.map(({ field }) => fields[field]?.name)),
  );
  const rows = `${length} ${length === 1 ? 'row' : 'rows'}${length >= sampleSize ? ' or more' : ''}`;
  return `${rows}; key ${key.join(':')}; filters on ${[...indexed].join(', ')}`;
}

const about = (named: readonly { name: string }[], note: string) =>
  named.length > 0 && `${named.map(({ name }) => name).join(', ')}: ${note}`;

function notesOn(space: SurveyedSpace, { fields, plural }: SpaceEntry): readonly string[] {
  const { format, indexes, engine, isReplicated } = space;
  const usable = usableIndexesOf(space);
  return [
    about(
      fields.filter(({ type }) => ['map', 'array', 'any', 'scalar'].includes(type)),
      'JSON',
    ),
    about(
      fields.filter(({ type }) => type === 'varbinary'),
      'Base64',
    ),
    about(fields.slice(format.length), 'no format, so names and types are guesses from indexes and rows'),
    about(
      format.filter(({ name }, at) => (fields[at]?.name ?? name) !== name),
      'renamed for GraphQL',
    ),
    about(
      format.filter(({ type }) => type === 'interval'),
      'intervals cannot be read',
    ),
    about(format.slice(fields.length), `omitted, after ${fields.length} fields`),
    about(
      indexes.filter((index) => !usable.includes(index)),
      'this kind of index is not used',
    ),
    plural !== undefined &&
      `its name is taken or invalid in GraphQL, so it is ${plural}: see singular and plural`,
    indexes[0]?.kind === 'hash' && 'hash index: lists are unsorted, and go forwards only',
    isReplicated && !space.isSync && 'asynchronous: a failover can lose acknowledged writes',
    !isReplicated && 'not replicated: another master has other rows, and there are no live changes',
    engine !== 'memtx' && `${engine}: no live changes`,
  ].filter((note) => note !== false);
}

const notesOnForeignKeys = (space: SurveyedSpace, proposal: Proposal): readonly string[] =>
  space.foreignKeys
    .filter((key) => targetOf(key, proposal) === null)
    .map((key) => fieldsOf(space, key).map((at) => proposal.entries.get(space.name)?.fields[at]?.name))
    .map(
      (names) =>
        `${names.join(':')}: its foreign key is no relation, which needs one field and the primary key of a served space`,
    );

function notesOnSharding(
  { key, sharding_key: shardingKey, unique = [], fields, read_only: isReadOnly }: SpaceEntry,
  { user, bucketCount }: Pick<Findings, 'user' | 'bucketCount'>,
): readonly string[] {
  if (isReadOnly)
    return [
      'has bucket_id: only the rows of this replica set are read, and writes would bypass vshard',
      `to serve all: ${grantsForVshard(user)}`,
    ];
  if (shardingKey === undefined)
    return bucketCount === null
      ? []
      : ['not sharded: only the rows of the replica set with bucket 1 are served'];
  const local = [key, ...fields.filter((field) => field.unique).map(({ name }) => [name]), ...unique]
    .filter((parts) => !shardingKey.every((name) => parts.includes(name)))
    .map((parts) => `${parts.join(':')}: unique only within a replica set`);
  return [`sharded by ${shardingKey.join(', ')}`, ...local];
}
