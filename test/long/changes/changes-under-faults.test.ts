import { afterAll, beforeAll, beforeEach, expect, onTestFinished, test } from 'vitest';
import { GraphQLClient } from '../../../tools/testkit/graphql-client.js';
import { repeatUntilAborted } from '../../../tools/testkit/repeat-until-aborted.js';
import { waitFor } from '../../../tools/testkit/wait-for.js';
import { employees, follow, onLeader, summaryOf, writesOf } from '../../support/changes.js';
import { useCluster } from '../../support/cluster.js';
import { Writers } from '../../support/load/writers.js';
import { GatewayProcess } from '../../support/processes/gateway-process.js';
import { waitForLinks } from '../../support/replication.js';

const cluster = useCluster({ links: 'proxied' });
let first: GatewayProcess;
let second: GatewayProcess;
let leader: string;

const start = () => GatewayProcess.start(cluster().gatewayDefinition.path);

beforeAll(async () => {
  [first, second] = await Promise.all([start(), start()]);
});
beforeEach(async () => {
  await waitForLinks(cluster());
  leader = await cluster().waitForLeader();
});
afterAll(() => Promise.all([first, second].map((gateway) => gateway?.end('SIGKILL'))));

/** Every raise is in the `previous` of the next one, so none can be missed unnoticed. */
const raise = `box.space.employees:update(1, {{'+', 4, 1}})`;

/** Writes past the gateways, on every node that accepts it. Returns a function that stops. */
function raiseOnAllNodes(): () => Promise<void> {
  const stopping = new AbortController();
  const loops = cluster().names.map((name) =>
    repeatUntilAborted(stopping.signal, 10, async () => {
      await cluster()
        .evaluate(name, raise)
        .catch(() => null);
    }),
  );
  return async () => {
    stopping.abort();
    await Promise.all(loops);
  };
}

async function isolateLeader(): Promise<void> {
  const followers = cluster().names.filter((name) => name !== leader);
  await Promise.all(followers.map((name) => cluster().links.partition(leader, name)));
}

const faults: Record<string, () => Promise<void>> = {
  'SIGKILL of the leader': async () => {
    await cluster().kill(leader);
    await cluster().waitForLeader({ not: leader });
    await cluster().restart(leader);
  },
  'a transfer of leadership': async () => {
    const to = cluster().names.find((name) => name !== leader);
    const query = `mutation { transferLeadership(to: "${to}") { term } }`;
    // The gateway may not know yet that a restarted node is up.
    await waitFor(
      `${to} leads`,
      async () => (await new GraphQLClient(first.url).ask({ query })).kind === 'data',
    );
  },
  'SIGKILL of all nodes': async () => {
    await cluster().killAll();
    await cluster().restart(...cluster().names);
  },
  'a restart of a gateway': async () => {
    await second.end('SIGTERM');
    await second.restart();
  },
};

test.each(Object.entries(faults))(
  'subscribers on two gateways get the same complete sequence through %s',
  async (name, fault) => {
    const roaming = await follow([first, second], employees);
    const lives = await Promise.all(
      [first, first, second, second].map((gateway) => follow([gateway], employees, roaming.list)),
    );
    const writers = new Writers(name, [first.url]);
    const stopRaises = raiseOnAllNodes();
    const stop = async () => void (await Promise.all([writers.stop(), stopRaises()]));
    onTestFinished(stop);
    await writers.waitForProgress(50);
    roaming.subscriber.reconnect();
    await fault();
    await writers.waitForProgress(50);
    roaming.subscriber.reconnect();
    await stop();
    const changes = await roaming.expectComplete({ writes: writesOf(writers) });
    for (const live of lives) expect(await live.expectComplete()).toEqual(changes);
    expect(lives[0]?.subscriber.reconnects).toBe(0);
  },
);

/** Resolves when the gateway waits on the leader for the next change. */
async function followFromLeader() {
  const live = await follow([first], employees);
  await onLeader(cluster(), raise);
  await live.expectComplete();
  return live;
}

test('a direct write to an isolated leader is never an event', async () => {
  const live = await followFromLeader();
  await isolateLeader();
  await cluster().evaluate(leader, `require('fiber').create(function() box.space.employees:delete(2) end)`);
  await cluster().evaluate(await cluster().waitForLeader({ not: leader }), raise);
  await live.expectComplete();
  cluster().links.healAll();
  await waitForLinks(cluster());
  await onLeader(cluster(), raise);
  expect(summaryOf(await live.expectComplete())).toBe('UPDATED 1, UPDATED 1, UPDATED 1');
});

test('events go on while the leader is frozen in a waiting read, and after it resumes', async () => {
  const live = await followFromLeader();
  await cluster().freeze(leader);
  await cluster().evaluate(await cluster().waitForLeader({ not: leader }), raise);
  await live.expectComplete();
  cluster().thaw(leader);
  await waitFor(`${leader} follows`, async () => (await cluster().status(leader)).role === 'follower');
  await onLeader(cluster(), raise);
  expect(await live.expectComplete()).toHaveLength(3);
});
