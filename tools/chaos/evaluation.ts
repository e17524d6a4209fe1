import { checkAdds } from '../testkit/check-adds.js';
import type { Outcome } from '../testkit/history.js';
import { type BatchRead, checkBatches } from './checks/check-batches.js';
import { checkCounters } from './checks/check-counters.js';
import { type FeedHistory, checkFeed } from './checks/check-feed.js';
import { checkExplanations, explainFaults } from './faults/check-leadership.js';
import { checkLiveQuery } from './checks/check-live-queries.js';
import { checkProgress, leavesMajority } from './faults/check-progress.js';
import { checkReferences } from './checks/check-references.js';
import {
  type StoredShop,
  checkCascades,
  checkLimits,
  checkPayments,
  checkTransfers,
  checkUpserts,
} from './checks/check-shop.js';
import { checkSubscribers } from './checks/check-subscribers.js';
import type { Check } from './checks/check.js';
import { describeViolation } from './checks/explain-violation.js';
import { type RegisterOperation, checkRegister } from './checks/linearizability.js';
import type { Action } from './checks/action.js';
import { counterPosition } from './clients/counters.js';
import { registerPosition } from './clients/registers.js';
import { writerPosition } from './clients/writers.js';
import type { FinalState, RowsByNode } from './final-state.js';
import { listSeries, type Run } from './run.js';
import { measurePauses, measureWriteGaps } from './faults/write-gaps.js';

/** A response arrives within 50 ms of the deadline; the rest is for clients that share the CPU with all nodes. */
const graceMs = 500;

/** Compares the responses that clients received with the final state of the nodes. */
export function evaluate(run: Run): readonly Check[] {
  const { finalState } = run;
  return [
    ...(finalState.kind === 'read'
      ? checkFinalState(run, finalState)
      : [{ name: 'final state', basis: 'rows of each node', problems: [finalState.problem] }]),
    ...(run.feed === null ? [] : [checkLiveLists(run, run.feed)]),
    ...(run.liveQueries.length === 0 ? [] : [checkLiveQueries(run)]),
    checkOrder(run),
    checkResponses(run),
    checkAccounting(run),
    ...(run.mode === 'chaos' && !run.engine.startsWith('Tarantool 2.') ? [checkWriteGaps(run)] : []),
    {
      name: 'service',
      basis: 'writes, and reads and lists of each consistency, at the end',
      problems: run.brokenRequests.map((kind) => `${kind} fail`),
    },
    {
      name: 'node errors',
      basis: `exits of nodes, and their logs${run.logErrors.repairs === 0 ? '' : `; ${run.logErrors.repairs} repairs by a restart`}`,
      problems: [...run.deaths, ...run.logErrors.lines],
    },
    checkFailovers(run),
    checkLeadershipEvents(run),
    checkTimedWriters(run),
    ...run.lighter.checks,
    run.comparison,
    ...run.rebuildChecks,
    ...run.taskChecks,
    ...run.largeChecks,
    ...run.sumChecks,
    ...(run.archive?.checks ?? []),
  ];
}

/** Checks that need the rows of each node. */
function checkFinalState(
  run: Run,
  { rows, references, shops, topology, healthyAfterMs, problems }: Extract<FinalState, { kind: 'read' }>,
): readonly Check[] {
  const { writers, subscribers } = run.clients;
  const adds = checkAdds(
    operationsOf(run, 'add'),
    new Map([...rowsAt(rows, writerPosition)].map(([node, own]) => [node, own.map(({ name }) => name)])),
  );
  const increments = operationsOf(run, 'counter');
  const departmentSteps = operationsOf(run, 'department');
  return [
    { name: 'lost', basis: `${adds.acknowledged} acknowledged additions on each node`, problems: adds.lost },
    {
      name: 'duplicated',
      basis: 'names and idempotency keys',
      problems: [...adds.duplicated, ...writers.duplicates],
    },
    {
      name: 'falsely rejected',
      basis: 'writes reported as not applied',
      problems: adds.falselyRejected,
    },
    {
      name: 'diverged',
      basis: 'rows of each node compared with the others',
      problems: [...adds.diverged, ...adds.unrequested],
    },
    { name: 'missed', basis: `${writers.reads} reads of acknowledged employees`, problems: writers.missed },
    checkFinalRegisters(run, rows),
    {
      name: 'counters',
      basis: `${increments.length} increments`,
      problems: checkCounters(increments, salariesAt(rows, counterPosition)),
    },
    checkAllBatches(run, rows),
    {
      name: 'references',
      basis: `${departmentSteps.length} operations on departments and their employees`,
      problems: checkReferences(departmentSteps, references),
    },
    ...(shops.size === 0 ? [] : checkShops(run, shops)),
    {
      name: 'subscribers',
      basis: `${subscribers.flatMap(({ subscriptions }) => subscriptions.flat()).length} events at ${subscribers.length} subscribers`,
      problems: [
        ...checkSubscribers(subscribers, topology),
        ...subscribers.flatMap(({ name, disconnects }) =>
          disconnects.map((reason) => `${name} was disconnected: ${reason}`),
        ),
      ],
    },
    {
      name: 'topology',
      basis: `all nodes replicate ${healthyAfterMs === null ? 'not in time' : `after ${(healthyAfterMs / 1000).toFixed(1)} s`}`,
      problems,
    },
  ];
}

function checkShops(run: Run, shops: ReadonlyMap<string, StoredShop>): readonly Check[] {
  const operations = operationsOf(run, 'shop');
  const count = (kind: string) => operations.filter(({ step }) => step.kind === kind).length;
  const orders = `${count('add order')} orders with their items, ${count('remove order')} removals`;
  const reviews = `${count('add review')} additions up to a count, ${count('remove review')} removals`;
  return [
    { name: 'transfers', basis: `${count('transfer')} transactions`, check: checkTransfers },
    { name: 'upserts', basis: `${count('upsert')} upserts, two at once of each value`, check: checkUpserts },
    { name: 'cascades', basis: orders, check: checkCascades },
    { name: 'payments', basis: `${count('payment')} serializable mutations`, check: checkPayments },
    { name: 'limits', basis: reviews, check: checkLimits },
  ].map(({ name, basis, check }) => ({
    name,
    basis,
    problems: [...shops].flatMap(([node, stored]) =>
      Array.from(check(operations, stored), (problem) => `${node}: ${problem}`),
    ),
  }));
}

function checkLiveLists({ history }: Run, feed: FeedHistory): Check {
  const subscribers = feed.lists.map(({ subscriber }) => subscriber);
  const events = subscribers.reduce((sum, { changes }) => sum + changes.length, 0);
  const reconnects = subscribers.reduce((sum, each) => sum + each.reconnects, 0);
  return {
    name: 'changes',
    basis: `${subscribers[0]?.changes.length} changes, as ${events} events at ${subscribers.length} subscribers with ${reconnects} reconnects`,
    problems: checkFeed(feed, history.operations),
  };
}

function checkLiveQueries({ liveQueries }: Run): Check {
  const results = liveQueries.flatMap((query) => query.results);
  const snapshots = results.filter(({ isSnapshot }) => isSnapshot).length;
  const reconnects = liveQueries.reduce((sum, query) => sum + query.reconnects, 0);
  return {
    name: 'live queries',
    basis: `${results.length} results, ${snapshots} of them snapshots, at ${liveQueries.length} clients with ${reconnects} reconnects`,
    problems: liveQueries.flatMap((query) =>
      Array.from(checkLiveQuery(query), (problem) => `${query.name}: ${problem}`),
    ),
  };
}

function checkFailovers(run: Run): Check {
  const series = listSeries(run);
  const basis = `${series.flatMap(({ faults }) => faults).length} faults`;
  return { name: 'failover', basis, problems: series.flatMap(({ problems }) => problems) };
}

function checkLeadershipEvents(run: Run): Check {
  const events = run.clients.subscribers[0]?.subscriptions.flat() ?? [];
  const explained = explainFaults(measurePauses(run), events);
  const differences = explained.map(({ leaderlessMs, pauseMs }) => Math.abs(leaderlessMs - pauseMs));
  const worstMs = Math.round(Math.max(0, ...differences));
  return {
    name: 'leadership',
    basis: `cause and duration of ${explained.length} losses of the leader, at most ${worstMs} ms off the pause`,
    problems: [...checkExplanations(explained)],
  };
}

function checkTimedWriters(run: Run): Check {
  const writers = listSeries(run).map(({ writer }) => writer);
  const failed = writers.reduce((sum, { failedRequests }) => sum + failedRequests, 0);
  return {
    name: 'timed writes',
    basis: `${writers.flatMap(({ writes }) => writes).length} increments`,
    problems: [
      ...writers.flatMap(({ problems }) => problems),
      ...(run.mode === 'drill' && failed > 0 ? [`${failed} requests failed`] : []),
    ],
  };
}

/** A write of any client counts as progress. */
function checkWriteGaps({ faults, api, endedAt }: Run): Check {
  const gaps = measureWriteGaps(faults, api.acknowledgedAt, endedAt);
  return {
    name: 'progress',
    basis: `writes during ${gaps.filter(leavesMajority).length} faults that left a healthy majority`,
    problems: [...checkProgress(gaps)],
  };
}

/** The drill leaves a majority: no request may fail then. */
function checkResponses({ api, mode, requestTimeoutMs }: Run): Check {
  const { byCode, failed, unexpected, slowestMs } = api.responses;
  const total = [...byCode.values()].reduce((sum, count) => sum + count, 0);
  return {
    name: 'responses',
    basis: `${total} requests, each with a response by its deadline`,
    problems: [
      ...unexpected,
      ...(mode === 'drill' && failed > 0 ? [`${failed} requests failed`] : []),
      ...(slowestMs <= requestTimeoutMs + graceMs
        ? []
        : [`the slowest took ${Math.round(slowestMs)} ms of ${requestTimeoutMs}`]),
    ],
  };
}

/** Each request that the gateway accepted has ended in exactly one way. */
function checkAccounting({ counts: { requests, buffer } }: Run): Check {
  const { completed, failed, expired, cancelled, accepted, inFlight } = requests;
  const left = buffer.buffered - buffer.drained - buffer.expired - buffer.cancelled - buffer.aborted;
  return {
    name: 'accounting',
    basis: `${accepted} accepted = ${completed} completed + ${failed} failed + ${expired} expired + ${cancelled} cancelled; ${buffer.buffered} were queued`,
    problems: [
      ...(inFlight === 0 ? [] : [`${inFlight} requests never ended`]),
      ...(left === 0 && buffer.waiting === 0 ? [] : [`${left} requests never left the queue`]),
    ],
  };
}

function checkOrder({ history, clients }: Run): Check {
  const byRegister = registersOf(history);
  const problems = [...byRegister].flatMap(([name, own]) => {
    const result = checkRegister(own, clients.registers.initials.get(name) ?? 0);
    if (result.kind === 'linearizable') return [];
    return result.kind === 'undecided'
      ? [`${name}: too many orders to try them all`]
      : [describeViolation(name, own, result)];
  });
  const count = [...byRegister.values()].reduce((sum, own) => sum + own.length, 0);
  return {
    name: 'linearizability',
    basis: `${count} operations on ${byRegister.size} registers, LEADER and LINEARIZABLE reads`,
    problems,
  };
}

/** The final value of each register counts as one more read, on every node. */
function checkFinalRegisters({ history, clients, endedAt }: Run, rows: RowsByNode): Check {
  const byRegister = registersOf(history);
  const found = salariesAt(rows, registerPosition);
  const problems = [...byRegister].flatMap(([name, own]) =>
    [...found].flatMap(([node, values]) => {
      const last: RegisterOperation = {
        client: node,
        action: { kind: 'read' },
        invokedAt: endedAt,
        completedAt: endedAt + 1,
        outcome: { kind: 'ok', value: values.get(name) ?? null },
      };
      const result = checkRegister([...own, last], clients.registers.initials.get(name) ?? 0);
      return result.kind === 'violated' && result.firstViolation === last
        ? [`${name} is ${values.get(name) ?? 'missing'} on ${node}, which no order explains`]
        : [];
    }),
  );
  return { name: 'final values', basis: `${byRegister.size} registers on ${rows.size} nodes`, problems };
}

function checkAllBatches(run: Run, rows: RowsByNode): Check {
  const batches = operationsOf(run, 'batch');
  const finalReads = [...rows.values()].flatMap((all) => {
    const counts = new Map<string, number>();
    for (const { position } of all) counts.set(position, (counts.get(position) ?? 0) + 1);
    return batches.map(({ name }): BatchRead => {
      return { name, found: counts.get(name) ?? 0, invokedAt: run.endedAt, source: 'final state' };
    });
  });
  const reads = [...run.clients.batches.reads, ...finalReads];
  return {
    name: 'batches',
    basis: `${batches.length} batches, ${reads.length} reads of them`,
    problems: checkBatches(batches, reads),
  };
}

type OfWorkload<W extends Action['workload']> = Extract<Action, { workload: W }> & {
  readonly outcome: Outcome;
  readonly invokedAt: number;
  readonly completedAt: number | null;
};

function operationsOf<W extends Action['workload']>({ history }: Run, workload: W): readonly OfWorkload<W>[] {
  const matches = (action: Action): action is Extract<Action, { workload: W }> =>
    action.workload === workload;
  return history.operations.flatMap(({ action, outcome, invokedAt, completedAt }) =>
    matches(action) ? [{ ...action, outcome, invokedAt, completedAt }] : [],
  );
}

function registersOf(history: Run['history']): ReadonlyMap<string, readonly RegisterOperation[]> {
  const byRegister = new Map<string, RegisterOperation[]>();
  for (const operation of history.operations) {
    const { action } = operation;
    if (action.workload !== 'register') continue;
    const own = byRegister.get(action.register) ?? [];
    own.push({ ...operation, action: action.step });
    byRegister.set(action.register, own);
  }
  return byRegister;
}

const rowsAt = (rows: RowsByNode, position: string): RowsByNode =>
  new Map([...rows].map(([node, all]) => [node, all.filter((row) => row.position === position)]));

const salariesAt = (rows: RowsByNode, position: string): ReadonlyMap<string, ReadonlyMap<string, number>> =>
  new Map(
    [...rowsAt(rows, position)].map(([node, own]) => [
      node,
      new Map(own.map(({ name, salary }) => [name, salary])),
    ]),
  );
