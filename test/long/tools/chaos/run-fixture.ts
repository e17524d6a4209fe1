import { vi } from 'vitest';
import type { StoredShop } from '../../../../tools/chaos/checks/check-shop.js';
import type { ReceivedEvent } from '../../../../tools/chaos/checks/check-subscribers.js';
import { Batches } from '../../../../tools/chaos/clients/batches.js';
import type { Action } from '../../../../tools/chaos/checks/action.js';
import { Registers } from '../../../../tools/chaos/clients/registers.js';
import { SubscriptionRecorder } from '../../../../tools/chaos/clients/subscription-recorder.js';
import { Writers } from '../../../../tools/chaos/clients/writers.js';
import type { InjectedFault } from '../../../../tools/chaos/faults/injector.js';
import type { Run } from '../../../../tools/chaos/run.js';
import type { PlannedFault } from '../../../../tools/chaos/faults/schedule.js';
import { EmployeesApi, type StoredReferences } from '../../../../tools/testkit/employees-api.js';
import { GraphQLClient } from '../../../../tools/testkit/graphql-client.js';
import type { Outcome } from '../../../../tools/testkit/history.js';
import { History } from '../../../../tools/testkit/history.js';

export function injected(
  injectedAt: number,
  planned: Partial<PlannedFault> = {},
  changes: Partial<InjectedFault> = {},
): InjectedFault {
  const kill = {
    number: 1,
    at: 0,
    kind: 'kill',
    durationMs: 0,
    victim: 'leader',
    link: null,
    amount: 0,
  } as const;
  return {
    planned: { ...kill, ...planned },
    target: 'a',
    leader: 'a',
    injectedAt,
    reelectedAt: null,
    replacedAt: null,
    wasHealthy: true,
    recoveredAt: null,
    ...changes,
  };
}

export function received(
  at: number,
  fields: Pick<ReceivedEvent, 'sequence' | 'kind' | 'term' | 'leader'> & Partial<ReceivedEvent>,
): ReceivedEvent {
  return { at, observedAt: at, cause: null, leaderlessMs: null, ...fields };
}

export interface FixtureOptions {
  readonly adds?: Readonly<Record<string, Outcome>>;
  /** Names on each node. */
  readonly rows?: Readonly<Record<string, readonly string[]>>;
  readonly references?: ReadonlyMap<string, StoredReferences>;
  readonly shops?: ReadonlyMap<string, StoredShop>;
  /** Codes of responses that are not ok. */
  readonly errors?: readonly string[];
  /** True if no client has sent anything. */
  readonly isIdle?: boolean;
}

const ok: Outcome = { kind: 'ok', value: 1 };

const otherActions: readonly Action[] = [
  { workload: 'register', register: 'register', step: { kind: 'write', value: 1 } },
  { workload: 'register', register: 'register', step: { kind: 'read' } },
  { workload: 'counter', counter: 'counter' },
  { workload: 'batch', name: 'batch', size: 1 },
];
/** The effects of `otherActions`. */
const otherRows = [
  { id: 101, name: 'register', position: 'Register', salary: 1 },
  { id: 102, name: 'counter', position: 'Counter', salary: 1 },
  { id: 103, name: 'in the batch', position: 'batch', salary: 1 },
];

/** A drill on the nodes of an operator: `a` is killed at 10,000 ms and `b` elected 14 ms later. All is right, unless the options differ. */
export async function createRun(options: FixtureOptions = {}, changes: Partial<Run> = {}): Promise<Run> {
  const { isIdle = false, adds = isIdle ? {} : { one: ok, two: ok }, errors = [] } = options;
  const rows = options.rows ?? { a: Object.keys(adds), b: Object.keys(adds), c: Object.keys(adds) };
  const client = new GraphQLClient('http://127.0.0.1:1');
  client.ask = async () => {
    const code = errors[requests++];
    return code === undefined
      ? { kind: 'data', data: { result: null } }
      : { kind: 'refused', code, problems: [] };
  };
  let requests = 0;
  const api = new EmployeesApi(client, 10_000);
  for (const _ of errors) await api.remove(1, 'key');

  const history = new History<Action>(() => 1);
  for (const [name, outcome] of Object.entries(adds))
    history.begin('writer', { workload: 'add', name })(outcome);
  const context = { api, history, random: () => 0, signal: AbortSignal.abort() };
  const clients = {
    writers: new Writers(context),
    registers: new Registers(context),
    batches: new Batches(context),
  };
  if (!isIdle) {
    await api.salaryOf(1, { consistency: 'LEADER' });
    vi.spyOn(clients.writers, 'reads', 'get').mockReturnValue(1);
    clients.batches.reads.push({ name: 'batch', found: 1, invokedAt: 2, source: 'leader' });
    for (const action of otherActions) history.begin('client', action)(ok);
  }
  const subscriber = new SubscriptionRecorder('subscriber', client);
  const events: readonly ReceivedEvent[] = [
    received(8_900, { sequence: 1, kind: 'CURRENT', term: 6, leader: 'a' }),
    received(10_001, { sequence: 2, kind: 'LOST', term: 6, leader: null, cause: 'DIED' }),
    received(10_014, { sequence: 3, kind: 'ELECTED', term: 7, leader: 'b', cause: 'DIED', leaderlessMs: 14 }),
  ];
  if (!isIdle) subscriber.subscriptions.push([...events]);
  const none = {
    refused: 0,
    waitingBytes: 0,
    buffered: 0,
    drained: 0,
    expired: 0,
    cancelled: 0,
    aborted: 0,
    waiting: 0,
  };
  return {
    mode: 'drill',
    isPrivate: false,
    isInterrupted: false,
    plannedFaults: [],
    load: 'clients',
    leadershipEvents: events,
    writer: {
      writes: [{ sentAt: 1, answeredAt: 2, outcome: ok }],
      endedAt: 12_800,
      failedRequests: 0,
      problems: [],
    },
    lighter: { series: [], limitsMs: [], checks: [], megabytes: 0 },
    clusterName: 'replicaset001',
    engine: 'Tarantool 3.3.0',
    faults: [injected(10_000, {}, { reelectedAt: 10_014, recoveredAt: 11_000 })],
    events: [{ at: 11_800, what: 'all nodes replicate', severity: 'good' }],
    problems: [],
    degradedView: null,
    history,
    clients: {
      ...clients,
      counterId: 1,
      subscribers: isIdle ? [] : [subscriber],
      finished: Promise.resolve(),
      waitForWrites: async () => true,
      unsubscribe: async () => undefined,
    },
    api,
    endedAt: 12_800,
    requestTimeoutMs: 10_000,
    finalState: {
      kind: 'read',
      rows: new Map(
        Object.entries(rows).map(([node, names]) => [
          node,
          [
            ...names.map((name, id) => ({ id, name, position: 'Added', salary: 1 })),
            ...(isIdle ? [] : otherRows),
          ],
        ]),
      ),
      references: options.references ?? new Map(),
      shops: options.shops ?? new Map(),
      topology: { leader: 'b', term: 7, unreachable: [] },
      healthyAfterMs: 800,
      problems: [],
    },
    counts: {
      requests: { refused: 0, accepted: 2, completed: 2, failed: 0, expired: 0, cancelled: 0, inFlight: 0 },
      buffer: none,
    },
    feed: null,
    rebuildChecks: [],
    taskChecks: [],
    largeChecks: [],
    backupChecks: [],
    sumChecks: [],
    comparison: { name: 'same rows', examined: 5, basis: '3 nodes have the same rows', problems: [] },
    archive: null,
    liveQueries: [],
    elections: 1,
    finalRequests: [{ kind: 'writes', hasWorked: true }],
    nodeErrors: { name: 'node errors', examined: 0, basis: '', problems: [] },
    remainingRows: 0,
    ...changes,
  };
}
