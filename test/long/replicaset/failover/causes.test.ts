// @module-tag tarantool-2: there, our own code elects leaders and confirms writes.
import { afterAll, afterEach, assert, beforeAll, beforeEach, expect, onTestFinished, test } from 'vitest';
import { computeToleranceMs } from '../../../../tools/chaos/faults/check-leadership.js';
import { checkSubscribers, type ReceivedEvent } from '../../../../tools/chaos/checks/check-subscribers.js';
import { SubscriptionRecorder } from '../../../../tools/chaos/clients/subscription-recorder.js';
import { GraphQLClient } from '../../../../tools/testkit/graphql-client.js';
import { type Adjust, sectionOf } from '../../../../tools/testkit/private-config.js';
import { repeatUntilAborted } from '../../../../tools/testkit/repeat-until-aborted.js';
import { delayLogWrites, hungDiskMs } from '../../../../tools/testkit/sickness.js';
import { waitFor } from '../../../../tools/testkit/wait-for.js';
import { useCluster } from '../../../support/cluster.js';
import { needs } from '../../../support/needs.js';
import { GatewayProcess } from '../../../support/processes/gateway-process.js';
import { waitForLinks } from '../../../support/replication.js';

/* One gateway serves a steady writer and orders the transfers. The other only has a subscriber. Both must tell the same. */

const adjust: Adjust = (config) => {
  // Heartbeats pass the proxies in this process: a busy moment must not start an election.
  sectionOf(config, 'replication')['timeout'] = 1;
};
const cluster = useCluster({ links: 'proxied', adjust });
const gateways: GatewayProcess[] = [];
const clients: GraphQLClient[] = [];

beforeAll(async () => {
  for (const _ of ['with the writer', 'without']) {
    const gateway = await GatewayProcess.start(cluster().definition.path, { RATE_LIMIT: '0' });
    gateways.push(gateway);
    clients.push(new GraphQLClient(gateway.url));
  }
});
afterAll(async () => {
  await Promise.all(clients.map((client) => client.stop()));
  await Promise.all(gateways.map((gateway) => gateway.end('SIGTERM')));
});
beforeEach(() => waitForLinks(cluster()));
afterEach(async () => {
  cluster().links.healAll();
  for (const name of cluster().running) cluster().thaw(name);
  await cluster().restart(...cluster().names);
});

const ask = async (query: string) => clients[0]?.ask({ query });
const listFollowers = (leader: string) => cluster().names.filter((name) => name !== leader);
const transferTo = (node: string) => ask(`mutation { transferLeadership(to: "${node}") { term } }`);

/** Writes and subscribes until the test ends. */
function startClients() {
  const ended = new AbortController();
  const acknowledgedAt: number[] = [];
  const writing = repeatUntilAborted(ended.signal, 5, async () => {
    const result = await ask(
      'mutation { addEmployee(input: { name: "A", position: "B", salary: 1 }) { bookmark } }',
    );
    if (result?.kind === 'data') acknowledgedAt.push(performance.now());
  });
  const subscribers = clients.map((client, index) => new SubscriptionRecorder(`gateway ${index}`, client));
  const subscribed = subscribers.map((subscriber) => subscriber.run(ended.signal, null));
  onTestFinished(async () => {
    ended.abort();
    await Promise.all([writing, ...subscribed]);
  });

  async function waitForWrites(): Promise<void> {
    const wanted = acknowledgedAt.length + 15;
    await waitFor('writes are acknowledged', () => acknowledgedAt.length >= wanted);
  }
  return { acknowledgedAt, subscribers, waitForWrites };
}

/**
 * Returns the pause of the writer until an election, and the longest of its other pauses. The time after the election is the latency of
 * a write, which no event can know.
 */
function measurePause(acknowledgedAt: readonly number[], { observedAt, leaderlessMs }: ReceivedEvent) {
  const gaps = acknowledgedAt.slice(1).map((to, index) => ({ from: acknowledgedAt[index] ?? to, to }));
  const pause = gaps.find(({ to }) => to > observedAt - (leaderlessMs ?? 0) / 2);
  if (pause === undefined) throw new Error('No write has followed the election');

  const otherDurations = gaps.filter((gap) => gap !== pause).map(({ from, to }) => to - from);
  return {
    pauseMs: Math.min(pause.to, observedAt) - pause.from,
    noiseMs: Math.max(...otherDurations),
  };
}

/** Applies a fault to the leader, and expects both gateways to report its cause and the pause of the writer. */
async function expectReport(cause: string, applyFault: (leader: string) => Promise<unknown>): Promise<void> {
  const { acknowledgedAt, subscribers, waitForWrites } = startClients();
  const haveLeader = (isExpected: (leader: string) => boolean) => () =>
    subscribers.every(({ subscriptions }) => {
      const leader = subscriptions.flat().at(-1)?.leader;
      return leader != null && isExpected(leader);
    });
  await waitForWrites();
  const leader = await cluster().waitForLeader();
  const { term } = await cluster().status(leader);
  await waitFor(
    'the subscribers know the leader',
    haveLeader((name) => name === leader),
  );

  await applyFault(leader);
  await waitFor(
    'the subscribers know the next leader',
    haveLeader((name) => name !== leader),
  );
  await waitForWrites();

  for (const subscriber of subscribers) {
    const events = subscriber.subscriptions.flat();
    const changes = events.filter((event) => event.kind !== 'CURRENT' && event.term >= term);
    const elected = changes.find((event) => event.kind === 'ELECTED' && event.term > term);
    const losses = changes.filter((event) => event.kind === 'LOST' && event.term === term);
    assert(elected !== undefined);
    expect(elected, JSON.stringify(events)).toMatchObject({ cause });
    for (const loss of losses) expect(loss, JSON.stringify(events)).toMatchObject({ cause });
    expect(checkSubscribers([subscriber], events.at(-1) ?? { leader, term })).toEqual([]);

    const leaderlessMs = elected.leaderlessMs ?? Infinity;
    const { pauseMs, noiseMs } = measurePause(acknowledgedAt, elected);
    expect(Math.abs(leaderlessMs - pauseMs)).toBeLessThanOrEqual(computeToleranceMs(pauseMs, noiseMs));
  }
}

test('a killed leader has died', () => expectReport('DIED', (leader) => cluster().kill(leader)));

test('a frozen leader is silent from its freeze on', () =>
  expectReport('SILENT', (leader) => cluster().freeze(leader)));

test('a leader that is cut off from the other nodes has lost its quorum, although it answers polls', () =>
  expectReport('QUORUM_LOST', async (leader) => {
    await Promise.all(listFollowers(leader).map(async (name) => cluster().links.partition(leader, name)));
  }));

test('a transfer is no failure, also for a gateway that has not ordered it', () =>
  expectReport('TRANSFERRED', (leader) => transferTo(listFollowers(leader)[0] ?? '')));

test('a leader that is stopped was shut down', () =>
  expectReport('SHUT_DOWN', (leader) => cluster().kill(leader, 'SIGTERM')));

test('a leader that is killed after a refused transfer has died', async () => {
  const [target = ''] = listFollowers(await cluster().waitForLeader());
  await cluster().freeze(target);
  expect(await transferTo(target)).toMatchObject({ code: 'TRANSFER_REFUSED' });
  cluster().thaw(target);
  await waitForLinks(cluster());
  await expectReport('DIED', (leader) => cluster().kill(leader));
});

test('a leader with a hung disk has resigned, and the wait for the disk counts', needs('Tarantool 3'), () =>
  expectReport('RESIGNED', async (leader) => {
    const cure = await delayLogWrites(cluster().process(leader).pid, hungDiskMs);
    try {
      await cluster().waitForLeader({ not: leader });
    } finally {
      await cure();
    }
  }),
);
