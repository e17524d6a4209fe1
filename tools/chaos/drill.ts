import { setTimeout as delay } from 'node:timers/promises';
import { createTimeoutSignal } from '../../src/base/clock.js';
import { OperatorError } from '../../src/base/errors.js';
import { type ReplicaSetObserver, waitForView } from '../../src/replicaset/replica-set.js';
import type { ReplicaSetView } from '../../src/replicaset/view.js';
import type { EmployeesApi } from '../testkit/employees-api.js';
import { waitFor } from '../testkit/wait-for.js';
import { checkReplication } from './checks/check-view.js';
import type { ClientPool } from './client-pool.js';
import type { InjectedFault, Injector } from './faults/injector.js';
import type { Target } from './open-cluster.js';
import { findKillBlocker } from './precheck.js';

/** An observation for the timeline. */
export interface TimelineEvent {
  /** Monotonic milliseconds. */
  readonly at: number;
  readonly what: string;
  readonly severity: 'neutral' | 'bad' | 'good';
}

/** What a schedule works with. */
export interface RunContext {
  readonly cluster: Target['cluster'];
  readonly observer: ReplicaSetObserver;
  readonly api: EmployeesApi;
  readonly clients: ClientPool;
  readonly injector: Injector;
  readonly signal: AbortSignal;
  /** Steps of the schedule that failed. */
  readonly problems: string[];
  /** The first view while a node was down. */
  degradedView: ReplicaSetView | null;
  readonly record: (what: string, severity?: TimelineEvent['severity']) => void;
  readonly setPhase: (phase: string | (() => string)) => void;
}

export interface DrillPlan {
  readonly kills: number;
  readonly kind: 'kill' | 'stop' | 'freeze';
  /** How long to write before each fault, and at least until recovery begins. */
  readonly writingMs: number;
}

/** Includes the time that an operator may need to start a node again. */
const recoveryTimeoutMs = 60_000;
/** For a cluster that has just been started. */
const startTimeoutMs = 15_000;
const electionTimeoutMs = 20_000;
const replicationTimeoutMs = 5_000;
/** Writes without which a write gap could not be measured. */
const minWrites = 20;
/** The latest acknowledged rows are those that a failover could lose; the final check reads all. */
const recentRows = 20;

/** A schedule that kills the leader when all nodes are healthy, and waits for each step of the failover. */
export async function runDrill({ kills, kind, writingMs }: DrillPlan, run: RunContext): Promise<void> {
  const { cluster, observer, clients, injector, signal, record, setPhase } = run;
  const startedAt = performance.now();
  /** Resolves to false if the condition is not met in time. */
  const reach = async (condition: (view: ReplicaSetView) => boolean, timeoutMs: number): Promise<boolean> =>
    waitForView(observer, condition, createTimeoutSignal(timeoutMs, signal)).then(
      () => true,
      () => {
        signal.throwIfAborted();
        return false;
      },
    );
  const fail = (problem: string) => void run.problems.push(problem);

  /** From the signal until the leader may return. */
  const observeFailover = async (fault: InjectedFault): Promise<void> => {
    const { leader, injectedAt } = fault;
    setPhase('waiting for a new leader');
    const isReelected = (view: ReplicaSetView) => view.leader !== null && view.leader !== leader;
    if (!(await reach(isReelected, electionTimeoutMs))) return fail(`no new leader after ${leader}`);
    fault.reelectedAt = performance.now();
    if (!(await clients.waitForWrites(minWrites, signal)))
      fail('writes are not acknowledged by the new leader');

    setPhase(`reading the latest employees from the nodes other than ${leader}`);
    const survivors = cluster.names.filter((name) => name !== leader);
    const recent = clients.writers.acknowledged.filter(({ at }) => at <= injectedAt).slice(-recentRows);
    const isStored = async () => {
      const reads = survivors.flatMap((node) => recent.map(({ id }) => run.api.salaryOf(id, { node })));
      const outcomes = await Promise.all(reads);
      return outcomes.every((outcome) => outcome.kind === 'ok' && outcome.value !== null);
    };
    const timeoutMs = replicationTimeoutMs;
    if (await waitFor('the survivors have all', isStored, { timeoutMs }).catch(() => false))
      record(
        `the last ${recent.length} employees acknowledged before are on ${survivors.join(' and ')}`,
        'good',
      );
    else
      fail(`employees acknowledged before the failure of ${leader} are missing on ${survivors.join(' or ')}`);

    setPhase(`waiting until the other nodes disconnect from ${leader}`);
    // No failure if it does not happen: a frozen node still accepts connections.
    if (await reach((view) => isDisconnected(view, leader), replicationTimeoutMs))
      record(`the other nodes have disconnected from ${leader}`);
    run.degradedView ??= observer.view;
    await delay(Math.max(0, injectedAt + writingMs - performance.now()), undefined, { signal });
  };

  for (let number = 1; number <= kills; number += 1) {
    setPhase(`fault ${number} of ${kills}: waiting until all nodes replicate`);
    if (!(await reach(isHealthy, startTimeoutMs)))
      throw new OperatorError('Nothing was killed', [
        findKillBlocker(observer.view) ?? 'not all nodes replicate: see npm run topology',
      ]);
    setPhase(`fault ${number} of ${kills}: writing`);
    await delay(writingMs, undefined, { signal });
    if (!(await clients.waitForWrites(minWrites, signal)))
      throw new OperatorError('Nothing was killed', ['writes are not acknowledged']);

    const leader = checkLeader(observer.view);
    await cluster.locate?.(leader);
    // Again after the last wait: from here to the signal everything is synchronous.
    if (checkLeader(observer.view) !== leader)
      throw new OperatorError('Nothing was killed', ['the leader changed']);
    const at = performance.now() - startedAt;
    const planned = {
      number,
      at,
      kind,
      durationMs: writingMs,
      victim: 'leader',
      link: null,
      amount: 0,
    } as const;
    await injector.inject(planned, leader, observeFailover);
    setPhase(`waiting until ${leader} replicates again`);
    if (!(await reach(isHealthy, recoveryTimeoutMs))) return fail(`${leader} does not replicate again`);
    record('all nodes replicate', 'good');
  }
  await delay(writingMs, undefined, { signal });
}

/** @throws OperatorError if the leader must not be killed */
function checkLeader(view: ReplicaSetView): string {
  const blocker = findKillBlocker(view);
  if (blocker !== null || view.leader === null)
    throw new OperatorError('Nothing was killed', [blocker ?? 'there is no leader']);
  return view.leader;
}

const statusesOf = ({ nodes }: ReplicaSetView) =>
  nodes.flatMap(({ reach, status }) => (reach === 'reachable' && status !== null ? [status] : []));

const isHealthy = (view: ReplicaSetView): boolean =>
  view.leader !== null &&
  statusesOf(view).length === view.nodes.length &&
  statusesOf(view).flatMap(checkReplication).length === 0;

const isDisconnected = (view: ReplicaSetView, name: string): boolean =>
  statusesOf(view)
    .filter((status) => status.name !== name)
    .every(({ replication }) =>
      replication.some(({ peer, upstream }) => peer === name && upstream?.status === 'disconnected'),
    );
