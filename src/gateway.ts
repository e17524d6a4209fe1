import { randomUUID } from 'node:crypto';
import type { Logger } from 'pino';
import type { Address } from './base/address.js';
import type { AccessSource } from './auth/access-policy.js';
import { combineAuthenticators } from './auth/combine-authenticators.js';
import { createAuthenticator } from './auth/create-authenticator.js';
import { limitRepeats } from './auth/ignored-authorization.js';
import { assertRulesTestIssuer } from './auth/issuer-rules.js';
import { DevelopmentTokens } from './auth/development-tokens.js';
import { type Clock, systemClock } from './base/clock.js';
import {
  allowsLocalVisitors,
  checkAccessMode,
  closedToVisitorsWarning,
  decideAccessMode,
  decideWebFeatures,
  decideMaxConnections,
  decideRateLimit,
  servesOnlyThisMachine,
} from './config/access-mode.js';
import { resolveSignInClient } from './config/console-client.js';
import type { ClusterDefinition } from './config/cluster-config.js';
import { ConfigWatcher } from './config/config-watcher.js';
import type { Configuration } from './config/configuration.js';
import { warnOfPermissionSettings } from './config/permission-settings.js';
import { readProjectName } from './config/project-name.js';
import { resolveTracesUrl } from './config/settings.js';
import { getErrorMessage, listFailures, OperatorError } from './base/errors.js';
import { mergeRepeatedWarnings } from './base/repeated-warnings.js';
import { errorCodes } from './graphql/errors/error-codes.js';
import type { LocalNodeControl } from './http/local-nodes.js';
import type { RefusedSave } from './http/pages/refused-save.js';
import { createHttpServer } from './http/server.js';
import type { HttpSettings } from './http/settings.js';
import type { LogOutput } from './observability/log-output.js';
import { ExpensiveOperations } from './observability/expensive-operations.js';
import type { Metrics } from './observability/metrics.js';
import { logRefusals } from './observability/refusal-log.js';
import { logOperations } from './observability/operation-log.js';
import type { TaskSource } from './observability/task-source.js';
import type { Tracing } from './observability/tracing.js';
import { ImportedFiles } from './extensions/imported-files.js';
import { loadProject } from './extensions/load.js';
import { createNodeOpener } from './select-only/select-only-node.js';
import { listPresetErrorCodes } from './records/model/errors.js';
import { buildPollFields } from './records/protocol/declaration.js';
import type { GatewayCode } from './tarantool/node-status.js';
import { createReachReader } from './records/store/changes/history-reach.js';
import { ReleaseFollower } from './admin/release/follower.js';
import { installWhereMissing } from './admin/release/installer.js';
import type { OpenReplicaSet } from './replicaset/open-replica-set.js';
import { createClusterSource } from './shards/cluster-source.js';
import { OpenShards } from './shards/open-shards.js';
import { attachToShards, getFirstShard, type Shards } from './shards/shards.js';
import { createTaskSource } from './tasks/metrics-source.js';
import { isPausable, logPauses } from './tasks/pause.js';
import { TaskRunner } from './tasks/runner.js';

/**
 * A GraphQL server in front of a Tarantool cluster. It serves a project: config.yaml, which lists the nodes and declares the spaces, plus
 * the project's custom operations and plugins.
 */
export interface Gateway {
  /** The connections to the replica sets of the cluster. */
  readonly shards: Shards<OpenReplicaSet>;
  /** Runs the tasks and schedules of the project. */
  readonly tasks: TaskRunner;
  /** Reads the project's files again and serves them. Never rejects. A changed list of nodes is noticed without this call. */
  readConfigAgain(): Promise<void>;
  /**
   * Serves the spaces of `cluster`, with freshly loaded custom operations and plugins. Once the spaces, operations and
   * plugins are known to be valid, calls `prepareNodes`, which makes the nodes apply the same declaration.
   * After a rejection, nothing has changed.
   */
  readonly reload: (cluster: ClusterDefinition, prepareNodes: () => Promise<void>) => Promise<void>;
  /** Tells the web pages why the saved files of the project are not served. Null after a successful reload. */
  readonly showRefusedSave: (reason: string | null) => void;
  /** The files that the custom operations and plugins have imported. */
  readonly importedFiles: ImportedFiles;
  /** The warnings from the last load of the custom operations. */
  readonly operationWarnings: ReadonlySet<string>;
  /**
   * Resolves when requests are accepted, which can be before there is a leader. No request and no task runs before `prepareNodes` has
   * resolved, which is called once the nodes are polled. Rejects with OperatorError and cleans up.
   */
  start(prepareNodes?: () => Promise<void>): Promise<{ readonly url: string }>;
  /** Finishes the requests in flight, then closes the connections to the nodes. Returns the same promise on every call. */
  stop(): Promise<void>;
}

interface GatewayOptions {
  /** For a test that moves the time of its project. */
  readonly clock?: Clock;
  /** Controls the processes of the nodes; null if this process has not started them. */
  readonly localNodes?: LocalNodeControl | null;
  /** False for a test that runs the tasks itself, with `tasks.runDue`. */
  readonly startsTasks?: boolean;
  /** Shows a developer a warning about a request, which is also logged. */
  readonly showWarning?: (text: string) => void;
  /** The source of the metric that counts dropped log lines. */
  readonly logOutput?: Pick<LogOutput, 'dropped'>;
}

/** Builds and connects the parts of a gateway. Opens no port and no connection before `start`. Rejects with OperatorError. */
export async function createGateway(
  configuration: Configuration,
  logger: Logger,
  {
    clock = systemClock,
    localNodes = null,
    startsTasks = true,
    logOutput = { dropped: 0 },
    showWarning,
  }: GatewayOptions = {},
): Promise<Gateway> {
  const { settings, cluster, login } = configuration;
  const accessWarnings = checkAccessMode(configuration);
  assertRulesTestIssuer(cluster.spaces, settings);
  const tracesUrl = resolveTracesUrl(settings);
  const runsLocalNodes = localNodes !== null;

  const { loadExtensions, importedFiles, operationWarnings } = createExtensionLoader();
  const extensions = await loadExtensions(cluster);
  let { codeDigest } = extensions;
  let servedCluster = cluster;
  // A test gateway gets its configuration as a string, and has no file to watch.
  const hasConfigFile = configuration.configText === undefined;
  // A gateway with local nodes follows no releases: `employee-gateway start` calls `reload` whenever a file is saved.
  const followsReleases = hasConfigFile && !runsLocalNodes;

  // A function, because a reload replaces the spaces and `access`. It is not called before `server`, which is created below, exists.
  const getServedProject = (): AccessSource => server.api.current;

  const tokenAuthenticator = await createAuthenticator(settings, { clock, log: logger });
  const allowsDevelopmentTokens = runsLocalNodes && servesOnlyThisMachine(settings);
  const developmentTokens = allowsDevelopmentTokens
    ? new DevelopmentTokens({ settings, project: getServedProject, clock })
    : null;
  const isLocal = allowsDevelopmentTokens || allowsLocalVisitors(settings);
  const localVisitors = isLocal ? { areDeclared: () => getServedProject().access?.visitors != null } : null;

  function warnOfUnservedVisitors({ access }: ClusterDefinition): readonly string[] {
    const isClosed = !isLocal && settings.anonymousPermissions === null;
    return isClosed && access?.visitors != null ? [closedToVisitorsWarning] : [];
  }

  const warnOfRequest = limitRepeats((text) => {
    logger.warn(text);
    showWarning?.(text);
  }, clock);

  const shards = new OpenShards({
    ...settings,
    ...login,
    cluster,
    createNodeOpener: () => createNodeOpener(cluster),
    // Each status poll tells the node which spaces and which custom code this gateway serves.
    pollFields: (node) =>
      buildPollFields(getServedProject().spaces, { ...node, served: describeServedCode() }),
    clock,
    log: logger,
  });

  // The runner is created below, because it reports to the metrics.
  const taskSource = createTaskSource(shards, () => tasks);
  const metricsOptions = { cluster, logOutput, tasks: taskSource };
  const metrics = settings.metricsAddress === null ? null : await loadMetrics(shards, metricsOptions);
  const tracing = tracesUrl === null ? null : await loadTracing(shards, { url: tracesUrl, logger });
  const operationLog = logOperations({ logger, clock, slowMs: settings.slowOperationMs });
  const observers = [metrics?.operations, tracing?.operations, operationLog];

  const expensiveOperations = new ExpensiveOperations(clock);
  const attemptObservers = [metrics?.attempts, tracing?.attempts, expensiveOperations].filter(
    (observer) => observer !== undefined,
  );
  const tasks: TaskRunner = new TaskRunner({
    ...settings,
    shards,
    clock,
    log: logger,
    observers: attemptObservers,
  });
  tasks.serve({ ...cluster, tasks: extensions.tasks });

  let refusedSave: RefusedSave | null = null;
  const server = createHttpServer({
    spaces: cluster.spaces,
    access: cluster.access,
    ...extensions,
    shards,
    clock,
    logger,
    localNodes,
    developmentTokens,
    getRefusedSave: () => refusedSave,
    taskRunner: tasks,
    expensiveOperations,
    getIdempotencyTtlMs: () => configWatcher.cluster.timing.idempotencyTtlMs,
    authenticator: combineAuthenticators(
      { tokens: tokenAuthenticator, development: developmentTokens, warn: warnOfRequest },
      settings,
      localVisitors,
    ),
    observers: observers.filter((observer) => observer !== undefined),
    settings: await buildHttpSettings(configuration),
  });

  const configWatcher = new ConfigWatcher({
    cluster,
    login,
    settings,
    log: logger,
    reloadsSpaces: runsLocalNodes,
    onNodes: ({ replicaSets }) => shards.changeShards(replicaSets),
  });
  const releaseFollower = new ReleaseFollower({
    watcher: configWatcher,
    log: logger,
    reload: reloadGatewayOnly,
  });
  const cleanups = new AsyncDisposableStack();
  let stopped: Promise<void> | undefined;

  function describeServedCode(): Omit<GatewayCode, 'hosts'> {
    if (!followsReleases) return { code: codeDigest };
    return { code: codeDigest, release: releaseFollower.followedId ?? '' };
  }

  async function reload(next: ClusterDefinition, prepareNodes: () => Promise<void>): Promise<void> {
    assertRulesTestIssuer(next.spaces, settings);
    const nextExtensions = await loadExtensions(next);
    await server.api.replace({ spaces: next.spaces, access: next.access, ...nextExtensions }, prepareNodes);
    codeDigest = nextExtensions.codeDigest;
    servedCluster = next;
    tasks.serve({ ...next, tasks: nextExtensions.tasks });
    metrics?.operations.addErrorCodes(listPresetErrorCodes(next.spaces));
  }

  /** Serves a new version of the project without changing the nodes, and logs its warnings. */
  async function reloadGatewayOnly(next: ClusterDefinition): Promise<void> {
    await reload(next, async () => {});
    const permissionWarnings = [...warnOfPermissionSettings(settings, next), ...warnOfUnservedVisitors(next)];
    const warnings = [...next.warnings, ...permissionWarnings, ...operationWarnings];
    for (const warning of mergeRepeatedWarnings(warnings, next.spaces)) logger.warn(warning);
  }

  function watchForChanges(): void {
    cleanups.defer(() => configWatcher.stop());
    if (!hasConfigFile) return;
    configWatcher.start();

    if (!followsReleases) return;
    const stopFollowing = followReleases(shards, releaseFollower);
    cleanups.defer(stopFollowing);
  }

  async function serveMetrics(registry: Metrics, address: Address): Promise<void> {
    const { MetricsServer } = await import('./observability/metrics-server.js');
    const metricsServer = new MetricsServer(registry, address);
    cleanups.defer(() => metricsServer.stop());
    const { url } = await metricsServer.start();
    logger.info({ url }, `Metrics at ${url}`);
  }

  async function start(prepareNodes?: () => Promise<void>): Promise<{ readonly url: string }> {
    const warnings = [...accessWarnings, ...warnOfUnservedVisitors(cluster), ...operationWarnings];
    for (const warning of mergeRepeatedWarnings(warnings, cluster.spaces)) logger.warn(warning);

    // Cleanups run in reverse order, so the server finishes its requests before the connections to the nodes close.
    if (tracing !== null) cleanups.defer(() => tracing.stop());
    cleanups.defer(() => shards.stop());
    shards.start();
    cleanups.defer(installWhereMissing(shards, { getServed: () => servedCluster, clock, log: logger }));
    watchForChanges();
    cleanups.defer(logPauses(shards, { log: logger, isConcerned: () => isPausable(tasks.project) }));
    cleanups.defer(logRefusals(logger));
    cleanups.defer(() => tasks.stop());
    cleanups.defer(() => server.stop());

    try {
      const { metricsAddress } = settings;
      if (metrics !== null && metricsAddress !== null) await serveMetrics(metrics, metricsAddress);
      return await server.start(async () => {
        await prepareNodes?.();
        if (startsTasks) tasks.start();
      });
    } catch (error) {
      await stop();
      throw error;
    }
  }

  /** Each call waits for the same cleanups, and rejects with their first failure. A second disposal of the stack would not wait. */
  function stop(): Promise<void> {
    stopped ??= cleanups.disposeAsync().catch((error: unknown) => {
      throw listFailures(error)[0];
    });
    return stopped;
  }

  return {
    shards,
    tasks,
    readConfigAgain: () => releaseFollower.reload(),
    importedFiles,
    operationWarnings,
    reload,
    showRefusedSave(reason) {
      refusedSave = reason === null ? null : { id: randomUUID(), reason };
    },
    start,
    stop,
  };
}

/** Returns a function that loads a project's custom operations and plugins, and the collections that each load updates. */
function createExtensionLoader() {
  const importedFiles = new ImportedFiles();
  const operationWarnings = new Set<string>();

  function loadExtensions(project: ClusterDefinition) {
    operationWarnings.clear();
    return loadProject(project, { imported: importedFiles, warn: (text) => operationWarnings.add(text) });
  }

  return { loadExtensions, importedFiles, operationWarnings };
}

async function buildHttpSettings({
  settings,
  cluster,
  trustedManifest,
}: Configuration): Promise<HttpSettings> {
  const isLoopbackOnly = decideAccessMode(settings) === 'loopback-only';
  return {
    ...settings,
    limits: { depth: settings.maxDepth, cost: settings.maxCost },
    rateLimit: decideRateLimit(settings),
    maxConnectionsPerSubject: decideMaxConnections(settings),
    trustedManifest,
    projectName: settings.projectName ?? (await readProjectName(cluster.path)),
    isReadOnly: cluster.isSelectOnly,
    compression: settings.responseCompression ?? !isLoopbackOnly,
    hostNames: isLoopbackOnly ? 'loopback' : 'any',
    signInClient: resolveSignInClient(settings),
    ...decideWebFeatures(settings),
  };
}

/**
 * Passes each new view (the observed state) of the first shard to the follower, which reloads the gateway when
 * `employee-gateway release` announces a new version of the project. Returns a function that stops this.
 */
function followReleases(shards: OpenShards, follower: ReleaseFollower): () => void {
  // Every shard gets a listener, because another shard can become the first when the list of shards changes.
  return attachToShards(shards, ({ replicaSet }) =>
    replicaSet.onView(
      (view) => {
        const isFirstShard = replicaSet === getFirstShard(shards).replicaSet;
        if (isFirstShard) follower.observe(view);
      },
      // A background listener does not raise the rate at which the nodes are polled.
      { isBackground: true },
    ),
  );
}

/** Starts tracing. Its module is imported on demand, because its libraries cost startup time and memory. */
async function loadTracing(
  shards: OpenShards,
  { url, logger }: { readonly url: string; readonly logger: Logger },
): Promise<Tracing> {
  const source = createClusterSource(shards);
  try {
    const { startTracing } = await import('./observability/tracing.js');
    return startTracing({ url, logger, source });
  } catch (cause) {
    const problem = `${getErrorMessage(cause)}: correct the OTEL_ variables, or unset OTEL_EXPORTER_OTLP_ENDPOINT`;
    throw new OperatorError('Cannot start tracing', [problem], { cause });
  }
}

interface GatewayMetricsOptions {
  readonly cluster: ClusterDefinition;
  readonly logOutput: Pick<LogOutput, 'dropped'>;
  readonly tasks: TaskSource;
}

/** Creates the metrics. Their module is imported on demand, because its library is a tenth of the code read at startup. */
async function loadMetrics(
  shards: OpenShards,
  { cluster, logOutput, tasks }: GatewayMetricsOptions,
): Promise<Metrics> {
  const source = createClusterSource(shards);
  const allErrorCodes = [...Object.keys(errorCodes), ...listPresetErrorCodes(cluster.spaces)];
  const { createMetrics } = await import('./observability/metrics.js');
  const readHistoryReach = createReachReader(shards, systemClock);
  return createMetrics(source, {
    clock: systemClock,
    logOutput,
    errorCodes: allErrorCodes,
    tasks,
    readHistoryReach,
  });
}
