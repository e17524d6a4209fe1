import { once } from 'node:events';
import { dirname } from 'node:path';
import { setTimeout as delay } from 'node:timers/promises';
import { mergeRepeatedWarnings } from '../base/repeated-warnings.js';
import { checkAccessMode, decideWebFeatures } from '../config/access-mode.js';
import type { Address } from '../base/address.js';
import { type Configuration, readConfiguration } from '../config/configuration.js';
import { readConfigText } from '../config/cluster-config.js';
import { loadDotEnv } from '../config/dot-env.js';
import { assertSafeOptions } from '../config/options/unsafe-options.js';
import type { Settings } from '../config/settings.js';
import { getErrorMessage } from '../base/errors.js';
import type { LocalNodeControl } from '../http/local-nodes.js';
import { writeSpaceTypes } from '../extensions/space-types.js';
import { type ObservedShards, listReplicaSetViews, waitForViews } from '../shards/observed-shards.js';
import { type ReportProgress, type Terminal, openTerminal, showReportedProgress } from '../base/terminal.js';
import { createTimeoutSignal } from '../base/clock.js';
import type { RestoreChoices } from '../admin/backup/restore-nodes.js';
import { measureLocalLoad } from '../admin/load-progress.js';
import { extendForSpaces, runWhileProgressing } from '../admin/waits.js';
import { installTarantoolPackage } from '../node-setup/debian-package.js';
import type { LocalNodes } from './local-nodes.js';
import type { LocalReleases } from './local-releases.js';
import {
  createNodeExitError,
  describeNodeExit,
  hasExitedWithError,
  renderStartupSummary,
} from './messages.js';
import { NodeControl } from './node-control.js';
import { measureSecondsSinceCommand } from './npm-parent.js';
import { checkLogin, checkClusterIsLocal } from './preflight.js';
import { type NodePlan, addNewNodes, prepareNodes } from './prepare-nodes.js';
import type { ReloadableGateway } from './project-watcher.js';
import { createStartTimeoutError, listShardViews, reportShards } from './shard-reports.js';
import { type TarantoolBinary, findTarantool } from '../node-setup/tarantool-binary.js';
import { isVariableSet } from '../config/environment.js';
import { assignGatewayPort } from './gateway-port.js';
import { recordRunningStart } from './running-start.js';
import { getAppliedConfigPath } from './applied-config.js';
import { describeViewAsLink } from './view-as-link.js';

/** How long the nodes may make no progress, unless they have much data. Even a first start takes only two or three seconds. */
const startTimeoutMs = 60_000;
/** How long the startup summary waits for followers, which are normally reachable shortly after the leader. */
const followersTimeoutMs = 3_000;
/** The delay before a failed node is restarted. The units in deploy/systemd have the same delay. */
const restartDelayMs = 1_000;

/** What runs beside the nodes: the gateway, or only an observer that polls their state. */
interface ClusterService {
  /** The replica sets of the cluster, each with a view: the last known state of its nodes. */
  readonly shards: ObservedShards;
  /** The URL of the gateway; null for an observer. */
  readonly url: string | null;
  /** The gateway to reload when a file of the project is saved; absent for an observer. */
  readonly gateway?: ReloadableGateway;
  /** Resolves when the service can be used. Rejects with the signal's reason. */
  ready(signal: AbortSignal): Promise<void>;
  /** Returns what the user must know about the state of the ready cluster. */
  listWarnings?(): readonly string[];
  stop(): Promise<void>;
}

interface ServiceContext {
  readonly localNodes: LocalNodeControl;
  readonly terminal: Terminal;
  /** Resolves when the leaders have the declaration. The service must call it once it polls the nodes, and before it serves anything. */
  readonly prepareNodes: (shards: ObservedShards) => Promise<void>;
}

export interface ClusterServiceFactory {
  /** Returns the address on which the gateway will listen; null for an observer. */
  readonly getListenAddress: (settings: Settings) => Address | null;
  /** Cleans up if it rejects. */
  readonly open: (configuration: Configuration, context: ServiceContext) => Promise<ClusterService>;
}

/** How this process is asked to stop. */
interface Shutdown {
  readonly signal: AbortSignal;
  /** Called when the process must exit immediately. The launcher sets this callback to kill the nodes. */
  onForced: () => void;
}

/** The backup from which the nodes get their data. */
export interface StartBackup extends RestoreChoices {
  readonly folder: string;
}

interface LaunchOptions {
  readonly backup?: StartBackup | undefined;
  /** The values of `--confirm-type`. */
  readonly confirmedTypes?: readonly string[];
}

interface LaunchContext {
  readonly configuration: Configuration;
  readonly plan: NodePlan;
  readonly factory: ClusterServiceFactory;
  readonly tarantool: TarantoolBinary;
  readonly terminal: Terminal;
  readonly shutdown: Shutdown;
  /** The cleanup steps, which run in reverse order when the launch ends. */
  readonly releases: AsyncDisposableStack;
  readonly backup: StartBackup | undefined;
  readonly confirmedTypes: readonly string[];
  /** True if the environment names config.yaml, so that the nodes need not be those of the working directory's project. */
  readonly isConfigNamed: boolean;
}

/**
 * Starts the Tarantool nodes of the configuration on this machine, and a service for them; prints a summary; then runs until shutdown.
 * Stops in this order: the service, the followers, the leaders. Resolves to the exit code.
 */
export async function launchLocalCluster(
  shutdown: Shutdown,
  factory: ClusterServiceFactory,
  { backup, confirmedTypes = [] }: LaunchOptions = {},
): Promise<number> {
  const isConfigNamed = isVariableSet(process.env, 'CLUSTER_CONFIG');
  // .env is loaded into the environment of the process, because custom operations and nodes read it too.
  const dotEnvWarnings = await loadDotEnv(process.env);
  const terminal = openTerminal(process.stdout, process.env);
  printWarnings(terminal, dotEnvWarnings);

  const configuration = await readConfiguration(process.env);
  checkClusterIsLocal(configuration, backup?.folder);
  assertSafeOptions(configuration.cluster);
  checkLogin(configuration);

  const hasGateway = factory.getListenAddress(configuration.settings) !== null;
  const gatewayWarnings = hasGateway ? await prepareGateway(configuration) : [];
  const warnings = [...configuration.warnings, ...gatewayWarnings];
  printWarnings(terminal, mergeRepeatedWarnings(warnings, configuration.cluster.spaces));

  const tarantool = await findTarantool({
    wanted: configuration.settings.tarantool,
    searchPath: process.env['PATH'] ?? '',
    install: () => installTarantoolPackage(terminal, shutdown.signal),
  });

  const releases = new AsyncDisposableStack();
  try {
    const chosen = hasGateway
      ? await assignGatewayPort(configuration, { terminal, releases })
      : configuration;
    const plan = { configuration: chosen, gateway: factory.getListenAddress(chosen.settings) };
    await runCluster({
      configuration: chosen,
      plan,
      factory,
      tarantool,
      terminal,
      shutdown,
      releases,
      backup,
      confirmedTypes,
      isConfigNamed,
    });
    return 0;
  } finally {
    const released = releases.disposeAsync();
    if (shutdown.signal.aborted) {
      await terminal.showProgress('Stopping', released);
      terminal.say(`Stopped. Data is kept in ${configuration.settings.dataDir}`);
    }
    await released;
  }
}

function printWarnings(terminal: Terminal, warnings: readonly string[]): void {
  for (const warning of warnings) terminal.say(terminal.paint('yellow', warning));
}

/** Checks the access settings of the gateway, and generates the TypeScript types for the project's code. Resolves to warnings. */
async function prepareGateway(configuration: Configuration): Promise<readonly string[]> {
  const warnings = [...checkAccessMode(configuration)];
  try {
    // The types are written before a mistake in the project's code can fail the start, so that an editor can show that mistake.
    await writeSpaceTypes(configuration.cluster);
  } catch (error) {
    warnings.push(getErrorMessage(error));
  }
  return warnings;
}

/** Starts the nodes and the service, and resolves at shutdown. The caller stops them through `context.releases`. */
async function runCluster(context: LaunchContext): Promise<void> {
  const { configuration, plan, factory, tarantool, terminal, shutdown, releases } = context;
  const restoreBackup = await planBackupRestoration(context);
  const nodes = await prepareNodes(plan, { tarantool, terminal, releases });
  if (!context.isConfigNamed) await recordRunningStart(configuration.settings, releases);
  await restoreBackup?.();
  shutdown.signal.throwIfAborted();

  // The leaders are stopped last, but are unknown until the service polls the nodes. So the cleanup step reads `shards` only when it runs.
  let shards: ObservedShards | null = null;
  releases.defer(() => {
    const leaders = shards === null ? [] : listLatestLeaders(shards);
    return nodes.stop({ last: leaders });
  });
  shutdown.onForced = () => nodes.kill();

  // Until the cluster is ready, the exit of a node fails the start.
  const nodeExit = watchForNodeExit(nodes);
  await nodes.start();

  const starting = { nodes, nodeExited: nodeExit.signal };
  const opening = Promise.withResolvers<LocalReleases>();
  async function giveDeclaration(polled: ObservedShards): Promise<void> {
    shards = polled;
    const wait = (signal: AbortSignal) => waitForViews(polled, ({ state }) => state === 'led', signal);
    const localReleases = await openLocalReleases(polled, context);
    await waitForNodes({ ...starting, shards: polled, label: 'Waiting for a leader', wait }, context);
    await localReleases.applyAtStart();
    opening.resolve(localReleases);
  }

  const localNodes = new NodeControl(nodes, (line) => terminal.say(line));
  const service = await factory.open(configuration, { localNodes, terminal, prepareNodes: giveDeclaration });
  releases.defer(() => service.stop());

  const wait = (signal: AbortSignal) => service.ready(signal);
  await waitForNodes({ ...starting, shards: service.shards, label: 'Preparing the spaces', wait }, context);
  const startupSeconds = measureSecondsSinceCommand();
  await waitForFollowers(service, shutdown);
  const viewAsLink = await describeViewAsLink(configuration, service.url);
  nodeExit.signal.throwIfAborted();
  printSummary(context, { service, nodes, startupSeconds });
  if (viewAsLink !== null) terminal.say(viewAsLink);
  printWarnings(terminal, service.listWarnings?.() ?? []);

  const appliedPath = plan.gateway === null ? null : getAppliedConfigPath(configuration.settings.dataDir);
  const stopReporting = reportShards(service.shards, {
    terminal,
    configPath: configuration.cluster.path,
    appliedPath,
  });
  releases.defer(stopReporting);
  const stopSupervising = superviseNodes(nodes, context);
  releases.defer(stopSupervising);
  nodeExit.stopWatching();

  await runUntilShutdown(service, await opening.promise, context);
}

/** Returns a signal that is aborted, with an error for the user, when a node exits unexpectedly. */
function watchForNodeExit(nodes: LocalNodes): { signal: AbortSignal; stopWatching: () => void } {
  const controller = new AbortController();
  const stopWatching = nodes.onUnexpectedExit((node) => {
    void createNodeExitError(node).then((error) => controller.abort(error));
  });
  return { signal: controller.signal, stopWatching };
}

function printSummary(
  { configuration, tarantool, terminal }: LaunchContext,
  { service, nodes, startupSeconds }: { service: ClusterService; nodes: LocalNodes; startupSeconds: number },
): void {
  const summary = {
    url: service.url,
    pages: decideWebFeatures(configuration.settings).pages,
    metricsAddress: configuration.settings.metricsAddress,
    views: listShardViews(service.shards),
    pids: nodes.pids,
    tarantool,
    dataDir: configuration.settings.dataDir,
    seconds: startupSeconds,
  };
  terminal.say(renderStartupSummary(summary, terminal.paint));
}

/** Resolves to a function that restores the data of the nodes from the backup; to null without a backup. */
async function planBackupRestoration({
  backup,
  configuration,
  tarantool,
  terminal,
  shutdown,
}: LaunchContext) {
  if (backup === undefined) return null;
  const { cluster, settings } = configuration;
  // Loaded on demand, because the nodes start only after all static imports.
  const { checkIsolation } = await import('../admin/backup/targets.js');
  const { planRestoration } = await import('../admin/backup/restore-nodes.js');
  await checkIsolation(cluster);

  const nodeNames = cluster.nodes.map(({ name }) => name);
  return planRestoration(nodeNames, {
    ...backup,
    cluster,
    project: dirname(cluster.path),
    dataDir: settings.dataDir,
    tarantool,
    terminal,
    signal: shutdown.signal,
  });
}

/** Resolves at shutdown. Until then, reloads the gateway, if there is one, whenever a file of the project is saved. */
async function runUntilShutdown(
  { shards, gateway }: ClusterService,
  localReleases: LocalReleases,
  { configuration, terminal, shutdown }: LaunchContext,
): Promise<void> {
  const { signal } = shutdown;
  if (gateway !== undefined) {
    // Loaded only now, because the first response does not need it.
    const { ProjectWatcher } = await import('./project-watcher.js');
    const watcher = new ProjectWatcher({ configuration, shards, gateway, localReleases, terminal, signal });
    await watcher.run();
  } else if (!signal.aborted) {
    await once(signal, 'abort');
  }
}

/** Returns the leader of each shard, or its previous leader if it has none now. */
function listLatestLeaders(shards: ObservedShards): readonly string[] {
  const leaders = listReplicaSetViews(shards).map((view) => view.leader ?? view.previousLeader);
  return leaders.filter((leader) => leader !== null);
}

async function openLocalReleases(
  shards: ObservedShards,
  { configuration, terminal, confirmedTypes, shutdown: { signal } }: LaunchContext,
): Promise<LocalReleases> {
  // Loaded on demand, because the nodes start only after all static imports.
  const { LocalReleases } = await import('./local-releases.js');
  const { cluster, settings } = configuration;
  const text = await readConfigText(cluster.path);
  const print = (line: string) => {
    if (!signal.aborted) terminal.say(terminal.paint('yellow', line));
  };
  return new LocalReleases({
    shards,
    cluster,
    text,
    dataDir: settings.dataDir,
    confirmedTypes,
    signal,
    print,
  });
}

interface StartingNodes {
  readonly nodes: LocalNodes;
  readonly shards: ObservedShards;
  readonly nodeExited: AbortSignal;
  readonly label: string;
  /** Rejects with the signal's reason. */
  readonly wait: (signal: AbortSignal) => Promise<void>;
}

/** Rejects with OperatorError when a node exits, or if the nodes have stopped making progress before `wait` has resolved. */
async function waitForNodes(
  { nodes, shards, nodeExited, label, wait }: StartingNodes,
  { configuration, terminal, shutdown }: LaunchContext,
): Promise<void> {
  const timeoutMs = extendForSpaces(startTimeoutMs, configuration.cluster.spaces);
  const waitForService = (timedOut: AbortSignal) =>
    wait(AbortSignal.any([shutdown.signal, nodeExited, timedOut]));
  const waitWhileLoading = (onProgress: ReportProgress) =>
    runWhileProgressing(waitForService, {
      measure: () => measureLocalLoad([...nodes.pids.values()], { timeoutMs, onProgress }),
      createError: (waited) => createStartTimeoutError(shards, waited, configuration.settings.dataDir),
    });
  try {
    await showReportedProgress(terminal, label, waitWhileLoading);
  } catch (error) {
    nodeExited.throwIfAborted();
    throw error;
  }
}

async function waitForFollowers({ shards }: ClusterService, shutdown: Shutdown): Promise<void> {
  const timeout = createTimeoutSignal(followersTimeoutMs, shutdown.signal);
  try {
    await waitForViews(shards, ({ nodes }) => nodes.every(({ reach }) => reach === 'reachable'), timeout);
  } catch {
    // A late follower does not fail the start.
  }
}

/**
 * Prints exits of nodes, and restarts nodes that failed. On SIGUSR2, starts all nodes of config.yaml that are not running.
 * Returns a function that ends the supervision.
 */
function superviseNodes(nodes: LocalNodes, context: LaunchContext): () => void {
  const { terminal, shutdown } = context;

  function reportError(error: unknown): void {
    if (!shutdown.signal.aborted) terminal.say(String(error));
  }

  async function startNodes(names: readonly string[]): Promise<void> {
    const processes = await nodes.start(names);
    for (const { name, pid } of processes) terminal.say(`Started ${name} (process ${pid})`);
  }

  async function restartAfterDelay(name: string): Promise<void> {
    await delay(restartDelayMs, undefined, { signal: shutdown.signal });
    await startNodes([name]);
  }

  async function startConfiguredNodes(): Promise<void> {
    let names: readonly string[];
    try {
      names = await addNewNodes(nodes, context);
    } catch (error) {
      // A mistake in config.yaml does not keep the known nodes from starting.
      reportError(error);
      names = nodes.names;
    }
    await startNodes(names);
  }

  const stopReportingExits = nodes.onUnexpectedExit((node) => {
    terminal.say(describeNodeExit(node, process.pid));
    if (hasExitedWithError(node)) void restartAfterDelay(node.process.name).catch(reportError);
  });
  const onSignal = () => void startConfiguredNodes().catch(reportError);
  process.on('SIGUSR2', onSignal);

  return () => {
    process.off('SIGUSR2', onSignal);
    stopReportingExits();
  };
}
