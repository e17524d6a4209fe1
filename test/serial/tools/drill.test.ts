import { readFile, readdir } from 'node:fs/promises';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { packageRoot } from '../../../src/base/package-root.js';
import { stateOf } from '../../../tools/chaos/faults/processes.js';
import { waitFor } from '../../../tools/testkit/wait-for.js';
import { TestCluster } from '../../support/cluster.js';
import { needs } from '../../support/needs.js';
import { Launched } from '../../support/processes/launched.js';
import { Place } from '../../support/processes/place.js';

let place: Place;
beforeAll(async () => {
  place = await Place.create();
});
afterAll(() => place?.leave());

const short = ['--seconds', '0.3'];
const passed =
  /\nPassed: 2 faults, write gap \d+ ms for a light writer; \d+ writes acknowledged, 0 lost, 0 duplicated, 0 requests failed\n$/;
const dataAndTopology = '{ employees { nodes { name } } topology { nodes { name reachable } } }';
const initialData = { nodes: [{ name: 'John Doe' }, { name: 'Jane Smith' }] };

const drill = (...args: readonly string[]) => place.runTool('chaos', ['drill', ...args]);

async function countFrozenNodes(): Promise<number> {
  const states = await Promise.all((await place.nodeProcesses()).map(stateOf));
  return states.filter((state) => state === 'T').length;
}

describe('npm run drill without a cluster', () => {
  test('starts one, shows the timeline of the failover, passes, and removes its files', async () => {
    const json = join(place.directory, 'results.json');
    const run = drill(...short, '--json', json);
    expect(await run.exit(), run.output).toBe(0);
    const text = run.output;
    expect(text).toMatch(/No node of .+ is reachable: using a private cluster/);
    for (const event of [
      / \+0 {2}SIGKILL for the leader, instance00\d \(process \d+\)/,
      /\+[\d,]+ {2}subscribers receive LOST: no leader in term \d+/,
      /\+[\d,]+ {2}subscribers receive ELECTED: instance00\d in term \d+/,
      /\+[\d,]+ {2}writes are acknowledged again: write gap of \d+ ms/,
      /the last \d+ employees acknowledged before are on instance00\d and instance00\d/,
      /the other nodes have disconnected from instance00\d/,
      /instance00\d is started again/,
      /all nodes replicate/,
      /! +instance00\d +instance00\d +disconnected.* stopped/,
    ])
      expect(text).toMatch(event);
    const times = [...text.matchAll(/^ +\+([\d,]+) {2}\S/gm)].map(([, time = '']) =>
      Number(time.replaceAll(',', '')),
    );
    expect(times.length).toBeGreaterThanOrEqual(8);
    expect(times).toEqual(times.toSorted((a, b) => a - b));
    expect(text).toMatch(passed);
    expect(JSON.parse(await readFile(json, 'utf8'))).toMatchObject({
      mode: 'drill',
      passed: true,
      failedRequests: 0,
      examined: { failover: 2, leadership: 2 },
      faults: [{ fault: 'kill leader', count: 1 }],
      pauses: [
        { load: 'light', count: 1 },
        { load: 'clients', count: 1 },
      ],
    });
    expect((await readdir(place.directory)).filter((name) => name.startsWith('chaos-'))).toEqual([]);
  });

  test('kills several leaders, one after another', async () => {
    const run = drill(...short, '--kills', '2', '--signal', 'SIGTERM');
    expect(await run.exit(), run.output).toBe(0);
    expect(run.output).toMatch(
      /\none light writer +2( +[\d.]+ ms){4}\nall checked clients +2( +[\d.]+ ms){4}\n/,
    );
    expect(run.output).toMatch(/\nPassed: 4 faults, write gaps .+ 0 requests failed\n$/);
  });

  test(
    'measures the limit, and the pause at half of the capacity, with further rows',
    needs('Tarantool 3'),
    async () => {
      const run = drill(...short, '--limit', '--half-load', '--megabytes', '2');
      expect(await run.exit(), run.output).toBe(0);
      expect(run.output).toMatch(/\nthe limit: bare nodes +1 +[\d.]+ ms \(1\.0×\)/);
      expect(run.output).toMatch(/\nhalf of the capacity +1 +[\d.]+ ms \([\d.]+×\)/);
      expect(run.output).toMatch(/\nhalf load +passed +\d{3,} increments/);
    },
  );
});

describe('npm run drill beside npm start', () => {
  let launcher: Launched;
  beforeAll(async () => {
    launcher = place.start();
    await launcher.waitForOutput(/Ctrl-C stops everything/);
  });
  afterAll(async () => {
    launcher.signal('SIGTERM');
    await launcher.exit();
  });

  test('kills its leader, starts the node again through the launcher, and restores the data', async () => {
    const run = drill(...short);
    expect(await run.exit(), run.output).toBe(0);
    expect(run.output).toMatch(/Using the 3 nodes of .+/);
    expect(run.output).toMatch(passed);
    expect(run.output).toMatch(/\nleadership +passed +cause of 2 losses/);
    expect(run.output).not.toContain('\nreferences');
    expect(launcher.output).toMatch(/instance00\d \(process \d+\) was ended by SIGKILL/);
    expect(launcher.output).toMatch(/Started instance00\d \(process \d+\)/);
    expect(await place.query(dataAndTopology)).toEqual({
      employees: initialData,
      topology: {
        nodes: ['instance001', 'instance002', 'instance003'].map((name) => ({ name, reachable: true })),
      },
    });
  });

  test('resumes a frozen leader on Ctrl-C, and restores the data', async () => {
    const run = drill('--seconds', '5', '--signal', 'SIGSTOP');
    await waitFor('the leader is frozen', async () => (await countFrozenNodes()) === 1, {
      timeoutMs: 30_000,
    });
    run.signal('SIGINT');
    expect(await run.exit(), run.output).toBe(0);
    expect(await countFrozenNodes()).toBe(0);
    expect(await place.query('{ employees { nodes { name } } }')).toEqual({ employees: initialData });
  });

  test('kills no leader while a node is down', async () => {
    const [pid = 0] = await place.nodeProcesses();
    process.kill(pid, 'SIGKILL');
    await waitFor('two nodes are left', async () => (await place.nodeProcesses()).length === 2);
    const before = await place.nodeProcesses();
    const run = drill(...short);
    expect(await run.exit()).toBe(1);
    expect(run.output).toMatch(/The leader was not killed: instance00\d of 3 nodes is unreachable/);
    expect(await place.nodeProcesses()).toEqual(before);
  });
});

test('npm run drill waits for an operator if no launcher starts the node again', async () => {
  const cluster = await TestCluster.start();
  try {
    const environment = { ...place.environment, CLUSTER_CONFIG: cluster.definition.path };
    const run = new Launched(
      [process.execPath, join(packageRoot, 'dist/tools/chaos/main.js'), 'drill', ...short],
      environment,
    );
    for (const kills of [1, 2]) {
      await run.waitForOutput(
        new RegExp(`(Start instance00\\d again with the command that had started it.*){${kills}}`, 's'),
      );
      await cluster.restart(...cluster.names);
    }
    expect(await run.exit(), run.output).toBe(0);
    expect(run.output).toMatch(passed);
  } finally {
    await cluster.stop();
  }
});
