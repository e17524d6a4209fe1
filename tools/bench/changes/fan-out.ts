import { setTimeout as delay } from 'node:timers/promises';
import { asObject } from '../../../src/base/json.js';
import { GraphQLClient, type GraphQLResult } from '../../testkit/graphql-client.js';
import { percentile } from '../../testkit/percentile.js';
import { type TargetOptions, startGateway } from '../harness/bench-targets.js';
import type { Output } from '../harness/compare.js';
import { readUsage } from '../harness/process-usage.js';
import { type Spread, spreadOf } from '../harness/results.js';
import { type Subscribers, startSubscribers } from './subscribers.js';

export interface FanOutPlan {
  readonly subscribers: number;
  /** Number of leadership transfers, or of changes. */
  readonly rounds: number;
}

export interface FanOutResults {
  readonly subscribers: number;
  readonly bytesPerSubscriber: number;
  /** Share of a core that the idle gateway uses, without and with subscribers. */
  readonly idleWithout: number;
  readonly idleWith: number;
  /** From the observed election to the last subscriber, and to the median one. */
  readonly lastMs: Spread;
  readonly medianMs: Spread;
  /** CPU time of the gateway for one change of leader. */
  readonly cpuMs: Spread;
  /** Longest latency of a query that needs no node, during the change. */
  readonly queryMs: Spread;
}

/** Includes one keep-alive on all connections, which are sent every 12 s. */
const idleMs = 13_000;
const query = `subscription {
  leadershipChanged {
    sequence kind term at leaderlessMs
    leader { name uri role writable }
    previousLeader { name }
  }
}`;

/** Transfers leadership while many clients subscribe to one gateway. Rejects if one of them does not receive the change. */
export async function measureFanOut(
  options: TargetOptions,
  { subscribers, rounds }: FanOutPlan,
  { terminal, signal }: Output,
): Promise<FanOutResults> {
  const { pid, url } = await startGateway(options);
  const idleWithout = await terminal.showProgress('Measuring the idle gateway', measureIdleShare(pid));
  const before = await readUsage(pid);
  const requests = Array.from({ length: subscribers }, () => ({ query }));
  const starting = startSubscribers({ url, requests }, options.releases);
  const all = await terminal.showProgress(`Opening ${subscribers} subscriptions`, starting);
  signal.throwIfAborted();
  const idleWith = await terminal.showProgress('Measuring the idle gateway', measureIdleShare(pid));
  const { residentBytes } = await readUsage(pid);
  const transfers: Awaited<ReturnType<typeof transferLeadership>>[] = [];
  for (let round = 1; round <= rounds; round += 1) {
    signal.throwIfAborted();
    const transfer = transferLeadership(pid, url, all);
    transfers.push(await terminal.showProgress(`Transfer ${round} of ${rounds}`, transfer));
  }
  return {
    subscribers,
    bytesPerSubscriber: (residentBytes - before.residentBytes) / subscribers,
    idleWithout,
    idleWith,
    lastMs: spreadOf(transfers.map(({ lastMs }) => lastMs)),
    medianMs: spreadOf(transfers.map(({ medianMs }) => medianMs)),
    cpuMs: spreadOf(transfers.map(({ cpuMs }) => cpuMs)),
    queryMs: spreadOf(transfers.map(({ queryMs }) => queryMs)),
  };
}

async function measureIdleShare(pid: number): Promise<number> {
  const before = await readUsage(pid);
  const startedAt = performance.now();
  await delay(idleMs);
  const { cpuMs } = await readUsage(pid);
  return (cpuMs - before.cpuMs) / (performance.now() - startedAt);
}

/** Between two transfers, for pending writes to sockets. */
const settleMs = 1_000;
const queryIntervalMs = 10;

async function transferLeadership(pid: number, url: string, subscribers: Subscribers) {
  const client = new GraphQLClient(url);
  const topology = valueOf(await client.ask({ query: '{ topology { leader { name } nodes { name } } }' }));
  const names = [topology['nodes']].flat().map((node) => asObject(node)['name']);
  const to: unknown = names.find((name) => name !== asObject(topology['leader'])['name']);
  await delay(settleMs);
  const before = await readUsage(pid);
  const ended = new AbortController();
  const measuring = measureLongestQuery(client, ended.signal);
  const transfer = 'mutation Transfer($to: String!) { transferLeadership(to: $to) { term } }';
  const { term } = valueOf(await client.ask({ query: transfer, variables: { to } }));
  const delaysMs = await subscribers.waitForDelays(Number(term));
  ended.abort();
  const queryMs = await measuring;
  const { cpuMs } = await readUsage(pid);
  return {
    lastMs: percentile(delaysMs, 1),
    medianMs: percentile(delaysMs, 0.5),
    cpuMs: cpuMs - before.cpuMs,
    queryMs,
  };
}

/** Repeats a query that the gateway serves from memory. */
async function measureLongestQuery(client: GraphQLClient, ended: AbortSignal): Promise<number> {
  let longestMs = 0;
  while (!ended.aborted) {
    const sentAt = performance.now();
    await client.ask({ query: '{ topology { term } }' });
    longestMs = Math.max(longestMs, performance.now() - sentAt);
    await delay(queryIntervalMs);
  }
  return longestMs;
}

/** The value of the only field. */
function valueOf(result: GraphQLResult): Readonly<Record<string, unknown>> {
  if (result.kind !== 'data') throw new Error(`The gateway returned ${JSON.stringify(result)}`);
  return asObject(Object.values(result.data)[0]);
}
