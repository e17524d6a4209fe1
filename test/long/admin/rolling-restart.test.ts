import { afterAll, afterEach, beforeAll, expect, test } from 'vitest';
import { useCluster } from '../../support/cluster.js';
import { Writers } from '../../support/load/writers.js';
import { operate } from '../../support/processes/commands.js';
import { GatewayProcess } from '../../support/processes/gateway-process.js';
import { waitForReplication } from '../../support/replication.js';

/* The zero-downtime changes of docs/maintenance.md, on real processes, while clients write. */

const cluster = useCluster();
let first: GatewayProcess;
let second: GatewayProcess;
let running: Writers[] = [];

beforeAll(async () => {
  const { path } = cluster().definition;
  [first, second] = await Promise.all([GatewayProcess.start(path), GatewayProcess.start(path)]);
});
afterEach(async () => {
  for (const writers of running) await writers.stop();
  running = [];
});
afterAll(() => Promise.all([first?.end('SIGKILL'), second?.end('SIGKILL')]));

function write(name: string, ...gateways: readonly GatewayProcess[]): Writers {
  const writers = new Writers(
    name,
    gateways.map(({ url }) => url),
  );
  running.push(writers);
  return writers;
}

async function expectAllThere(...all: readonly Writers[]): Promise<void> {
  for (const writers of all) await writers.stop();
  await waitForReplication(cluster());
  for (const writers of all) await writers.expectAllThere(cluster().names, second.url);
}

test('a rolling restart of all nodes with transfer and wait fails no request', async () => {
  const writers = write('During a rolling restart', first);
  await writers.waitForProgress();
  const before = await Promise.all(cluster().names.map((name) => cluster().status(name)));
  for (const name of cluster().names) {
    await operate(cluster(), `transfer --from ${name}`);
    expect(await cluster().waitForLeader()).not.toBe(name);
    await cluster().kill(name, 'SIGTERM');
    await writers.waitForProgress();
    await cluster().restart(name);
    await operate(cluster(), 'wait');
  }
  await expectAllThere(writers);
  const after = await Promise.all(cluster().names.map((name) => cluster().status(name)));
  expect(after.filter(({ bootId }, index) => bootId === before[index]?.bootId)).toEqual([]);
});

test('transfer can be repeated; it and wait name a node that is down', async () => {
  const leader = await cluster().waitForLeader();
  const [down = '', other = ''] = cluster().names.filter((name) => name !== leader);
  await cluster().kill(down);
  expect(await operate(cluster(), 'wait --timeout 0', 1)).toContain(`${down}: unreachable`);
  expect(await operate(cluster(), `transfer ${down} --timeout 0`, 1)).toContain('Cannot transfer leadership');
  expect(await operate(cluster(), 'transfer --from typo', 1)).toContain('name one of instance001,');
  expect(await operate(cluster(), `transfer --from ${leader}`)).toContain(other);
  expect(await operate(cluster(), `transfer ${other}`)).toContain(other);
  await cluster().restart(down);
  await waitForReplication(cluster());
});

test('a rolling restart of both gateways loses no write of a client that retries on the other', async () => {
  const writers = write('While gateways are restarted', first, second);
  const others = write('While the other gateway is restarted', second);
  await writers.waitForProgress();
  expect(await first.end('SIGTERM')).toBe(0);
  await writers.waitForProgress();
  await first.restart();
  await others.stop();
  await writers.waitForProgress();
  expect(await second.end('SIGTERM')).toBe(0);
  await writers.waitForProgress();
  await second.restart();
  expect(writers.repeated).toBeGreaterThan(0);
  await expectAllThere(writers, others);
});

test('killing a gateway does not affect clients of the other, and clients that retry there lose no write', async () => {
  const killed = write('Clients of the killed gateway', first, second);
  const others = write('Clients of the other gateway', second);
  await Promise.all([killed.waitForProgress(), others.waitForProgress()]);
  expect(await first.end('SIGKILL')).toBe('SIGKILL');
  await Promise.all([killed.waitForProgress(), others.waitForProgress()]);
  expect(killed.repeated).toBeGreaterThan(0);
  await expectAllThere(killed, others);
});
