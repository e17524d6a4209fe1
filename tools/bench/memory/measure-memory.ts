import { randomInt } from 'node:crypto';
import { alignColumns } from '../../../src/base/terminal.js';
import { GraphQLClient } from '../../testkit/graphql-client.js';
import { BenchCluster, type ClusterOptions } from '../harness/bench-cluster.js';
import { LoadError, startGateway } from '../harness/bench-targets.js';
import type { Output } from '../harness/compare.js';
import { employeeAt, employeeCount } from '../harness/dataset.js';
import { format } from '../harness/format-results.js';
import { readUsage } from '../harness/process-usage.js';
import { createSample, createTicket, memorySpaces } from './dataset.js';
import { readSpaceMemory, readUsedBytes, readValueBytes } from './node-memory.js';

interface Bench {
  readonly cluster: BenchCluster;
  readonly client: GraphQLClient;
  readonly signal: AbortSignal;
}

type Table = readonly (readonly string[])[];

const ticketCount = 100_000;
const sampleCount = 30_000;
/** An index grows in blocks of 16 KiB, so this many writes give its size to 4 bytes. */
const noteCount = 4_000;
const batchSize = 100;
const concurrentWrites = 4;
const changeLog = 'records.changes';
const storedResults = 'requests';

/** With these limits, the leader removes nothing during the measurement. */
const retention = { idempotency_ttl: 3_600, changes: { max_rows: 1_000_000, max_bytes: 2 ** 28 } };

/** Writes rows through a gateway, and reads their memory on the leader. Resolves to the figures of docs/sizing.md. */
export async function measureMemory(
  { tarantool, directory, releases }: ClusterOptions,
  { terminal, signal }: Output,
): Promise<string> {
  if (tarantool.version.startsWith('2.')) throw new LoadError('--memory needs Tarantool 3');
  const starting = BenchCluster.start(tarantool, directory, { ...retention, spaces: memorySpaces });
  const cluster = await terminal.showProgress('Starting three nodes', starting);
  releases.defer(() => cluster.stop());
  const gateway = await startGateway({ cluster, directory, releases });
  const bench = { cluster, client: new GraphQLClient(gateway.url), signal };
  const tables = [
    await terminal.showProgress('The example', measureExample(bench)),
    await terminal.showProgress('Values and indexes', measureSamples(bench)),
    await terminal.showProgress('Writes of small rows', measureWrites(bench, 100)),
    await terminal.showProgress('Writes of large rows', measureWrites(bench, 1_000)),
  ];
  return tables.flatMap((table) => ['', ...alignColumns(table)]).join('\n');
}

async function measureExample(bench: Bench): Promise<Table> {
  const { cluster } = bench;
  const [leaderPid = 0] = cluster.leaderPids;
  const readParts = async () => {
    const tickets = await readSpaceMemory(cluster, 'tickets');
    return new Map([
      ['values', tickets.valueBytes],
      ['rows', tickets.rowBytes],
      ['indexes', tickets.totalBytes - tickets.rowBytes],
      ['search', (await readSpaceMemory(cluster, 'records.words.tickets')).totalBytes],
      ...(await readCopies(cluster)),
      ['used of memtx.memory', await readUsedBytes(cluster)],
      ['process', (await readUsage(leaderPid)).residentBytes],
    ]);
  };
  const before = await readParts();
  const inputs = createBatches(ticketCount, createTicket).map((tickets) => ({ tickets }));
  await write(bench, { verb: 'add', noun: 'Tickets', inputs });

  const table = [[`${format(ticketCount)} tickets`, 'MB before', 'MB added']];
  for (const [name, bytes] of await readParts()) {
    const bytesBefore = before.get(name) ?? 0;
    table.push([name, formatMegabytes(bytesBefore), formatMegabytes(bytes - bytesBefore)]);
  }
  return table;
}

async function measureSamples(bench: Bench): Promise<Table> {
  const { cluster } = bench;
  const inputs = createBatches(sampleCount, createSample).map((samples) => ({ samples }));
  await write(bench, { verb: 'add', noun: 'Samples', inputs });
  const values = await readValueBytes(cluster, 'samples');
  const { rowBytes, valueBytes, indexes } = await readSpaceMemory(cluster, 'samples');
  const words = await readSpaceMemory(cluster, 'records.words.samples');
  return [
    [`${format(sampleCount)} samples`, 'bytes per row'],
    ...values.map(([name, bytes]) => [`value ${name}`, format(bytes)]),
    ['row without its values', format((rowBytes - valueBytes) / sampleCount)],
    ...indexes.map(([name, bytes]) => [`index ${name}`, format(bytes / sampleCount)]),
    ['search, for each word', format(words.totalBytes / words.rows)],
  ];
}

/** Adds, updates and removes notes whose text has this length. */
async function measureWrites(bench: Bench, length: number): Promise<Table> {
  const { cluster } = bench;
  const keys = Array.from({ length: noteCount }, (_, index) => ({ id: index + 1 }));
  const createNotes = (letter: string) => keys.map(({ id }) => ({ id, text: letter.repeat(length) }));
  const inputsByVerb = { add: createNotes('a'), update: createNotes('b'), remove: keys };

  const table = [[`text of ${format(length)} bytes`, 'values', 'row', 'change log', 'stored result']];
  for (const [verb, inputs] of Object.entries(inputsByVerb)) {
    const before = await readCopies(cluster);
    await write(bench, { verb, noun: 'Note', inputs });
    const after = await readCopies(cluster);
    const growth = Array.from(after, ([name, bytes]) => bytes - (before.get(name) ?? 0));
    const { valueBytes, rowBytes } = await readSpaceMemory(cluster, 'notes');
    table.push([verb, ...[valueBytes, rowBytes, ...growth].map((bytes) => format(bytes / noteCount))]);
  }
  return table;
}

/** Resolves to the bytes of the two spaces that keep copies of written rows. */
async function readCopies(cluster: BenchCluster): Promise<ReadonlyMap<string, number>> {
  return new Map([
    ['change log', (await readSpaceMemory(cluster, changeLog)).totalBytes],
    ['stored results', (await readSpaceMemory(cluster, storedResults)).totalBytes],
  ]);
}

/** Each row refers to a random employee. */
function createBatches(rowCount: number, createRow: (employeeId: number) => object): readonly object[][] {
  const createBatch = () =>
    Array.from({ length: batchSize }, () => createRow(employeeAt(randomInt(employeeCount)).id));
  return Array.from({ length: rowCount / batchSize }, createBatch);
}

/** Sends a mutation such as `addNote` once for each input. Rejects with LoadError if a mutation fails. */
async function write(
  { client, signal }: Bench,
  {
    verb,
    noun,
    inputs,
  }: { readonly verb: string; readonly noun: string; readonly inputs: readonly object[] },
): Promise<void> {
  const inputType = `${verb.charAt(0).toUpperCase()}${verb.slice(1)}${noun}Input`;
  const query = `mutation ($input: ${inputType}!) { ${verb}${noun}(input: $input) { __typename } }`;
  const remaining = inputs.values();
  const sendRemaining = async () => {
    for (const input of remaining) {
      signal.throwIfAborted();
      const result = await client.ask({ query, variables: { input } });
      if (result.kind !== 'data') throw new LoadError(`${verb}${noun} failed: ${JSON.stringify(result)}`);
    }
  };
  await Promise.all(Array.from({ length: concurrentWrites }, sendRemaining));
}

const formatMegabytes = (bytes: number): string => (bytes / 1e6).toFixed(1);
