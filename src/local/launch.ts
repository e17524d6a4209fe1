import { once } from 'node:events';
import { setTimeout as delay } from 'node:timers/promises';
import { checkAccessMode, webFeaturesOf } from '../config/access-mode.js';
import type { Address } from '../base/address.js';
import { type Configuration, readConfiguration } from '../config/configuration.js';
import { loadDotEnv } from '../config/dot-env.js';
import type { Settings } from '../config/settings.js';
import { DisposeStack } from '../base/dispose-stack.js';
import { messageOf } from '../base/errors.js';
import type { LocalNodeControl } from '../http/local-nodes.js';
import { writeSpaceTypes } from '../extensions/space-types.js';
import { type ObservedShards, viewsOf, waitForViews } from '../shards/observed-shards.js';
import { type Terminal, openTerminal } from '../base/terminal.js';
import { timeoutSignal } from '../base/clock.js';
import { planRestoration, type RestoreChoices } from '../admin/backup/restore-nodes.js';
import { checkIsolation } from '../admin/backup/targets.js';
import { installTarantoolPackage } from '../node-setup/debian-package.js';
import type { ExitedNode, LocalNodes } from './local-nodes.js';
import { describeFailedNode, describeNodeExit, hasFailed, renderSummary } from './messages.js';
import { NodeControl } from './node-control.js';
import { secondsSinceCommand } from './npm-parent.js';
import { checkLogin, checkOwnership } from './preflight.js';
import { type NodePlan, addNewNodes, prepareNodes } from './prepare-nodes.js';
import { ProjectWatcher, type ReloadableGateway } from './project-watcher.js';
import { describeLateStart, namedViewsOf, reportShards } from './shard-reports.js';
import { type TarantoolBinary, findTarantool } from '../node-setup/tarantool-binary.js';

/** A first start takes two or three seconds. */
const startTimeoutMs = 60_000;
/** Followers are reachable shortly after the leader; the summary does not wait longer for them. */
const followersTimeoutMs = 3_000;
/** As in deploy/systemd. */
const restartDelayMs = 1_000;

/** What runs beside the nodes: the gateway, or only an observer. */
interface ClusterService {
  readonly shards: ObservedShards;
  /** The URL of the gateway; null without one. */
  readonly url: string | null;
  /** With it, saved files of the project are applied. */
  readonly gateway?: ReloadableGateway;
  /** Resolves when every shard has a writable leader. Rejects with the signal's reason. */
  ready(signal: AbortSignal): Promise<void>;
  stop(): Promise<void>;
}

export interface ClusterServiceFactory {
  /** Where the service will listen; null for nowhere. */
  readonly listensOn: (settings: Settings) => Address | null;
  readonly open: (
    configuration: Configuration,
    localNodes: LocalNodeControl,
    terminal: Terminal,
  ) => Promise<ClusterService>;
}

/** How this process is asked to stop. */
interface Shutdown {
  readonly signal: AbortSignal;
  /** Called when it must exit at once. */
  onForced: () => void;
}

/** The backup from which the nodes get their data. */
export interface StartBackup extends RestoreChoices {
  readonly folder: string;
}

interface Launch {
  readonly configuration: Configuration;
  readonly plan: NodePlan;
  readonly factory: ClusterServiceFactory;
  readonly tarantool: TarantoolBinary;
  readonly terminal: Terminal;
  readonly shutdown: Shutdown;
  readonly releases: DisposeStack;
  readonly backup: StartBackup | undefined;
}

/**
 * Starts the nodes of the configuration on this machine, and a service for them; prints a summary; then runs until shutdown.
 * Stops in this order: the service, the followers, the leaders. Resolves to the exit code.
 */
export async function launch(
  shutdown: Shutdown,
  factory: ClusterServiceFactory,
  { backup }: { backup?: StartBackup | undefined } = {},
): Promise<number> {
  // Into the environment of the process, which operations and nodes read, too.
  const dotEnvWarnings = await loadDotEnv(process.env);
  const terminal = openTerminal(process.stdout, process.env);
  for (const warning of dotEnvWarnings) terminal.say(terminal.paint('yellow', warning));
  const configuration = await readConfiguration(process.env);
  checkOwnership(configuration, backup?.folder);
  checkLogin(configuration);
  const plan = { configuration, gateway: factory.listensOn(configuration.settings) };
  const isServer = plan.gateway !== null;
  const warnings = [...configuration.warnings, ...(isServer ? checkAccessMode(configuration) : [])];
  // Before the start can fail, so that an editor can show the mistake in an operation.
  if (isServer)
    await writeSpaceTypes(configuration.cluster).catch((error: unknown) => warnings.push(messageOf(error)));
  for (const warning of warnings) terminal.say(terminal.paint('yellow', warning));
  const tarantool = await findTarantool({
    wanted: configuration.settings.tarantool,
    searchPath: process.env['PATH'] ?? '',
    install: () => installTarantoolPackage(terminal, shutdown.signal),
  });
  const releases = new DisposeStack();
  try {
    await run({ configuration, plan, factory, tarantool, terminal, shutdown, releases, backup });
    return 0;
  } finally {
    const released = releases.releaseAll();
    if (shutdown.signal.aborted) {
      await terminal.during('Stopping', released);
      terminal.say(`Stopped. Data is kept in ${configuration.settings.dataDir}`);
    }
    await released;
  }
}

async function run(context: Launch): Promise<void> {
  const { configuration, plan, factory, tarantool, terminal, shutdown, releases } = context;
  const restore = await planBackup(context);
  const nodes = await prepareNodes(plan, { tarantool, terminal, releases });
  await restore?.();
  shutdown.signal.throwIfAborted();
  let shards: ObservedShards | null = null;
  releases.push(() => nodes.stop({ last: shards === null ? [] : lastLeaders(shards) }));
  shutdown.onForced = () => nodes.kill();
  // Until the cluster is ready, the exit of a node ends the start.
  const failed = new AbortController();
  const fail = async (node: ExitedNode) => failed.abort(await describeFailedNode(node));
  const stopFailing = nodes.onLost((node) => void fail(node));
  await nodes.start();

  const service = await factory.open(
    configuration,
    new NodeControl(nodes, (line) => terminal.say(line)),
    terminal,
  );
  releases.push(() => service.stop());
  shards = service.shards;
  await waitUntilReady(service, failed.signal, context);
  const seconds = secondsSinceCommand();
  await waitForFollowers(service, shutdown);
  failed.signal.throwIfAborted();
  const { dataDir } = configuration.settings;
  const views = namedViewsOf(shards);
  const { pages } = webFeaturesOf(configuration.settings);
  const summary = { url: service.url, pages, views, pids: nodes.pids, tarantool, dataDir, seconds };
  terminal.say(renderSummary(summary, terminal.paint));
  releases.push(reportShards(shards, { terminal, configPath: configuration.cluster.path }));
  releases.push(superviseNodes(nodes, context));
  stopFailing();
  await runUntilShutdown(service, context);
}

async function planBackup({ backup, configuration, tarantool, terminal, shutdown: { signal } }: Launch) {
  if (backup === undefined) return null;
  const { cluster, settings } = configuration;
  await checkIsolation(cluster);
  const names = cluster.nodes.map(({ name }) => name);
  return planRestoration(names, {
    ...backup,
    cluster,
    dataDir: settings.dataDir,
    tarantool,
    terminal,
    signal,
  });
}

async function runUntilShutdown(
  { shards, gateway }: ClusterService,
  { configuration, terminal, shutdown: { signal } }: Launch,
): Promise<void> {
  if (gateway !== undefined)
    await new ProjectWatcher({ configuration, shards, gateway, terminal, signal }).run();
  else if (!signal.aborted) await once(signal, 'abort');
}

const lastLeaders = (shards: ObservedShards): readonly string[] =>
  viewsOf(shards).flatMap((view) => view.leader ?? view.previousLeader ?? []);

/** Rejects with OperatorError when a node exits, or if there is no leader in time. */
async function waitUntilReady(
  service: ClusterService,
  failed: AbortSignal,
  { configuration, terminal, shutdown }: Launch,
): Promise<void> {
  const limit = timeoutSignal(startTimeoutMs);
  try {
    const ready = service.ready(AbortSignal.any([shutdown.signal, failed, limit]));
    await terminal.during('Waiting for a leader', ready);
  } catch (error) {
    failed.throwIfAborted();
    throw limit.aborted
      ? describeLateStart(service.shards, startTimeoutMs, configuration.settings.dataDir)
      : error;
  }
}

async function waitForFollowers({ shards }: ClusterService, shutdown: Shutdown): Promise<void> {
  const limit = timeoutSignal(followersTimeoutMs, shutdown.signal);
  await waitForViews(shards, ({ nodes }) => nodes.every(({ reach }) => reach === 'reachable'), limit).catch(
    () => {},
  );
}

/**
 * Prints exits of nodes, and restarts nodes that failed. On SIGUSR2 it starts all nodes of config.yaml
 * that are not running. Returns a function that ends this.
 */
function superviseNodes(nodes: LocalNodes, context: Launch): () => void {
  const { terminal, shutdown } = context;
  const reportError = (error: unknown) => {
    if (!shutdown.signal.aborted) terminal.say(String(error));
  };
  const start = async (names: readonly string[]) => {
    for (const { name, pid } of await nodes.start(names)) terminal.say(`Started ${name} (process ${pid})`);
  };
  const restartFailed = async (name: string) => {
    await delay(restartDelayMs, undefined, { signal: shutdown.signal });
    await start([name]);
  };
  const stopReportingExits = nodes.onLost((node) => {
    terminal.say(describeNodeExit(node, process.pid));
    if (hasFailed(node)) void restartFailed(node.process.name).catch(reportError);
  });
  // A mistake in config.yaml does not keep the known nodes from starting.
  const startAll = async () => start((await addNewNodes(nodes, context).catch(reportError)) ?? nodes.names);
  const onSignal = () => void startAll().catch(reportError);
  process.on('SIGUSR2', onSignal);
  return () => {
    process.off('SIGUSR2', onSignal);
    stopReportingExits();
  };
}
