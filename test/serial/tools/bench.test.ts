import { readdir } from 'node:fs/promises';
import { expect, test, type TestContext, vi } from 'vitest';
import { isTarantoolAtLeast, needs } from '../../support/needs.js';
import { Place } from '../../support/processes/place.js';

async function createPlace({ onTestFinished }: TestContext): Promise<Place> {
  const place = await Place.create();
  onTestFinished(() => place.leave());
  return place;
}

// The nodes of most benchmarks tolerate a busy machine, and their starts mostly wait.
vi.setConfig({ maxConcurrency: 2 });

test.concurrent(
  'npm run bench gets correct responses from every server under every workload',
  async (context) => {
    const place = await createPlace(context);
    const run = place.runTool('bench', ['--quick', '--rounds', '1', '--seconds', '0.05']);
    expect(await run.exit(), run.output).toBe(0);
    expect(run.output).toMatch(
      /Requests have the headers of Apollo Client 4, urql 6, graphql-request 7, fetch/,
    );
    const tables = run.output.split('\n\n').filter((block) => block.includes('requests/s'));
    const names = tables.map((table) =>
      table
        .trim()
        .split('\n')
        .map((line) => line.split(/ {2,}/)[0]),
    );
    const targets = ['mercurius+jit', 'this gateway', 'this gateway, direct', 'Apollo Server'];
    const workloads = [
      'point read',
      'list of 20',
      'list of 200',
      'different lists',
      '100 aliases',
      'mutation',
      '90 % reads',
    ];
    expect(names).toEqual(workloads.map((workload) => [workload, ...targets]));
    expect(run.output).toMatch(/: point read \d+\.\d\d, .*\. [\d,]+ responses, all correct\n$/);
    expect((await readdir(place.directory)).filter((name) => name.startsWith('bench-'))).toEqual([]);
  },
);

test.concurrent(
  'npm run bench -- --changes reports the cost for writes, the latency and the fan-out',
  async (context) => {
    const place = await createPlace(context);
    const run = place.runTool('bench', [
      '--changes',
      '--quick',
      '--subscribers',
      '20',
      '--rounds',
      '1',
      '--seconds',
      '0.05',
    ]);
    expect(await run.exit(), run.output).toBe(0);
    for (const variant of ['changes: false', 'full log', 'full log, 1 subscriber', 'full log, fsync'])
      expect(run.output).toMatch(
        new RegExp(String.raw`^${variant} +[\d,]+ +[\d.]+ \(.+\) +[\d,]+ +[\d,]+$`, 'm'),
      );
    expect(run.output).toMatch(/50 changes: p50 [\d.]+ ms, p99 [\d.]+ ms/);
    expect(run.output).toMatch(/^1 +\d+ ms .+ [\d.]+\n20 +\d+ ms .+ [\d.]+$/m);
  },
);

test.concurrent('npm run bench -- --filters gets rows with and without indexes', async (context) => {
  const place = await createPlace(context);
  const run = place.runTool('bench', ['--filters', '--rounds', '1']);
  expect(await run.exit(), run.output).toBe(0);
  for (const name of ['search in two fields, 10 rows', 'thenBy, 100,000 rows'])
    expect(run.output).toMatch(new RegExp(String.raw`^${name}( +[\d.]+ ms){4}$`, 'm'));
});

test.concurrent('npm run bench -- --shards reports the CPU time of each leader', async (context) => {
  const place = await createPlace(context);
  const run = place.runTool('bench', ['--shards', '--quick', '--rounds', '1', '--seconds', '0.05']);
  expect(await run.exit(), run.output).toBe(0);
  expect(run.output.match(/^two shards .+ [\d,]+ \+ [\d,]+ +[\d,]+$/gm)).toHaveLength(3);
});

test.concurrent(
  'npm run bench -- --writes reports each kind of write on many rows, and the updates on one',
  async (context) => {
    const place = await createPlace(context);
    const run = place.runTool('bench', ['--writes', '--quick', '--rounds', '1', '--seconds', '0.05']);
    expect(await run.exit(), run.output).toBe(0);
    expect(run.output.match(/ [\d,]+ +[\d.]+ \(.+\) +[\d,]+ +[\d,]+ +[\d.]+$/gm)).toHaveLength(26);
    expect(run.output).toMatch(/^one row[^]+^readAndWriteSerializable .+ (?!0\.000)[\d.]+$/m);
    // Tarantool 2.6 does not count Lua garbage, which is the last column.
    const costLine = isTarantoolAtLeast('3.0.0')
      ? /^(plain|under rules) .+ 3\.\d +[\d.]+$/gm
      : /^(plain|under rules) +[\d,]+ +3\.\d *$/gm;
    expect(run.output.match(costLine)).toHaveLength(2);
  },
);

test.concurrent(
  'npm run bench -- --archive reports the cost for writes, the lag and a restore',
  needs('Tarantool 3'),
  async (context) => {
    const place = await createPlace(context);
    const run = place.runTool('bench', ['--archive', '--rounds', '1', '--seconds', '0.05', '--rows', '1500']);
    expect(await run.exit(), run.output).toBe(0);
    expect(run.output.match(/^(no|with) archive +[\d,]+ +[\d.]+ \(.+\) +[\d,]+ +[\d,]+$/gm)).toHaveLength(2);
    expect(run.output).toMatch(/ writes: median \d+ ms, maximum \d+ ms$/m);
    expect(run.output).toMatch(/^Restore of one node with 1,500 rows and 1,500 changes: [\d.]+ s$/m);
    expect((await readdir(place.directory)).filter((name) => name.startsWith('bench-'))).toEqual([]);
  },
);

test.concurrent('npm run bench -- --archive refuses Tarantool 2.6', needs('Tarantool 2'), async (context) => {
  const place = await createPlace(context);
  const run = place.runTool('bench', ['--archive']);
  expect(await run.exit(), run.output).toBe(1);
  expect(run.output).toContain('--archive needs Tarantool 3');
});

test.concurrent(
  'npm run bench -- --tasks reports the delay and the rate of tasks, also beside waiting ones',
  async (context) => {
    const place = await createPlace(context);
    const run = place.runTool('bench', ['--tasks', '--rounds', '1', '--seconds', '0.05', '--rows', '100']);
    expect(await run.exit(), run.output).toBe(0);
    expect(run.output).toMatch(/^100 +[\d.]+ +[\d.]+ +[\d,]+ +[\d,]+ +[\d.]+ \(/m);
  },
);

test('npm run bench -- --chat reports each scenario, and finds the results of the model', async (context) => {
  const place = await createPlace(context);
  const sizes = '--users 10 --messages 300 --sends 1 --warm-up 0 --idle 0.1 --seconds 1'.split(' ');
  const run = place.runTool('bench', ['--chat', '--parts', 'gateway,growth,rate', ...sizes]);
  expect(await run.exit(), run.output).toBe(0);
  expect(run.output.match(/^ +this gateway.* gateway [\d.]+, node [\d.]+ /gm)).toHaveLength(6);
  expect(run.output).toMatch(/^10 users, 10 messages a second: 10 messages, shown [1-9]\d* times$/m);
  expect(run.output).toMatch(/All compared results equal the model\n$/);
});

test(
  'npm run bench -- --size completes each step, and finds all rows',
  needs('Tarantool 3'),
  async (context) => {
    const place = await createPlace(context);
    const run = place.runTool('bench', ['--size', '--quick', '--rows', '25000']);
    expect(await run.exit(), run.output).toBe(0);
    expect(run.output).toMatch(/25,000 orders and [\d,]+ writes: all rows are correct\n$/);
  },
);
