import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout as delay } from 'node:timers/promises';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { watchLeadership } from '../../../examples/clients/leadership.js';
import { GraphQLClient } from '../../../tools/testkit/graphql-client.js';
import { waitFor } from '../../../tools/testkit/wait-for.js';
import { createSocketClient } from '../../support/clients.js';
import { useCluster } from '../../support/cluster.js';
import { HAProxy } from '../../support/hosts/haproxy.js';
import { Writers } from '../../support/load/writers.js';
import { GatewayProcess } from '../../support/processes/gateway-process.js';
import { waitForReplication } from '../../support/replication.js';

/* Two gateways behind the shipped configuration of HAProxy, as in deploy/compose. */

const cluster = useCluster();
let gateways: readonly GatewayProcess[] = [];
let directory = '';
let haproxy: HAProxy;

beforeAll(async () => {
  const { path } = cluster().definition;
  // Not local: a local gateway refuses the health checks, which send no host name.
  const environment = {
    STOP_DELAY_MS: '1000',
    DANGEROUSLY_ALLOW_UNAUTHENTICATED: 'true',
    RATE_LIMIT: '0',
  };
  const start = () => GatewayProcess.start(path, environment);
  gateways = await Promise.all([start(), start()]);
  directory = await mkdtemp(join(tmpdir(), 'haproxy-'));
  haproxy = await HAProxy.start(
    directory,
    gateways.map(({ port }) => port),
  );
});
afterAll(async () => {
  await haproxy?.stop();
  await Promise.all(gateways.map((gateway) => gateway.end('SIGKILL')));
  await rm(directory, { recursive: true, force: true });
});

test('gateways without clients poll the nodes rarely, also while HAProxy checks them', async () => {
  const leader = await cluster().waitForLeader();
  const countCalls = async () => Number(await cluster().evaluate(leader, 'return box.stat().CALL.total'));
  const before = await countCalls();
  await delay(2_000);
  // Once a second by each gateway, and what this test itself sends. Ten times a second would be forty.
  expect((await countCalls()) - before).toBeLessThan(20);
});

test('gateways that do not respond for most of a second fail no request', async () => {
  const writers = new Writers('While the gateways are frozen', [haproxy.url]);
  await writers.waitForProgress();
  for (const gateway of gateways) gateway.signal('SIGSTOP');
  // Longer than the interval of the health checks.
  await delay(800);
  for (const gateway of gateways) gateway.signal('SIGCONT');
  await writers.waitForProgress();
  await writers.stop();
  await writers.expectAllThere(cluster().names, haproxy.url);
});

test('while each gateway is restarted, no write fails and no subscriber misses a change of leadership', async () => {
  const listener = createSocketClient(`${haproxy.url.replace('http', 'ws')}/graphql`);
  const leaders: (string | undefined)[] = [];
  const listening = (async () => {
    for await (const { leader } of watchLeadership(listener)) leaders.push(leader?.name);
  })();
  const writers = new Writers('Behind HAProxy', [haproxy.url]);
  await writers.waitForProgress();
  for (const [index, gateway] of gateways.entries()) {
    expect(await gateway.end('SIGTERM')).toBe(0);
    await writers.waitForProgress();
    const leader = await cluster().waitForLeader();
    const next = cluster().names.find((name) => name !== leader) ?? '';
    const query = 'mutation ($to: String!) { transferLeadership(to: $to) { leader { name } } }';
    const client = new GraphQLClient(haproxy.url);
    expect(await client.ask({ query, variables: { to: next } })).toMatchObject({ kind: 'data' });
    await waitFor('the subscriber receives the new leader', () => leaders.at(-1) === next);
    await gateway.restart();
    await haproxy.waitForOutput(new RegExp(`gateway${index + 1} is UP, reason: Layer7`));
  }
  await writers.stop();
  await waitForReplication(cluster());
  await writers.expectAllThere(cluster().names, haproxy.url);
  await listener.dispose();
  await listening;
});
