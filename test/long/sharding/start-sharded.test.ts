import { readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { afterAll, afterEach, beforeAll, expect, test } from 'vitest';
import { findFreePorts } from '../../../tools/testkit/free-ports.js';
import { type Adjust, writePrivateConfig } from '../../../tools/testkit/private-config.js';
import { groupByShard, vshardEnvironment, withSharding } from '../../../tools/testkit/sharded-nodes.js';
import { waitFor } from '../../../tools/testkit/wait-for.js';
import { withSettings } from '../../support/cluster.js';
import { alsoOnTarantool2 } from '../../support/needs.js';
import { editConfig, optionalText, outputAfter, spacesPath } from '../../support/processes/edited-project.js';
import type { Launched } from '../../support/processes/launched.js';
import { Place } from '../../support/processes/place.js';
import { findTestTarantool } from '../../support/tarantool.js';

const tarantool = await findTestTarantool();
const fields = [
  { name: 'id', type: 'unsigned' },
  { name: 'title', type: 'string' },
];
/** One in each bucket. */
const ids = Array.from({ length: 30 }, (_, index) => index + 1);
const books = { sharding_key: ['id'], fields, rows: ids.map((id) => [id, 'Emma']) };
const shardsPath = ['groups', 'group001', 'replicasets'];
const patience = { timeoutMs: 90_000 };

let place: Place;
let launched: Launched;

const adjust: Adjust = (config) => {
  for (const step of [groupByShard, withSharding({ bucket_count: 30 }), withSettings({ spaces: { books } })])
    step(config);
};

beforeAll(async () => {
  place = await Place.create();
  const ports = new Map(place.ports.map((port, index) => [`a${index + 1}`, port]));
  await writePrivateConfig(place.configPath, { reader: null, addresses: { ports }, adjust });
});
afterEach(({ task }) => {
  if (task.result?.state === 'fail') process.stderr.write(launched.output);
});
afterAll(() => place.leave());

async function start(): Promise<void> {
  launched = place.start(vshardEnvironment(tarantool));
  await launched.waitForOutput(/Ctrl-C stops/, patience.timeoutMs);
}

async function addShard(letter: string): Promise<void> {
  const [port] = await findFreePorts(1);
  const instances = { [`${letter}1`]: { iproto: { listen: [{ uri: `127.0.0.1:${port}` }] } } };
  await editConfig(place, (config) => config.setIn([...shardsPath, `shard-${letter}`], { instances }));
}

async function waitForBuckets(...counts: readonly (number | null)[]): Promise<void> {
  const topologies = counts.map((active) => ({ buckets: active === null ? null : { active } }));
  await expect
    .poll(() => place.query('{ topologies { buckets { active } } }'), { timeout: patience.timeoutMs })
    .toEqual({ topologies });
}

const countBooks = async (): Promise<unknown> =>
  Object(await place.query('{ books { totalCount } }')).books.totalCount;
const statusOf = async (path: string) => (await fetch(place.url + path)).status;
const act = (path: string) =>
  fetch(`${place.url}/local/nodes/${path}`, { method: 'POST', headers: { 'x-local-control': '1' } });
const save = (change: Parameters<typeof editConfig>[1]) =>
  outputAfter(launched, () => editConfig(place, change));

test(
  'without Tarantool 3 and vshard, the start says what to install and writes no data',
  alsoOnTarantool2,
  async () => {
    const hideModules = `exec ${tarantool.path} -e "package.path = ''" "$@"`;
    launched = place.start({ TARANTOOL: await place.writeProgram('bare', hideModules) });
    expect(await launched.exit()).toBe(1);
    expect(launched.output).toContain(
      tarantool.engine === 'tarantool2'
        ? 'Sharding needs Tarantool 3'
        : `run "tt rocks install vshard" in ${place.directory}`,
    );
    expect(await place.snapshotsOf('a1')).toEqual([]);
  },
);

test('the data of one replica set is spread when the next start has sharding and a second one', async () => {
  const sharded = await readFile(place.configPath);
  await editConfig(place, (config) => config.deleteIn(['groups', 'group001', 'sharding']));
  await start();
  launched.signal('SIGINT');
  expect(await launched.exit()).toBe(0);
  await writeFile(place.configPath, sharded);
  await addShard('b');
  await start();
  expect(launched.output).toMatch(/shard-a +a1 [^]*shard-b +b1 +\S+ +leader/);
  await waitForBuckets(15, 15);
  expect(await countBooks()).toBe(30);
});

test('a saved field and a saved space reach all shards', async () => {
  const output = await save((config) => {
    config.addIn([...spacesPath, 'books', 'fields'], optionalText('genre'));
    config.setIn([...spacesPath, 'films'], { sharding_key: ['id'], fields });
  });
  expect(output).toMatch(/^Reloaded/);
  for (const id of ids)
    await place.query(`mutation { updateBook(input: { id: ${id}, genre: "novel" }) { bookmark } }`);
  expect(
    await place.query('{ books(filter: { genre: { eq: "novel" } }) { totalCount } films { totalCount } }'),
  ).toEqual({
    books: { totalCount: 30 },
    films: { totalCount: 0 },
  });
});

const nameField = (name: string, keys = {}) =>
  save((config) =>
    config.setIn([...spacesPath, 'books', 'fields', 3], { ...optionalText(name), index: true, ...keys }),
  );
const setNote = (id: number, note: string) =>
  place.query(`mutation { updateBook(input: { id: ${id}, note: ${note} }) { bookmark } }`);

test('a field keeps its values on all shards while it is not declared', async () => {
  expect(await nameField('note')).toMatch(/^Reloaded/);
  // In bucket 2, the first that moves, and in bucket 1, which stays.
  for (const id of [1, 30]) await setNote(id, '"signed"');
  expect(await nameField('remark')).toContain('remark is new, and could have the values of note');
  expect(await nameField('rank', { type: 'unsigned' })).toContain(
    'note is no longer declared, and keeps its values',
  );
  await nameField('note');
  expect(await place.query('{ books(filter: { note: { eq: "signed" } }) { totalCount } }')).toEqual({
    books: { totalCount: 2 },
  });
});

test('a save without the sharding key is refused before a node applies it', async () => {
  const path = [...spacesPath, 'books', 'sharding_key'];
  expect(await save((config) => config.deleteIn(path))).toMatch(
    /cannot be released.*spread over the shards/s,
  );
  expect(await save((config) => config.setIn(path, ['id']))).toMatch(/^Reloaded/);
});

test('a killed shard leaves the gateway accepting, and gets a save after its start', async () => {
  await act('b1/kill');
  await launched.waitForOutput(/shard-b: Lost leader b1/);
  expect([await statusOf('/readyz'), await statusOf('/readyz/accepting')]).toEqual([503, 200]);
  const refusal = await save((config) =>
    config.addIn([...spacesPath, 'films', 'fields'], optionalText('genre')),
  );
  expect(refusal).toContain('shard-b: There is no leader');
  await act('b1/start');
  await launched.waitForOutput(/shard-b: New leader b1[^]*Reloaded/);
  expect(await place.query('{ films { nodes { genre } } }')).toEqual({ films: { nodes: [] } });
});

test('a new shard holds up nothing before its start, and gets buckets after SIGUSR2', async () => {
  expect(await outputAfter(launched, () => addShard('c'))).toContain('kill -USR2');
  await waitForBuckets(15, 15, null);
  expect([await statusOf('/readyz'), await countBooks()]).toEqual([200, 30]);
  launched.signal('SIGUSR2');
  await waitForBuckets(10, 10, 10);
  expect(await countBooks()).toBe(30);
});

test('the log names the shards, and the buckets of one that is removed too early', async () => {
  const complete = await readFile(place.configPath);
  await editConfig(place, (config) => config.deleteIn([...shardsPath, 'shard-c']));
  const readLog = () => readFile(join(place.dataDir, 'gateway.log'), 'utf8');
  await waitFor('the removal is logged', async () =>
    (await readLog()).includes('shard-c. Its 10 buckets are unavailable'),
  );
  expect(await readLog()).toMatch(/"shard":"shard-b".*Lost leader b1/);
  await writeFile(place.configPath, complete);
  await waitForBuckets(10, 10, 10);
  expect(await countBooks()).toBe(30);
});
