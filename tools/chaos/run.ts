import { randomBytes } from 'node:crypto';
import { join } from 'node:path';
import { setTimeout as delay } from 'node:timers/promises';
import { EmployeesApi } from '../testkit/employees-api.js';
import { GraphQLClient } from '../testkit/graphql-client.js';
import { History } from '../testkit/history.js';
import { PrivateCluster } from '../testkit/private-cluster.js';
import { SeededRandom } from '../testkit/random.js';
import { waitFor } from '../testkit/wait-for.js';
import { WallClocks } from '../testkit/wall-clocks.js';
import { ArchiveTrial } from './archive/archive-trial.js';
import { haveAllClientsWorked } from './client-counts.js';
import { startClients } from './client-pool.js';
import type { Action } from './checks/action.js';
import type { Check } from './checks/check.js';
import { checkNodeErrors } from './checks/check-node-errors.js';
import { checkSameRows } from './compare-rows.js';
import { LiveLists } from './clients/live-lists.js';
import { startLiveQueries } from './clients/live-queries.js';
import { ClockTrial, gatewayHost } from './clocks/clock-trial.js';
import { checkSurvivors, type DrillPlan, runDrill } from './drill.js';
import { type LighterDrills, noLighterDrills, runLighterDrills } from './lighter-drills.js';
import { readFinalState, removeRows, tryReads } from './final-state.js';
import { BurstFaults } from './faults/burst-faults.js';
import type { InjectedFault } from './faults/injector.js';
import { listNeededFaults } from './faults/needed-faults.js';
import { LargeWriteTrial } from './large/large-trial.js';
import type { Target } from './open-cluster.js';
import { type PlannedFault, type SchedulePlan, planFaults, tarantool3Kinds } from './faults/schedule.js';
import { SeparateGateway } from './processes/separate-gateway.js';
import { killInRebuild } from './rebuild.js';
import type { RunContext } from './run-context.js';
import { starve } from './starvation.js';
import { BasketTrial } from './sums/basket-trial.js';
import { SumTrial } from './sums/sum-trial.js';
import { TaskTrial } from './tasks/task-trial.js';
import { UndoTrial } from './tasks/undo-trial.js';
import { FaultSeries, type FaultSite, type TimedFaults } from './timed-faults.js';

/** Faults from a seed, or the drill. */
export type RunPlan =
  | ({
      readonly mode: 'chaos';
      readonly busyProcesses: number;
      readonly hasArchive: boolean;
      readonly hasLargeWrites: boolean;
      readonly hasRebuild: boolean;
      readonly hasTasks: boolean;
      readonly stepsClocks: boolean;
    } & SchedulePlan)
  | ({ readonly mode: 'drill' } & DrillPlan);

interface RunOptions {
  readonly plan: RunPlan;
  /** Stopped at the end of the run. */
  readonly target: Target;
  /** For the log of the gateway. */
  readonly directory: string;
  /** Ends the faults early; the checks follow nevertheless. */
  readonly signal: AbortSignal;
  /** `describe` is set to a function that returns the progress in one line. */
  readonly progress?: { describe: () => string };
}

/** Everything that a run has recorded, for the checks and the report. */
export type Run = Awaited<ReturnType<typeof runFaults>>;

const clientsTimeoutMs = 15_000;

/** Returns the faults of a run by their load. The last are those under all clients. */
export const listSeries = (run: Run): readonly TimedFaults[] => [...run.lighter.series, run];

/**
 * Starts the gateways and their clients, injects the planned faults, recovers, and reads the final state of the nodes. Every
 * wait has a time limit.
 */
export async function runFaults(options: RunOptions) {
  const { plan, target, signal } = options;
  const { cluster } = target;
  await using releases = new AsyncDisposableStack();
  releases.defer(() => cluster.stop());
  /** Employees of the run that are still in a running cluster; null if that is unknown. */
  let remainingRows: number | null = 0;
  const served = await startGateway('gateway', options, releases);
  if (cluster.directory === null) {
    releases.defer(async () => {
      // A separate API: the responses of the clients' API are part of the result.
      remainingRows = await removeRows(served.createApi(), () => cluster.leader());
    });
  }
  const site: FaultSite = {
    target,
    gateway: served.gateway,
    client: served.client,
    api: served.createApi(),
    releases,
    signal,
    showProgress: (describe) => showProgress(options, describe),
  };
  const lighter = plan.mode === 'drill' ? await runLighterDrills(plan, site) : noLighterDrills;

  showProgress(options, () => 'starting the clients');
  // A running cluster may record no changes, or have other writers.
  const liveLists = cluster.directory === null ? null : await LiveLists.start(served.url);
  releases.defer(async () => liveLists?.stop());
  const load = await startLoad(options, served, releases);
  const other = load.isPrivate ? await startGateway('other-gateway', options, releases) : null;
  const queries = other && startLiveQueries([served.url, other.url], load.clients.counterId);
  releases.defer(async () => queries?.stop());
  const sumTrials = other === null ? [] : await startSumTrials(options, other);
  const trial = other && (await startArchiveTrial(options, other, releases));
  const taskTrials = await startTaskTrials(options, releases);
  const large = await startLargeWrites(options, releases);
  const series = await FaultSeries.start('clients', site, large?.bursts ?? null);
  let injecting = injectFaults(options, series, load, lighter);
  injecting = large?.writes.writeDuring(injecting) ?? injecting;
  for (const sumTrial of sumTrials) injecting = sumTrial.readDuring(injecting);
  for (const taskTrial of taskTrials) injecting = taskTrial.disturbDuring(injecting);
  const injected = await (trial?.disturbDuring(injecting) ?? injecting);
  const isInterrupted = signal.aborted;
  await cluster.restart(...cluster.names);
  const largeChecks = large === null ? [] : [await large.writes.finish()];
  const backupChecks = large === null ? [] : [large.bursts.checkBackups()];
  const sumChecks = await Promise.all(sumTrials.map(async (sumTrial) => sumTrial.finish()));
  const recovered = await recover(target, load, series);
  const feed = (await liveLists?.finish(served.createApi())) ?? null;
  const liveQueries = (await queries?.finish(served.client)) ?? [];
  const counts = await readFinalCounts(served);
  const taskChecks = (await Promise.all(taskTrials.map(async (taskTrial) => taskTrial.finish()))).flat();
  const comparison = await checkSameRows(target);
  const archive = (await trial?.finish((phase) => showProgress(options, () => phase))) ?? null;
  await releases.disposeAsync();
  const { history, clients, api, isPrivate } = load;
  const plannedFaults: readonly PlannedFault[] = plan.mode === 'chaos' ? planFaults(plan) : [];
  const scope = { mode: plan.mode, isPrivate, plannedFaults, isInterrupted };
  const atEnd = {
    ...recovered,
    lighter,
    feed,
    liveQueries,
    counts,
    taskChecks,
    largeChecks,
    backupChecks,
    sumChecks,
    comparison,
    archive,
    remainingRows,
  };
  return { ...scope, history, clients, api, ...injected, ...atEnd };
}

type Served = Awaited<ReturnType<typeof startGateway>>;
type Clients = Awaited<ReturnType<typeof startLoad>>;

async function startGateway(
  name: string,
  { plan, target: { configuration, environment }, directory }: RunOptions,
  releases: AsyncDisposableStack,
) {
  const { requestTimeoutMs } = configuration.settings;
  const isSaturated = plan.mode === 'drill' && plan.measuresHalfLoad;
  const gateway = await SeparateGateway.start(
    {
      environment: { ...environment, ...(isSaturated && { RATE_LIMIT: '0' }) },
      logPath: join(directory, `${name}.log`),
    },
    releases,
  );
  const { url } = gateway;
  const client = new GraphQLClient(url);
  const prefix = `Chaos ${randomBytes(3).toString('hex')} `;
  releases.defer(() => client.stop());
  return {
    gateway,
    url,
    client,
    createApi: () => new EmployeesApi(client, requestTimeoutMs, prefix),
  };
}

async function startLoad({ plan, target }: RunOptions, served: Served, releases: AsyncDisposableStack) {
  const { gateway, client } = served;
  const api = served.createApi();
  const history = new History<Action>(() => performance.now());
  const clientsEnd = new AbortController();
  const random = new SeededRandom(plan.mode === 'chaos' ? plan.seed : 0);
  const clientContext = { api, history, random: () => random.next(), signal: clientsEnd.signal };
  // Only startPrivateCluster declares the other spaces.
  const isPrivate = target.cluster.directory !== null;
  const clients = await startClients(clientContext, client, { isPrivate });
  const stopClients = async (): Promise<void> => {
    clientsEnd.abort();
    await clients.finished;
  };
  releases.defer(async () => {
    await stopClients();
    await clients.unsubscribe((await gateway.readView()).leader);
  });
  // Even the shortest run must give each check something to examine. The checks report a client that has achieved nothing.
  const haveWorked = () => haveAllClientsWorked({ history, clients }, { isPrivate });
  await waitFor('all clients have worked', haveWorked, { timeoutMs: clientsTimeoutMs }).catch(
    () => undefined,
  );
  return { gateway, client, api, history, isPrivate, clients, stopClients };
}

/** Resolves to no trial for the drill, whose times the reads would disturb. */
async function startSumTrials({ plan, target: { cluster } }: RunOptions, { url }: Served) {
  if (plan.mode !== 'chaos' || !(cluster instanceof PrivateCluster)) return [];
  return [await SumTrial.start({ cluster, url, seed: plan.seed }), new BasketTrial(url, plan.seed)];
}

/** Resolves to null for a run without `--archive`. */
async function startArchiveTrial(options: RunOptions, { client }: Served, releases: AsyncDisposableStack) {
  const { plan, signal } = options;
  const { cluster } = options.target;
  if (plan.mode !== 'chaos' || !plan.hasArchive) return null;
  if (!(cluster instanceof PrivateCluster)) throw new Error('Only a private cluster may be destroyed');
  showProgress(options, () => 'starting the archive');
  return ArchiveTrial.start({ cluster, client, seed: plan.seed, signal, releases });
}

/** Resolves to the trials of `--tasks` and `--clocks`. */
async function startTaskTrials({ plan, target: { cluster } }: RunOptions, releases: AsyncDisposableStack) {
  if (plan.mode !== 'chaos' || !plan.hasTasks || !(cluster instanceof PrivateCluster)) return [];
  const environment = plan.stepsClocks ? new WallClocks(cluster.directory).addHost(gatewayHost) : {};
  const options = { cluster, seed: plan.seed, releases, environment };
  // `undo` selects its changes by time, which a step of a clock would confuse.
  const trials = [
    new TaskTrial(options),
    plan.stepsClocks ? new ClockTrial(options) : new UndoTrial(options),
  ];
  for (const trial of trials) await trial.start();
  return trials;
}

/** Resolves to null for a run with `--small`, and for the drill. */
async function startLargeWrites({ plan, target: { cluster } }: RunOptions, releases: AsyncDisposableStack) {
  if (plan.mode !== 'chaos' || !plan.hasLargeWrites || !(cluster instanceof PrivateCluster)) return null;
  const writes = await LargeWriteTrial.start({ cluster, seed: plan.seed, releases });
  return { writes, bursts: new BurstFaults(cluster, () => writes.startBurst()) };
}

function showProgress({ progress }: RunOptions, describe: () => string): void {
  if (progress !== undefined) progress.describe = describe;
}

/** Resolves to the checks of a rebuild. */
async function injectFaults(
  { plan, target }: RunOptions,
  series: FaultSeries,
  { api, clients }: Clients,
  lighter: LighterDrills,
) {
  const { cluster } = target;
  const rebuildChecks: Check[] = [];
  const endStarvation = starve(plan.mode === 'chaos' ? plan.busyProcesses : 0);
  try {
    await series.inject(async (context) => {
      if (lighter.series.some(({ problems }) => problems.length > 0)) return;
      const withClients = { ...context, api, clients };
      if (plan.mode === 'drill')
        return runDrill(plan, context, { afterElection: (fault) => checkSurvivors(fault, withClients) });
      await runSchedule(plan, context);
      if (plan.hasRebuild && cluster instanceof PrivateCluster)
        rebuildChecks.push(await killInRebuild({ ...target, cluster }, withClients));
    });
  } finally {
    endStarvation();
  }
  series.context.setPhase('recovering and checking');
  return { rebuildChecks };
}

/** Stops the clients, and reads the final state. */
async function recover({ cluster, configuration }: Target, load: Clients, series: FaultSeries) {
  const { gateway, clients } = load;
  const { requestTimeoutMs } = configuration.settings;
  const recoveredAt = performance.now();
  const hasWrites = await clients.waitForWrites(100);
  const [timed] = await Promise.all([series.finish(), load.stopClients()]);
  const endedAt = performance.now();
  const finalState = await readFinalState({ ...load, cluster, recoveredAt, requestTimeoutMs });
  const finalRequests = [
    { kind: 'writes', hasWorked: hasWrites },
    ...(await tryReads(load.api, clients.counterId)),
  ];
  await clients.unsubscribe(finalState.kind === 'read' ? finalState.topology.leader : null);
  const { clusterName, view, elections } = await gateway.readState();
  return {
    ...timed,
    clusterName,
    engine: `Tarantool ${view.nodes[0]?.status?.version}`,
    /** When the clients stopped. */
    endedAt,
    requestTimeoutMs,
    finalState,
    finalRequests,
    nodeErrors: await checkNodeErrors(cluster),
    elections,
  };
}

/** A read that waits for changes outlasts its last subscriber. The checks report a request that does not end. */
async function readFinalCounts({ gateway }: Served) {
  const readCounts = async () => (await gateway.readState()).counts;
  const isIdle = async () => (await readCounts()).requests.inFlight === 0;
  await waitFor('all requests have ended', isIdle).catch(() => undefined);
  return readCounts();
}

/** Injects the faults of a seed at their times. A wait for healthy nodes postpones the later faults. */
async function runSchedule(plan: SchedulePlan, context: RunContext): Promise<void> {
  const { injector, signal, setPhase } = context;
  const endsAt = performance.now() + plan.durationMs;
  const countSecondsLeft = () => Math.ceil(Math.max(0, endsAt - performance.now()) / 1_000);
  setPhase(() => `${countSecondsLeft()} s left; ${injector.injected.length} faults`);
  let lastEndMs = 0;
  await injector.findLeader();
  const faults = planFaults(plan);
  const neededFaults = listNeededFaults(faults);
  for (const fault of faults) {
    await delay(fault.at - lastEndMs, undefined, { signal });
    lastEndMs = fault.at + fault.durationMs;
    const needsHealth = tarantool3Kinds.includes(fault.kind);
    const waitsForHealth = needsHealth || neededFaults.includes(fault);
    const wasHealthy = await (waitsForHealth ? injector.waitForHealth() : injector.checkHealth());
    if (needsHealth && !wasHealthy) {
      context.problems.push(`the nodes have not recovered before fault ${fault.number}`);
      return;
    }
    const isNeededFaultLeft = neededFaults.some(({ number }) => number >= fault.number);
    if (performance.now() >= endsAt && !isNeededFaultLeft) return;
    const leader = await injector.findLeader();
    await injector.inject(fault, { leader, wasHealthy }, (injected) => observeFault(injected, context));
  }
  await delay(Math.max(0, endsAt - performance.now()), undefined, { signal });
}

/** Resolves when the fault has lasted as planned. Notes when the leader is replaced. */
async function observeFault(fault: InjectedFault, { gateway, signal }: RunContext): Promise<void> {
  try {
    await delay(fault.planned.durationMs, undefined, { signal });
  } finally {
    fault.replacedAt = await gateway.findReplacement(fault);
  }
}
