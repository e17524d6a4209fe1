import { randomUUID } from 'node:crypto';
import { setTimeout as delay } from 'node:timers/promises';
import { z } from 'zod';
import type { NodeStatus } from '../../src/tarantool/node-status.js';
import type { EmployeesApi, StoredEmployee, StoredReferences } from '../testkit/employees-api.js';
import type { GraphQLClient } from '../testkit/graphql-client.js';
import type { History } from '../testkit/history.js';
import { waitFor } from '../testkit/wait-for.js';
import type { StoredShop } from './checks/check-shop.js';
import { type SeenTopology, checkView } from './checks/check-view.js';
import type { Action } from './checks/action.js';
import { counterPosition } from './clients/counters.js';
import { readShop } from './clients/shop.js';
import type { TargetCluster } from './faults/running-cluster.js';

export type RowsByNode = ReadonlyMap<string, readonly StoredEmployee[]>;

/** The cluster after recovery, when no client writes any more. */
export type FinalState =
  | {
      readonly kind: 'read';
      readonly rows: RowsByNode;
      /** By node; both are empty unless the cluster is private. */
      readonly references: ReadonlyMap<string, StoredReferences>;
      readonly shops: ReadonlyMap<string, StoredShop>;
      readonly topology: SeenTopology;
      /** Time from the last recovery until all nodes replicated; null if they did not in time. */
      readonly healthyAfterMs: number | null;
      readonly problems: readonly string[];
    }
  | { readonly kind: 'unreadable'; readonly problem: string };

interface FinalStateDeps {
  readonly cluster: TargetCluster;
  readonly api: EmployeesApi;
  readonly client: GraphQLClient;
  readonly history: History<Action>;
  readonly isPrivate: boolean;
  readonly recoveredAt: number;
  readonly requestTimeoutMs: number;
}

/** For all nodes to replicate again: several of their own retries. */
const healthyTimeoutMs = 30_000;
/** At least this long, for replication that broke under the load of the last reads. */
const minHealthyTimeoutMs = 3_000;
const topologyTimeoutMs = 5_000;
const equalTimeoutMs = 15_000;
const pollMs = 50;
const removalConcurrency = 16;
const removalTimeoutMs = 120_000;

/** Waits until all nodes replicate and no write can be applied any more, then reads every node. Never rejects. */
export async function readFinalState(deps: FinalStateDeps): Promise<FinalState> {
  try {
    const { healthyAfterMs } = await waitUntilHealthy(deps);
    await waitForDeadlines(deps);
    const { cluster, api, isPrivate } = deps;
    const rows = await readEqual(cluster, (node) => api.allOn(node));
    const references: ReadonlyMap<string, StoredReferences> = isPrivate
      ? await readEqual(cluster, (node) => api.referencesOn(node))
      : new Map();
    const shops: ReadonlyMap<string, StoredShop> = isPrivate
      ? await readEqual(cluster, (node) => readShop(api, node))
      : new Map();
    const { topology, problems } = await waitUntilHealthy(deps);
    return { kind: 'read', rows, references, shops, topology, healthyAfterMs, problems };
  } catch (error) {
    return { kind: 'unreadable', problem: String(error) };
  }
}

/** A kind of request that was tried on the recovered cluster. */
export interface FinalRequest {
  readonly kind: string;
  readonly hasWorked: boolean;
}

/** Tries each kind of read. A read works if it finds the counter. */
export async function tryReads(api: EmployeesApi, counterId: number): Promise<readonly FinalRequest[]> {
  const requests: FinalRequest[] = [];
  for (const consistency of ['LEADER', 'LINEARIZABLE', 'REPLICA'] as const) {
    const outcome = await api.salaryOf(counterId, { consistency });
    const count = await api.countOf(counterPosition, { consistency });
    requests.push(
      { kind: `${consistency} reads by id`, hasWorked: outcome.kind === 'ok' && outcome.value !== null },
      { kind: `${consistency} lists`, hasWorked: count === 1 },
    );
  }
  return requests;
}

/** Compares the gateway's topology with the statuses of the nodes until there is no problem, or the time is up. */
async function waitUntilHealthy({ cluster, client, recoveredAt }: FinalStateDeps) {
  const giveUpAt = Math.max(recoveredAt + healthyTimeoutMs, performance.now() + minHealthyTimeoutMs);
  for (;;) {
    const [topology, statuses] = await Promise.all([readTopology(client), cluster.truth()]);
    const problems = checkView(topology, statuses, cluster.names);
    const now = performance.now();
    if (problems.length === 0) return { topology, problems, healthyAfterMs: Math.round(now - recoveredAt) };
    if (now >= giveUpAt) return { topology, problems, healthyAfterMs: null };
    await delay(pollMs);
  }
}

async function readTopology(client: GraphQLClient): Promise<SeenTopology> {
  const query = '{ topology { term leader { name } nodes { name reachable } } }';
  const result = await client.ask({ query, signal: AbortSignal.timeout(topologyTimeoutMs) });
  if (result.kind !== 'data') throw new Error(`The gateway does not return its topology: ${result.kind}`);
  const { term, leader, nodes } = topologyFields.parse(result.data['topology']);
  const unreachable = nodes.filter(({ reachable }) => !reachable).map(({ name }) => name);
  return { term, leader: leader?.name ?? null, unreachable };
}

const topologyFields = z.object({
  term: z.number(),
  leader: z.object({ name: z.string() }).nullable(),
  nodes: z.array(z.object({ name: z.string(), reachable: z.boolean() })),
});

/** A write of unknown outcome can be applied until its deadline. */
async function waitForDeadlines({ history, requestTimeoutMs }: FinalStateDeps): Promise<void> {
  const unknown = history.operations.filter(({ outcome }) => outcome.kind === 'unknown');
  const lastAt = unknown.reduce(
    (last, { completedAt, invokedAt }) => Math.max(last, completedAt ?? invokedAt),
    0,
  );
  await delay(Math.min(requestTimeoutMs, Math.max(0, lastAt + requestTimeoutMs - performance.now())));
}

/** What `read` returns for each reachable node, once all are equal; the last results if that takes too long. */
async function readEqual<T>(
  cluster: TargetCluster,
  read: (node: string) => Promise<T>,
): Promise<ReadonlyMap<string, T>> {
  const giveUpAt = performance.now() + equalTimeoutMs;
  const names = (await cluster.truth()).map(({ name }: NodeStatus) => name);
  for (;;) {
    const isLast = performance.now() >= giveUpAt;
    try {
      const results = new Map<string, T>();
      for (const name of names) results.set(name, await read(name));
      const texts = new Set([...results.values()].map((own) => JSON.stringify(own)));
      if (texts.size === 1 || isLast) return results;
    } catch (error) {
      if (isLast) throw error;
    }
    await delay(pollMs);
  }
}

/** Removes the rows of a run from a cluster that stays; resolves to the number that is left, null if it is unknown. */
export async function removeRows(
  api: EmployeesApi,
  findLeader: () => Promise<string | null>,
): Promise<number | null> {
  const giveUpAt = performance.now() + removalTimeoutMs;
  const readRows = async () => api.allOn(await waitFor('a leader is elected', findLeader));
  try {
    for (;;) {
      const rows = [...(await readRows())];
      if (rows.length === 0 || performance.now() >= giveUpAt) return rows.length;
      const removeSome = async () => {
        for (let row = rows.pop(); row !== undefined && performance.now() < giveUpAt; row = rows.pop())
          await api.remove(row.id, randomUUID());
      };
      await Promise.all(Array.from({ length: removalConcurrency }, removeSome));
    }
  } catch {
    return null;
  }
}
