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
import { type Check, type Verdict, judge } from './checks/check.js';
import { describeViolation } from './checks/explain-violation.js';
import { type RegisterOperation, checkRegister } from './checks/linearizability.js';
import type { Action } from './checks/action.js';
import { countClientWork } from './client-counts.js';
import { isExaminedBy } from './faults/needed-faults.js';
import type { PlannedFault } from './faults/schedule.js';
import { counterPosition } from './clients/counters.js';
import { registerPosition } from './clients/registers.js';
import { writerPosition } from './clients/writers.js';
import type { FinalState, RowsByNode } from './final-state.js';
import { listSeries, type Run } from './run.js';
import { measurePauses, measureWriteGaps } from './faults/write-gaps.js';

/** A response arrives within 50 ms of the deadline; the rest is for clients that share the CPU with all nodes. */
const graceMs = 500;

/** Compares the responses that clients received with the final state of the nodes. Returns the checks that the run includes. */
export function evaluate(run: Run): readonly Verdict[] {
  const { finalState, isPrivate } = run;
  const isDrill = run.mode === 'drill';
  const hasFaults = !run.isInterrupted || listUncutFaults(run).length > 0;
  const losesLeaders = isDrill ? hasFaults : hasPlanned(run, isExaminedBy.leadership);
  const demandsProgress = !isDrill && !run.engine.startsWith('Tarantool 2.');
  const checks = [
    ...(finalState.kind === 'read'
      ? checkFinalState(run, finalState)
      : [{ name: 'final state', examined: 0, basis: 'rows of each node', problems: [finalState.problem] }]),
    ...(run.feed === null ? [] : [checkLiveLists(run, run.feed)]),
    ...listIf(isPrivate, checkLiveQueries(run)),
    checkOrder(run),
    checkResponses(run),
    checkAccounting(run),
    ...(demandsProgress ? listIf(hasPlanned(run, isExaminedBy.progress), checkWriteGaps(run)) : []),
    checkService(run),
    ...listIf(isPrivate, run.nodeErrors),
    ...listIf(hasFaults, checkFailovers(run)),
    ...listIf(losesLeaders, checkLeadershipEvents(run)),
    checkTimedWriters(run),
    ...run.lighter.checks,
    run.comparison,
    ...run.rebuildChecks,
    ...run.taskChecks,
    ...run.largeChecks,
    ...run.backupChecks.flatMap((check) => listIf(hasPlanned(run, isExaminedBy.backups), check)),
    ...run.sumChecks,
    ...(run.archive?.checks ?? []),
  ];
  return checks.map(judge);
}

/** A check that the run does not include is listed only if it has found a problem nevertheless. */
const listIf = (isIncluded: boolean, check: Check): readonly Check[] =>
  isIncluded || check.problems.length > 0 ? [check] : [];

/** Returns the faults of an interrupted run, but for the last, which the interruption can have cut short. */
const listUncutFaults = (run: Run): readonly PlannedFault[] =>
  listSeries(run)
    .flatMap(({ faults }) => faults.map(({ planned }) => planned))
    .slice(0, -1);

/** True if the schedule has such a fault. An interruption cancels the rest of the schedule. */
function hasPlanned(run: Run, matches: (fault: PlannedFault) => boolean): boolean {
  return (run.isInterrupted ? listUncutFaults(run) : run.plannedFaults).some(matches);
}

/** Checks that need the rows of each node. */
function checkFinalState(
  run: Run,
  { rows, references, shops, topology, healthyAfterMs, problems }: Extract<FinalState, { kind: 'read' }>,
): readonly Check[] {
  const { writers, subscribers } = run.clients;
  const { onAnyCluster: counts, onPrivateCluster } = countClientWork(run);
  const storedNames = new Map(
    [...rowsAt(rows, writerPosition)].map(([node, own]) => [node, own.map(({ name }) => name)]),
  );
  const storedCount = new Set([...storedNames.values()].flat()).size;
  const adds = checkAdds(operationsOf(run, 'add'), storedNames);
  const increments = operationsOf(run, 'counter');
  const departmentSteps = operationsOf(run, 'department');
  return [
    {
      name: 'lost',
      examined: countOnNodes(counts.additions, rows),
      basis: `${adds.acknowledged} acknowledged additions on each node`,
      problems: adds.lost,
    },
    {
      name: 'duplicated',
      examined: storedCount,
      basis: `names and idempotency keys of ${storedCount} stored additions`,
      problems: [...adds.duplicated, ...writers.duplicates],
    },
    {
      name: 'falsely rejected',
      examined: storedCount,
      basis: `the responses to ${storedCount} stored additions`,
      problems: adds.falselyRejected,
    },
    {
      name: 'diverged',
      examined: rows.size > 1 ? storedCount : 0,
      basis: `${storedCount} stored additions, compared between ${rows.size} nodes`,
      problems: [...adds.diverged, ...adds.unrequested],
    },
    {
      name: 'missed',
      examined: counts.employeeReads,
      basis: `${writers.reads} reads of acknowledged employees`,
      problems: writers.missed,
    },
    checkFinalRegisters(run, rows),
    {
      name: 'counters',
      examined: countOnNodes(counts.increments, rows),
      basis: `${increments.length} increments`,
      problems: checkCounters(increments, salariesAt(rows, counterPosition)),
    },
    checkAllBatches(run, rows),
    ...listIf(run.isPrivate, {
      name: 'references',
      examined: countOnNodes(onPrivateCluster.moves, references),
      basis: `${departmentSteps.length} operations on departments and their employees`,
      problems: checkReferences(departmentSteps, references),
    }),
    ...checkShops(run, shops).flatMap((check) => listIf(run.isPrivate, check)),
    {
      name: 'subscribers',
      examined: counts.events,
      basis: `${counts.events} events at ${subscribers.length} subscribers`,
      problems: [
        ...checkSubscribers(subscribers, topology),
        ...subscribers.flatMap(({ name, disconnects }) =>
          disconnects.map((reason) => `${name} was disconnected: ${reason}`),
        ),
      ],
    },
    {
      name: 'topology',
      examined: rows.size,
      basis: `all nodes replicate ${healthyAfterMs === null ? 'not in time' : `after ${(healthyAfterMs / 1000).toFixed(1)} s`}`,
      problems,
    },
  ];
}

/** Operations count only if the final state of some node was read to compare them with. */
const countOnNodes = (count: number, byNode: ReadonlyMap<string, unknown>): number =>
  byNode.size === 0 ? 0 : count;

function checkShops(run: Run, shops: ReadonlyMap<string, StoredShop>): readonly Check[] {
  const operations = operationsOf(run, 'shop');
  const done = countClientWork(run).onPrivateCluster;
  const count = (kind: string) => operations.filter(({ step }) => step.kind === kind).length;
  const orders = `${count('add order')} orders with their items, ${count('remove order')} removals`;
  const reviews = `${count('add review')} additions up to a count, ${count('remove review')} removals`;
  return [
    {
      name: 'transfers',
      examined: done.transfers,
      basis: `${count('transfer')} transactions`,
      check: checkTransfers,
    },
    {
      name: 'upserts',
      examined: done.upserts,
      basis: `${count('upsert')} upserts, two at once of each value`,
      check: checkUpserts,
    },
    { name: 'cascades', examined: done.orderRemovals, basis: orders, check: checkCascades },
    {
      name: 'payments',
      examined: done.payments,
      basis: `${count('payment')} serializable mutations`,
      check: checkPayments,
    },
    { name: 'limits', examined: done.reviews, basis: reviews, check: checkLimits },
  ].map(({ name, examined, basis, check }) => ({
    name,
    examined: countOnNodes(examined, shops),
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
    examined: events,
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
    examined: results.length,
    basis: `${results.length} results, ${snapshots} of them snapshots, at ${liveQueries.length} clients with ${reconnects} reconnects`,
    problems: liveQueries.flatMap((query) =>
      Array.from(checkLiveQuery(query), (problem) => `${query.name}: ${problem}`),
    ),
  };
}

function checkService({ finalRequests }: Run): Check {
  return {
    name: 'service',
    examined: finalRequests.length,
    basis: 'writes, and reads and lists of each consistency, at the end',
    problems: finalRequests.filter(({ hasWorked }) => !hasWorked).map(({ kind }) => `${kind} fail`),
  };
}

function checkFailovers(run: Run): Check {
  const series = listSeries(run);
  const examined = series.flatMap(({ faults }) => faults).length;
  return {
    name: 'failover',
    examined,
    basis: `${examined} faults`,
    problems: series.flatMap(({ problems }) => problems),
  };
}

function checkLeadershipEvents(run: Run): Check {
  const explained = listSeries(run).flatMap((series) =>
    explainFaults(measurePauses(series), series.leadershipEvents),
  );
  const differences = explained.flatMap(({ leaderlessMs, pauseMs }) =>
    pauseMs === null ? [] : [Math.abs(leaderlessMs - pauseMs)],
  );
  const worstMs = Math.round(Math.max(0, ...differences));
  const durations =
    differences.length === 0
      ? 'no duration, because the writer has had longer pauses'
      : `duration of ${differences.length}, at most ${worstMs} ms off the pause`;
  return {
    name: 'leadership',
    examined: explained.length,
    basis: `cause of ${explained.length} losses of the leader; ${durations}`,
    problems: [...checkExplanations(explained)],
  };
}

function checkTimedWriters(run: Run): Check {
  const writers = listSeries(run).map(({ writer }) => writer);
  const failed = writers.reduce((sum, { failedRequests }) => sum + failedRequests, 0);
  const increments = writers.flatMap(({ writes }) => writes);
  return {
    name: 'timed writes',
    examined: increments.filter(({ outcome }) => outcome.kind === 'ok').length,
    basis: `${increments.length} increments`,
    problems: [
      ...writers.flatMap(({ problems }) => problems),
      ...(run.mode === 'drill' && failed > 0 ? [`${failed} requests failed`] : []),
    ],
  };
}

/** A write of any client counts as progress. */
function checkWriteGaps({ faults, api, endedAt }: Run): Check {
  const gaps = measureWriteGaps(faults, api.acknowledgedAt, endedAt);
  const examined = gaps.filter(leavesMajority).length;
  return {
    name: 'progress',
    examined,
    basis: `writes during ${examined} faults that left a healthy majority`,
    problems: [...checkProgress(gaps)],
  };
}

/** The drill leaves a majority: no request may fail then. */
function checkResponses({ api, mode, requestTimeoutMs }: Run): Check {
  const { byCode, failed, unexpected, slowestMs } = api.responses;
  const total = [...byCode.values()].reduce((sum, count) => sum + count, 0);
  return {
    name: 'responses',
    examined: total,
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
    examined: accepted,
    basis: `${accepted} accepted = ${completed} completed + ${failed} failed + ${expired} expired + ${cancelled} cancelled; ${buffer.buffered} were queued`,
    problems: [
      ...(inFlight === 0 ? [] : [`${inFlight} requests never ended`]),
      ...(left === 0 && buffer.waiting === 0 ? [] : [`${left} requests never left the queue`]),
    ],
  };
}

function checkOrder({ history, clients }: Run): Check {
  const { registerReads, registerWrites } = countClientWork({ history, clients }).onAnyCluster;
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
    examined: Math.min(registerReads, registerWrites),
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
  return {
    name: 'final values',
    examined: countOnNodes(byRegister.size, rows),
    basis: `${byRegister.size} registers on ${rows.size} nodes`,
    problems,
  };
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
  const counts = countClientWork(run).onAnyCluster;
  return {
    name: 'batches',
    examined: Math.min(counts.batches, counts.batchReads),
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
