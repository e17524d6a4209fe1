import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { parse } from 'yaml';
import { evaluateInConsole } from '../../../src/local/node-console.js';
import { adopt, ask, run, withRelations } from '../../support/adopted.js';
import { RealTarantool } from '../../support/node/real-tarantool.js';
import { GatewayProcess } from '../../support/processes/gateway-process.js';

const folder = await mkdtemp(join(tmpdir(), 'shards-'));
const login = { user: 'reader', password: 'reader-secret' };
const environment = { CLUSTER_CONFIG: join(folder, 'config.yaml'), TARANTOOL_PASSWORD: login.password };
let nodes: RealTarantool[] = [];
let gateway: GatewayProcess;
let printed: { stdout: string; stderr: string };

/** A shard is named by its first bucket. */
const startShard = (first: number) =>
  RealTarantool.start(
    `loadfile('${import.meta.dirname}/shard.lua')(${first}) require('console').listen('${folder}/${first}')`,
  );
const onShard = async (first: number, line: string) => {
  const output = await evaluateInConsole(line, {
    path: `${folder}/${first}`,
    signal: AbortSignal.timeout(10_000),
  });
  expect(output).not.toContain('error');
  return parse(output.slice(output.indexOf('---')))?.[0];
};
const ports = () => nodes.map(({ port }) => port);

beforeAll(async () => {
  nodes = await Promise.all([16, 1].map(startShard));
  printed = await adopt(ports(), login);
  await writeFile(environment.CLUSTER_CONFIG, withRelations(printed.stdout));
  gateway = await GatewayProcess.start(environment.CLUSTER_CONFIG, environment);
});
afterAll(async () => {
  await Promise.all([gateway?.end('SIGKILL'), ...nodes.map((node) => node.stop())]);
  await rm(folder, { recursive: true });
});

test('adopt finds the sharding keys, and serves no space whose key is uncertain', () => {
  expect(printed.stdout).toContain('bucket_count: 30');
  expect(printed.stdout.match(/(?<=sharding_key: ).*/g)).toEqual([
    '[id]',
    '[user_id]',
    '[name, field3]',
    '[id]',
    '[title]',
  ]);
  expect(printed.stderr).toMatch(/^packs +not served .* another function/m);
  expect(printed.stderr).toMatch(/^tiles +not served .* another function/m);
  expect(printed.stderr).toMatch(/^twins +not served +several sharding keys/m);
  expect(printed.stderr).toMatch(/^drafts +not served .* too few rows/m);
});

test('adopt takes no index of texts for that of vshard', async () => {
  expect(printed.stderr).toMatch(/^blobs +full .*\n(.*\n)? +not sharded/m);
  expect(await ask(gateway, '{ blobs { totalCount } }')).toEqual({ data: { blobs: { totalCount: 0 } } });
});

test('adopt asks for a newer vshard while a storage has the schema of an older one', async () => {
  expect(printed.stderr).toContain('Upgrade to vshard 0.1.41');
  await onShard(16, "box.space._schema:replace({'vshard_version', 0, 1, 41, 0})");
  expect((await adopt(ports(), login)).stderr).not.toContain('Upgrade to vshard');
});

test('adopt refuses a part of the cluster, and shards whose buckets it cannot see', async () => {
  await Promise.all([
    expect(adopt(ports().slice(0, 1), login)).rejects.toThrow('no node has the buckets 1-15'),
    expect(adopt(ports().slice(1), login)).rejects.toThrow('more than these 15 buckets'),
    expect(adopt(ports(), { user: 'guest', password: '' })).rejects.toThrow('"read", "space", "_bucket"'),
  ]);
});

test('ids, relations and spaces that are not sharded are read from their shards', async () => {
  const query = `{
    bill(id: 7) { user { bills { totalCount nodes { id } } } }
    rate(id: "0.00001234") { __typename }
    regions { nodes { id } }
  }`;
  expect(await ask(gateway, query)).toEqual({
    data: {
      bill: { user: { bills: { totalCount: 3, nodes: [{ id: '7' }, { id: '27' }, { id: '47' }] } } },
      rate: { __typename: 'Rate' },
      regions: { nodes: [{ id: '1' }] },
    },
  });
});

test('pages are merged by the collation of their index', async () => {
  const { data } = await ask(gateway, '{ visits(orderBy: {field: NAME}) { nodes { id } } }');
  expect(data.visits.nodes).toEqual(Array.from({ length: 20 }, (_, at) => ({ id: String(20 - at) })));
});

test('each row is read once in every stage of a move', async () => {
  const [id, bucket] = String(
    await onShard(16, "table.concat(box.space.users.index.pk:min():totable(), ',')"),
  ).split(',');
  const rows = await onShard(16, `require('json').encode(box.space.users.index.bucket_id:select(${bucket}))`);
  const each = (action: string) =>
    `for _, row in ipairs(require('json').decode('${String(rows)}')) do box.space.users:${action} end`;
  const mark = (status: string) => `box.space._bucket:replace({${bucket}, '${status}'})`;
  const stages = [
    [mark('sending'), `${mark('receiving')} ${each('insert(row)')}`],
    [mark('sent'), mark('active')],
    [`${mark('garbage')} ${each('delete(row[1])')}`, mark('active')],
  ] as const;
  const users = { totalCount: 60, nodes: Array.from({ length: 60 }, (_, at) => ({ id: String(at + 1) })) };
  for (const [sender, receiver] of stages) {
    await onShard(16, sender);
    await onShard(1, receiver);
    const query = `{ user(id: ${id}) { id } users(first: 99) { totalCount nodes { id } } }`;
    expect(await ask(gateway, query)).toEqual({ data: { user: { id }, users } });
  }
});

test('a wrong or missing sharding key is a problem of the declaration', async () => {
  const path = join(folder, 'wrong.yaml');
  await writeFile(
    path,
    printed.stdout.replace('sharding_key: [id]', '').replace('sharding_key: [user_id]', 'sharding_key: [id]'),
  );
  const { output } = await run(['check'], { ...environment, CLUSTER_CONFIG: path });
  expect(output).toContain('spaces.users: is sharded, and needs a sharding_key');
  expect(output).toContain('spaces.bills: has rows whose bucket_id is not the strcrc32');
});
