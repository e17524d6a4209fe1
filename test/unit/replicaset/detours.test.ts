import { afterEach, beforeEach, expect, onTestFinished, test, vi } from 'vitest';
import { systemClock } from '../../../src/base/clock.js';
import { openReplicaSet } from '../../../src/replicaset/open-replica-set.js';
import type { NodeStatus } from '../../../src/tarantool/node-status.js';
import type { TarantoolNodeOptions } from '../../../src/tarantool/node.js';
import { FakeConnection, statusReply, type FakeCall } from './fake-node.js';
import { MemoryLog } from './memory-log.js';
import { followerOf, leaderOf } from './notation.js';

beforeEach(() => void vi.useFakeTimers());
afterEach(() => void vi.useRealTimers());

const pass = (ms: number) => vi.advanceTimersByTimeAsync(ms);

/**
 * Nodes a, b and c behind routes such as `a` and `a via b`. A route that is held keeps logins and calls until it is released. One
 * that refuses closes its connections.
 */
class Network {
  readonly statuses = new Map<string, NodeStatus>();
  readonly connections: { readonly route: string; readonly connection: FakeConnection }[] = [];
  /** The routes of all calls, by function. */
  readonly polls: string[] = [];
  readonly writes: string[] = [];
  readonly held = new Set<string>();
  readonly refusing = new Set<string>();
  readonly log = new MemoryLog();
  readonly replicaSet;
  readonly #loggedIn = new Set<FakeConnection>();
  #lastOpened = '';

  constructor() {
    this.elect('a', 1);
    this.replicaSet = openReplicaSet({
      nodes: ['a', 'b', 'c'].map((name) => ({ name, host: name, port: 3301 })),
      user: 'gateway',
      password: 'secret',
      clock: systemClock,
      log: this.log,
      pollIntervalMs: 100,
      maxWaitingRequests: 100,
      maxWaitingBytes: 10_000,
      openNode: (options) => this.#open(options),
    });
    this.replicaSet.start();
    const timer = setInterval(() => this.#deliver(), 5);
    onTestFinished(() => clearInterval(timer));
  }

  /** The events, such as `ELECTED a t1 via b`. */
  get story(): readonly string[] {
    return this.replicaSet.history.map(({ kind, leader, term, via }) =>
      kind === 'LOST' ? kind : `${kind} ${leader} t${term}${via === undefined ? '' : ` via ${via}`}`,
    );
  }

  /** The detours that have a connection. */
  get detours(): readonly string[] {
    const open = this.connections.filter(({ connection }) => isStarted(connection));
    return [...new Set(open.map(({ route }) => route))].filter((route) => route.includes('via'));
  }

  elect(leader: string, term: number): void {
    for (const name of ['a', 'b', 'c']) {
      const status = name === leader ? leaderOf(name, term) : followerOf(leader, name, { term });
      this.statuses.set(name, status);
    }
  }

  hold(...routes: readonly string[]): void {
    for (const route of routes) this.held.add(route);
  }

  write(): Promise<unknown> {
    return this.replicaSet.write({ op: 'write' }, { deadlineAt: systemClock.now() + 10_000 });
  }

  #open(options: TarantoolNodeOptions): FakeConnection {
    // A tunnel tells its relay by the connection that it opens.
    const tunnel = options.openStream?.();
    tunnel?.destroy();
    const route = tunnel === undefined ? options.name : `${options.name} via ${this.#lastOpened}`;
    this.#lastOpened = options.name;
    const connection = new FakeConnection(options);
    this.connections.push({ route, connection });
    return connection;
  }

  #deliver(): void {
    for (const { route, connection } of this.connections) {
      if (!isStarted(connection) || this.held.has(route)) continue;
      const wasRenewed = connection.asked.includes('renew');
      if (wasRenewed) connection.asked.splice(connection.asked.indexOf('renew'), 1);
      if (wasRenewed || this.refusing.has(route)) this.#loggedIn.delete(connection);
      if (this.refusing.has(route)) connection.disconnect();
      else if (this.#loggedIn.has(connection)) this.#answer(route, connection);
      else {
        this.#loggedIn.add(connection);
        connection.connect();
      }
    }
  }

  #answer(route: string, connection: FakeConnection): void {
    const status = this.statuses.get(connection.name);
    if (status === undefined) throw new Error(`No node ${connection.name}`);
    const calls: readonly FakeCall[] = [...connection.calls];
    for (const { fn, answer } of calls) {
      const isPoll = fn === 'replicaset.status';
      (isPoll ? this.polls : this.writes).push(route);
      answer(isPoll ? statusReply(status) : { status: 'ok' });
    }
  }
}

const isStarted = ({ asked }: FakeConnection): boolean => asked.includes('start') && !asked.includes('stop');

/** A subscriber keeps the gateway at its full rate of polls. */
async function startActive(): Promise<Network> {
  const network = new Network();
  network.replicaSet.onLeadership(() => {});
  await pass(200);
  return network;
}

async function startOnDetour(): Promise<Network> {
  const network = await startActive();
  network.hold('a');
  await pass(500);
  return network;
}

test('a write to a silent leader is repeated through a follower within half a second, and no leader is lost', async () => {
  const network = await startActive();
  network.hold('a');
  void network.write();
  await pass(500);
  expect(network.writes).toEqual(['a via b']);
  expect(network.detours).toEqual(['a via b']);
  expect(network.story).toEqual(['ELECTED a t1', 'ELECTED a t1 via b']);
  expect(network.replicaSet.history.at(-1)).toMatchObject({
    sequence: 2,
    previousLeader: 'a',
    leaderlessMs: 0,
  });
  await pass(2_500);
  expect(network.story).toHaveLength(2);
  expect(network.replicaSet.view.nodes.map(({ via }) => via)).toEqual(['b', undefined, undefined]);
});

test('an idle gateway takes the detour within half a second of a request', async () => {
  const network = new Network();
  await pass(1_100);
  network.hold('a');
  void network.write();
  await pass(500);
  expect(network.writes).toEqual(['a via b']);
});

test('a leader that refuses connections is lost, and found through a follower', async () => {
  const network = await startActive();
  network.refusing.add('a');
  await pass(500);
  expect(network.story).toEqual(['ELECTED a t1', 'LOST', 'ELECTED a t1 via b']);
});

test('a follower that cannot relay is passed over, at the start and later', async () => {
  const network = await startActive();
  network.hold('a', 'a via b');
  await pass(500);
  network.held.delete('a via b');
  network.hold('a via c');
  await pass(500);
  expect(network.story).toEqual(['ELECTED a t1', 'ELECTED a t1 via c', 'ELECTED a t1 via b']);
  expect(network.detours).toEqual(['a via b']);
});

test('the gateway returns only to a direct route that has been prompt for two seconds', async () => {
  const network = await startOnDetour();
  for (let round = 0; round < 2; round++) {
    network.held.clear();
    await pass(1_500);
    network.hold('a');
    await pass(400);
  }
  expect(network.story).toHaveLength(2);
  network.held.clear();
  await pass(3_500);
  expect(network.story.slice(2)).toEqual(['ELECTED a t1']);
  expect(network.detours).toEqual([]);
});

test('a call in flight on the detour completes there after the return', async () => {
  const network = await startOnDetour();
  network.held.clear();
  await pass(2_000);
  network.hold('a via b');
  void network.write();
  while (network.story.length < 3) await pass(5);
  network.held.clear();
  await pass(5);
  expect(network.writes).toEqual(['a via b']);
});

test('the direct route is used at once if it works when the detour fails', async () => {
  const network = await startOnDetour();
  network.held.clear();
  network.hold('a via b');
  await pass(500);
  expect(network.story.slice(2)).toEqual(['ELECTED a t1']);
});

test('a leader that is busy for 0.7 s at a time causes no detour', async () => {
  const network = await startActive();
  for (let round = 0; round < 3; round++) {
    network.hold('a', 'a via b', 'a via c');
    await pass(700);
    // The detours are answered first.
    network.held.delete('a via b');
    network.held.delete('a via c');
    await pass(30);
    network.held.clear();
    await pass(30);
  }
  expect(network.story).toEqual(['ELECTED a t1']);
  expect(network.detours).toEqual([]);
});

test.each([
  ['directly', startActive],
  ['by a detour', startOnDetour],
])('a frozen leader that was reached %s is lost after one poll and its timeout', async (_, start) => {
  const network = await start();
  network.hold('a', 'a via b', 'a via c');
  await pass(1_110);
  expect(network.story.at(-1)).toBe('LOST');
  network.elect('b', 2);
  await pass(1_100);
  expect(network.story.at(-1)).toBe('ELECTED b t2');
  expect(network.detours).toEqual([]);
});

test('a detour ends when another node leads, and the hidden node is unreachable', async () => {
  const network = await startOnDetour();
  network.elect('b', 2);
  await pass(150);
  expect(network.story.at(-1)).toBe('ELECTED b t2');
  expect(network.replicaSet.view.nodes[0]).toMatchObject({ reach: 'unreachable', via: undefined });
});

test('no follower is asked to relay for a hidden follower', async () => {
  const network = await startActive();
  network.hold('b');
  await pass(1_200);
  expect(network.connections.length).toBe(6);
});

test('an idle gateway on a detour polls each node once a second', async () => {
  const network = new Network();
  network.hold('a');
  await pass(1_500);
  network.polls.length = 0;
  await pass(10_000);
  expect(network.polls).toHaveLength(30);
});

test('stopping closes detours in use and in trial', async () => {
  const network = await startOnDetour();
  network.hold('a via b', 'a via c');
  await pass(400);
  expect(network.detours).toEqual(['a via b', 'a via c']);
  await network.replicaSet.stop();
  await pass(1_000);
  expect(network.connections.filter(({ connection }) => isStarted(connection))).toEqual([]);
});

test('the log has the start and the end of a detour, and no new leader for them', async () => {
  const network = await startOnDetour();
  network.held.clear();
  await pass(2_500);
  expect(network.log.lines.filter((line) => !line.endsWith('is reachable'))).toEqual([
    'info New leader a in term 1',
    'warn a is not reachable directly: using a detour through b',
    'info a is reached directly again',
  ]);
});
