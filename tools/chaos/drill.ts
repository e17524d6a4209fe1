import { setTimeout as delay } from 'node:timers/promises';
import { OperatorError } from '../../src/base/errors.js';
import type { ReplicaSetView } from '../../src/replicaset/view.js';
import { waitFor } from '../testkit/wait-for.js';
import { checkReplication } from './checks/check-view.js';
import type { InjectedFault } from './faults/injector.js';
import { findKillBlocker } from './precheck.js';
import type { ClientsContext, RunContext } from './run-context.js';

export interface DrillPlan {
  /** Under each load. */
  readonly kills: number;
  readonly kind: 'kill' | 'stop' | 'freeze';
  /** How long to write before each fault, and at least until recovery begins. */
  readonly writingMs: number;
  readonly measuresHalfLoad: boolean;
  readonly measuresLimit: boolean;
  /** The size of the rows that each node gets before the first fault. */
  readonly megabytes: number;
}

interface DrillSteps {
  /** Runs while the former leader is still down. */
  readonly afterElection?: (fault: InjectedFault) => Promise<void> | void;
  /** Runs when all nodes replicate again. */
  readonly afterRecovery?: () => Promise<void> | void;
}

/** Includes the time that an operator may need to start a node again. */
const recoveryTimeoutMs = 60_000;
/** For a cluster that has just been started. */
const startTimeoutMs = 15_000;
const electionTimeoutMs = 20_000;
const replicationTimeoutMs = 5_000;
/** The drill asks no process for this long after a signal, so that it takes no CPU time from the failover. */
const silenceMs = 150;
const maxJitterMs = 10;
/** Writes without which a write gap could not be measured. */
const minWrites = 20;
/** The latest acknowledged rows are those that a failover could lose; the final check reads all. */
const recentRows = 20;

const notKilled = 'The leader was not killed';

/** A schedule that kills the leader when all nodes are healthy, and waits for each step of the failover. */
export async function runDrill(plan: DrillPlan, run: RunContext, steps: DrillSteps = {}): Promise<void> {
  const { kills, kind, writingMs } = plan;
  const { injector, signal, record, setPhase } = run;
  const startedAt = performance.now();

  for (let number = 1; number <= kills; number += 1) {
    const leader = await prepareKill(`fault ${number} of ${kills}`, writingMs, run);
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
    // `prepareKill` returns only the leader of healthy nodes.
    await injector.inject(planned, { leader, wasHealthy: true }, (fault) =>
      observeFailover(fault, run, steps),
    );

    setPhase(`waiting until ${leader} replicates again`);
    if (!(await waitForView(run, isHealthy, recoveryTimeoutMs))) {
      run.problems.push(`${leader} does not replicate again`);
      return;
    }
    record('all nodes replicate', 'good');
    await steps.afterRecovery?.();
  }
  await delay(writingMs, undefined, { signal });
}

/** Resolves to the leader when it may be killed. Rejects with OperatorError if it may not. */
async function prepareKill(title: string, writingMs: number, run: RunContext): Promise<string> {
  const { cluster, gateway, writer, signal, setPhase } = run;
  setPhase(`${title}: waiting until all nodes replicate`);
  if (!(await waitForView(run, isHealthy, startTimeoutMs)))
    throw new OperatorError(notKilled, [
      findKillBlocker(await gateway.readView()) ?? 'not all nodes replicate: see npm run topology',
    ]);

  setPhase(`${title}: writing`);
  await delay(writingMs, undefined, { signal });
  if (!(await writer.waitForWrites(minWrites)))
    throw new OperatorError(notKilled, ['writes are not acknowledged']);

  const leader = checkLeader(await gateway.readView());
  await cluster.locate?.(leader);
  if (checkLeader(await gateway.readView()) !== leader)
    throw new OperatorError(notKilled, ['the leader changed']);
  // The gateway answers between its other work, so a signal right after that answer would always meet the same phase of the load.
  await delay(Math.random() * maxJitterMs, undefined, { signal });
  return leader;
}

/** From the signal until the leader may return. */
async function observeFailover(fault: InjectedFault, run: RunContext, steps: DrillSteps): Promise<void> {
  const { gateway, writer, signal, problems, record, setPhase } = run;
  const { leader, injectedAt, planned } = fault;
  setPhase('waiting for a new leader');
  await delay(silenceMs, undefined, { signal });
  const isReelected = (view: ReplicaSetView) => view.leader !== null && view.leader !== leader;
  if (!(await waitForView(run, isReelected, electionTimeoutMs))) {
    problems.push(`no new leader after ${leader}`);
    return;
  }
  fault.reelectedAt = await gateway.findReplacement(fault);
  if (!(await writer.waitForWrites(minWrites)))
    problems.push('writes are not acknowledged by the new leader');
  await steps.afterElection?.(fault);

  setPhase(`waiting until the other nodes disconnect from ${leader}`);
  // No failure if it does not happen: a frozen node still accepts connections.
  if (await waitForView(run, (view) => isDisconnected(view, leader), replicationTimeoutMs))
    record(`the other nodes have disconnected from ${leader}`);
  run.degradedView ??= await gateway.readView();
  await delay(Math.max(0, injectedAt + planned.durationMs - performance.now()), undefined, { signal });
}

/** Reads the employees that were acknowledged last before a fault, from the nodes that it has left. */
export async function checkSurvivors(
  { leader, injectedAt }: InjectedFault,
  run: ClientsContext,
): Promise<void> {
  const { cluster, clients, api, problems, record, setPhase } = run;
  setPhase(`reading the latest employees from the nodes other than ${leader}`);
  const survivors = cluster.names.filter((name) => name !== leader);
  const recent = clients.writers.acknowledged.filter(({ at }) => at <= injectedAt).slice(-recentRows);
  if (recent.length === 0) {
    problems.push(`no employee was acknowledged before the failure of ${leader}`);
    return;
  }

  const isStored = async () => {
    const reads = survivors.flatMap((node) => recent.map(({ id }) => api.salaryOf(id, { node })));
    const outcomes = await Promise.all(reads);
    return outcomes.every((outcome) => outcome.kind === 'ok' && outcome.value !== null);
  };
  if (
    await waitFor('the survivors have all', isStored, { timeoutMs: replicationTimeoutMs }).catch(() => false)
  )
    record(
      `the last ${recent.length} employees acknowledged before are on ${survivors.join(' and ')}`,
      'good',
    );
  else
    problems.push(
      `employees acknowledged before the failure of ${leader} are missing on ${survivors.join(' or ')}`,
    );
}

/** Resolves to false unless the view of the gateway meets the condition in time. Rejects at the signal. */
async function waitForView(
  { gateway, signal }: RunContext,
  condition: (view: ReplicaSetView) => boolean,
  timeoutMs: number,
): Promise<boolean> {
  const isOver = async () => signal.aborted || condition(await gateway.readView());
  const isReached = await waitFor('the view is as expected', isOver, { timeoutMs }).catch(() => false);
  signal.throwIfAborted();
  return isReached;
}

/** @throws OperatorError if the leader must not be killed */
function checkLeader(view: ReplicaSetView): string {
  const blocker = findKillBlocker(view);
  if (blocker !== null || view.leader === null)
    throw new OperatorError(notKilled, [blocker ?? 'there is no leader']);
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
