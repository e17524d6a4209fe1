import { mkdir, readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { isDeepStrictEqual } from 'node:util';
import { expect, onTestFinished, test } from 'vitest';
import { waitFor } from '../../../../tools/testkit/wait-for.js';
import { kinds, type Keep, type Kind } from '../../../cluster/cases/kinds.js';
import type { Spaces } from '../../../cluster/cases/table.js';
import { startWithTokens } from '../../../support/callers.js';
import { needs } from '../../../support/needs.js';
import { seed } from '../../../support/setup/seed.js';
import { ShardedCluster } from '../../../support/sharded-cluster.js';
import { findTestTarantool } from '../../../support/tarantool.js';
import { columns, Random, spacesOf, type Column } from '../../reads/sales.js';
import { RequestGenerator } from '../../rules/generated-requests.js';
import * as worlds from '../../rules/worlds.js';
import { saleCount, SaleRequests, words } from './generated-sales.js';
import { LiveClient } from './live-client.js';

/*
 * After each random write, every open live query must arrive at the result of a fresh one. Nothing else is written meanwhile, so no
 * other refresh hides a missed change. WRITES sets their number.
 */

const writeCount = Number(process.env['WRITES'] ?? 14);
const isTarantool3 = (await findTestTarantool()).engine === 'tarantool3';
const directWrite = await readFile(join(import.meta.dirname, 'direct-write.lua'), 'utf8');

const keep: Keep = (running) => {
  onTestFinished(() => running.stop());
  return running;
};

const title: Column = {
  name: 'title',
  declared: { type: 'string' },
  draw: (random) => random.of(words),
  normal: String,
};

/** Few, so that writes and queries meet. Those of the indexes, and others by the seed. */
function drawColumns(random: Random): readonly Column[] {
  const others = columns.filter(({ name }) => isTarantool3 || name !== 'at');
  const names = ['tenant', 'status', 'quantity', 'city', 'shopId'];
  for (let at = 0; at < 5; at++) names.push(random.of(others).name);
  return [...columns.filter(({ name }) => names.includes(name)), title].map((column) =>
    'references' in column.declared ? column : { ...column, declared: { ...column.declared, index: true } },
  );
}

function drawSpaces(random: Random, used: readonly Column[]): Spaces {
  const { sales = { fields: [] }, ...shops } = spacesOf([], used);
  const ofWorld = worlds.randomOf(random.between(0, 1e9));
  const [visible, hidden] = [worlds.visibleRows(ofWorld, ofWorld), worlds.hiddenRows(ofWorld)];
  const withRows = (name: keyof worlds.Rows) => ({
    ...worlds.spaces[name],
    rows: [...visible[name], ...hidden[name]].map((row) => [...row]),
  });
  return {
    ...shops,
    sales: { ...sales, search: ['title'] },
    teams: withRows('teams'),
    members: withRows('members'),
    notes: { ...withRows('notes'), sharding_key: ['id'] },
  };
}

/** Tarantool 3 records the changes of an existing space only if it is synchronous. */
async function startRecorded(kind: Kind, spaces: Spaces) {
  const cluster = await kind.start(spaces, keep);
  for (const name of isTarantool3 && kind.traits.includes('existing') ? Object.keys(spaces) : [])
    await cluster.evaluate('a1', 'box.space[...]:alter({is_sync = true})', name);
  return cluster;
}

const waitUntilLive = (client: LiveClient, query: string) =>
  waitFor('the spaces are recorded', async () => {
    const { results, stop } = client.live(query);
    const { errors } = await waitFor('a result arrives', () => results[0]).finally(stop);
    if (errors) throw new Error(JSON.stringify(errors));
    return true;
  });

async function start(kind: Kind, spaces: Spaces) {
  const cluster = await startRecorded(kind, spaces);
  await mkdir(join(cluster.directory, 'operations'));
  await writeFile(join(cluster.directory, 'operations/own.js'), worlds.operations);
  const gateway = keep(
    await startWithTokens(cluster, { LOG_LEVEL: 'error', FEDERATION: 'on', MAX_COST: '1000000' }),
  );
  const ann = new LiveClient(await gateway.as({ sub: 'ann', tenant: 'acme' }), { patches: true });
  const admin = new LiveClient(await gateway.as({ sub: 'root' }, 'rows:all', 'sales:all'));
  return { cluster, ann, admin };
}

async function cursorsOf(client: LiveClient, args: string): Promise<readonly string[]> {
  const result = await client.ask(`{ sales(${args} first: 100) { edges { cursor } } }`);
  return JSON.stringify(result).match(/(?<="cursor":")[^"]+/g) ?? [];
}

interface Scenario {
  readonly queryCount: number;
  readonly writeCount: number;
  readonly drawClient: () => LiveClient;
  readonly drawQuery: (client: LiveClient) => Promise<string>;
  readonly write: () => Promise<unknown>;
  readonly moveBucket: (step: number) => Promise<void> | null;
}

/** With each write, a new query replaces the oldest. */
async function compare(scenario: Scenario): Promise<void> {
  const opened = [];
  for (let step = 0; step <= scenario.writeCount; step++) {
    while (opened.length < scenario.queryCount + step) {
      const client = scenario.drawClient();
      const query = await scenario.drawQuery(client);
      opened.push({ client, query, ...client.live(query) });
    }
    if (step > 0) await Promise.all([scenario.moveBucket(step), scenario.write()]);
    // One at a time: on a busy machine, the gateway refuses the reads of a caller whose own backlog would make them miss their deadline.
    for (const { client, query, results } of opened.slice(step)) {
      const [fresh, about] = [await client.ask(query), `SEED=${seed}, after ${step} writes: ${query}`];
      // A query with an error runs again after a time, without a change.
      expect(fresh.errors, about).toBeUndefined();
      // After a timeout, the assertion shows the difference.
      await waitFor(about, () => isDeepStrictEqual(results.at(-1), fresh)).catch(() => {});
      expect(results.at(-1), about).toEqual(fresh);
    }
    opened[step]?.stop();
  }
  for (const { stop } of opened) stop();
  const refreshes = opened.flatMap(({ results }) => results.slice(1));
  expect(refreshes.length, 'the writes have reached the results').toBeGreaterThan(0);
}

const isFollowed = ({ traits }: Kind) => !traits.includes('plain') && !traits.includes('vinyl');

for (const kind of kinds.filter(isFollowed)) {
  const options = kind.traits.includes('sharded') ? needs('Tarantool 3') : {};
  test(`${kind.name} spaces: live results equal fresh ones`, options, async () => {
    const random = new Random(seed + kinds.indexOf(kind));
    const used = drawColumns(random);
    const { cluster, ann, admin } = await start(kind, drawSpaces(random, used));
    const [ofSales, ofRules] = [new SaleRequests(random, used), new RequestGenerator(worlds.randomOf(seed))];
    await waitUntilLive(admin, '{ summary(id: 1) sale(id: 1) { shop { id } } team(id: 1) { id } }');
    for (let id = 1; id <= saleCount; id++)
      expect((await admin.ask(ofSales.upsert(id))).errors).toBeUndefined();

    function writeDirectly(space: string): Promise<unknown> {
      const draws = Array.from({ length: 4 }, () => random.between(0, 1e6));
      const node = ['sales', 'notes'].includes(space) ? random.of(cluster.names) : 'a1';
      return cluster.evaluate(node, directWrite, space, draws);
    }

    const moveBucket = (step: number) =>
      kind.traits.includes('sharded') && step % 15 === 5
        ? new ShardedCluster(cluster).moveBucket(random.between(2, 4), random.of(['shard-a', 'shard-b']))
        : null;
    const common = { drawClient: () => random.of([ann, admin]), moveBucket };
    await compare({
      ...common,
      queryCount: 50,
      writeCount,
      drawQuery: (client) => ofSales.query((args) => cursorsOf(client, args)),
      write: () =>
        random.next() < 0.25
          ? admin.ask(ofSales.mutation())
          : writeDirectly(random.next() < 0.1 ? 'shops' : 'sales'),
    });
    // These queries are large.
    await compare({
      ...common,
      queryCount: 12,
      writeCount: writeCount / 2,
      drawQuery: async () => ofRules.query([]),
      write: () =>
        random.next() < 0.25
          ? ann.ask(ofRules.mutation())
          : writeDirectly(random.of(['teams', 'members', 'notes'])),
    });
  });
}

test.for(kinds.filter((kind) => !isFollowed(kind)))('$name spaces are refused', async (kind) => {
  const fields = [{ name: 'id', type: 'unsigned' }];
  const cluster = await kind.start({ notes: { fields, sharding_key: ['id'], rows: [[1]] } }, keep);
  const client = new LiveClient(await keep(await startWithTokens(cluster)).as({ sub: 'ann' }));
  const query = '{ notes { totalCount } }';
  await waitFor('the space is served', async () => !(await client.ask(query)).errors);
  const { data, errors } = await client.ask(`query @live ${query}`);
  expect(data).toBeUndefined();
  expect(errors).toMatchObject([
    kind.traits.includes('plain')
      ? { extensions: { code: 'NOT_AVAILABLE' }, message: expect.stringContaining('do not record changes') }
      : { extensions: { code: 'CHANGES_NOT_RECORDED' }, message: expect.stringContaining('notes') },
  ]);
});

test('a page follows the collation of an existing index, which the declaration does not mention', async () => {
  const fields = [
    { name: 'id', type: 'unsigned' },
    { name: 'text', type: 'string', index: true },
  ];
  const [existing] = kinds.filter(({ name }) => name === 'existing');
  if (existing === undefined) throw new Error('There is no such kind');
  const rows = ['B', 'C', 'D'].map((text, at) => [at + 1, text]);
  const cluster = await startRecorded(existing, { notes: { fields, rows } });
  await cluster.evaluate(
    'a1',
    `box.space.notes.index.text:alter({parts = {{'text', collation = 'unicode_ci'}}})`,
  );
  const client = new LiveClient(await keep(await startWithTokens(cluster)).as({ sub: 'ann' }));
  const query = '{ notes(first: 1, orderBy: { field: TEXT }) { nodes { text } } }';
  await waitUntilLive(client, query);
  const { results } = client.live(query);
  await waitFor('the first result arrives', () => results[0]);
  await cluster.evaluate('a1', `box.space.notes:insert({4, 'a'})`);
  await waitFor('the second result arrives', () => results[1]);
  expect(results).toEqual(['B', 'a'].map((text) => ({ data: { notes: { nodes: [{ text }] } } })));
});
