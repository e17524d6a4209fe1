import type { Logger } from 'pino';
import type { Address } from './base/address.js';
import { combineAuthenticators } from './auth/combine-authenticators.js';
import { createAuthenticator } from './auth/create-authenticator.js';
import { DevelopmentTokens } from './auth/development-tokens.js';
import { systemClock } from './base/clock.js';
import {
  checkAccessMode,
  accessModeOf,
  webFeaturesOf,
  maxConnectionsOf,
  rateLimitOf,
  servesOnlyThisMachine,
} from './config/access-mode.js';
import type { ClusterDefinition } from './config/cluster-config.js';
import { ConfigWatcher } from './config/config-watcher.js';
import type { Configuration } from './config/configuration.js';
import { readProjectName } from './config/project-name.js';
import { tracesUrlOf } from './config/settings.js';
import { DisposeStack } from './base/dispose-stack.js';
import { messageOf, OperatorError } from './base/errors.js';
import { errorCodes } from './graphql/errors/error-codes.js';
import type { LocalNodeControl } from './http/local-nodes.js';
import { createHttpServer } from './http/server.js';
import type { LogOutput } from './observability/log-output.js';
import type { createMetrics, Metrics } from './observability/metrics.js';
import { logOperations } from './observability/operation-log.js';
import type { Tracing, TracingOptions } from './observability/tracing.js';
import { ImportedFiles } from './extensions/imported-files.js';
import { loadProject } from './extensions/load.js';
import { nodeOpenerOf } from './select-only/plain-node.js';
import { recordErrorCodesOf } from './records/model/errors.js';
import { pollArgumentsOf } from './records/protocol/declaration.js';
import { ReleaseFollower } from './admin/release/follower.js';
import type { OpenReplicaSet } from './replicaset/open-replica-set.js';
import { clusterSourceOf } from './shards/cluster-source.js';
import { OpenShards } from './shards/open-shards.js';
import { attachToShards, firstShard, type Shards } from './shards/shards.js';

export interface Gateway {
  readonly shards: Shards<OpenReplicaSet>;
  /** Serves the files of the project as they are now. Its nodes are read every second anyway. Never rejects. */
  readConfigAgain(): Promise<void>;
  /**
   * Serves another declaration, and the operations and plugins as they are now. Calls `reloadNodes` once both are known to be valid. After
   * a rejection, nothing has changed.
   */
  readonly reload: (cluster: ClusterDefinition, reloadNodes: () => Promise<void>) => Promise<void>;
  readonly importedFiles: ImportedFiles;
  /** About the operations that were loaded last. */
  readonly operationWarnings: ReadonlySet<string>;
  /** Resolves when requests are accepted, which can be before there is a leader. Rejects with OperatorError and cleans up. */
  start(): Promise<{ readonly url: string }>;
  /** Finishes the requests in flight, then closes the connections to the nodes. Returns the same promise on every call. */
  stop(): Promise<void>;
}

interface GatewayOptions {
  /** Controls the processes of the nodes; null if this process has not started them. */
  readonly localNodes?: LocalNodeControl | null;
  /** For the metrics. */
  readonly logOutput?: Pick<LogOutput, 'dropped'>;
}

/** Opens no port and no connection before `start`. Rejects with OperatorError. */
export async function createGateway(
  configuration: Configuration,
  logger: Logger,
  { localNodes = null, logOutput = { dropped: 0 } }: GatewayOptions = {},
): Promise<Gateway> {
  const { settings, cluster, login } = configuration;
  const accessWarnings = checkAccessMode(configuration);
  const { metricsAddress, maxDepth, maxCost } = settings;
  const tracesUrl = tracesUrlOf(settings);
  const isLocal = accessModeOf(settings) === 'loopback-only';
  const clock = systemClock;
  const importedFiles = new ImportedFiles();
  const operationWarnings = new Set<string>();
  const load = (project: ClusterDefinition) => {
    operationWarnings.clear();
    return loadProject(project, { imported: importedFiles, warn: (text) => operationWarnings.add(text) });
  };
  const code = await load(cluster);
  const tokens = await createAuthenticator(settings, { clock, log: logger });
  const development: DevelopmentTokens | null =
    localNodes !== null && servesOnlyThisMachine(settings)
      ? new DevelopmentTokens({ settings, spaces: () => server.api.current.spaces, clock })
      : null;
  const shards: OpenShards = new OpenShards({
    ...settings,
    ...login,
    cluster,
    createNodeOpener: () => nodeOpenerOf(cluster),
    pollArguments: (node) => pollArgumentsOf(server.api.current.spaces, node),
    clock,
    log: logger,
  });
  const metrics =
    metricsAddress === null
      ? null
      : await openMetrics(clusterSourceOf(shards), {
          clock,
          logOutput,
          errorCodes: [...Object.keys(errorCodes), ...cluster.spaces.flatMap(recordErrorCodesOf)],
        });
  const tracing =
    tracesUrl === null
      ? null
      : await loadTracing({ url: tracesUrl, logger, source: clusterSourceOf(shards) });
  const operationLog = logOperations({ logger, clock, slowMs: settings.slowOperationMs });
  const server = createHttpServer({
    spaces: cluster.spaces,
    ...code,
    shards,
    clock,
    logger,
    localNodes,
    developmentTokens: development,
    authenticator: combineAuthenticators({ tokens, development }, settings),
    observers: [metrics?.operations, tracing?.operations, operationLog].filter((each) => each !== undefined),
    settings: {
      ...settings,
      limits: { depth: maxDepth, cost: maxCost },
      rateLimit: rateLimitOf(settings),
      maxConnectionsPerSubject: maxConnectionsOf(settings),
      trustedManifest: configuration.trustedManifest,
      projectName: await readProjectName(cluster.path),
      isReadOnly: cluster.isPlain,
      compression: settings.responseCompression ?? !isLocal,
      hostNames: isLocal ? 'loopback' : 'any',
      ...webFeaturesOf(settings),
    },
  });
  const releases = new DisposeStack();
  const configWatcher = new ConfigWatcher({
    cluster,
    login,
    settings,
    log: logger,
    reloadsSpaces: localNodes !== null,
    onNodes: ({ replicaSets }) => shards.change(replicaSets),
  });

  const reload: Gateway['reload'] = async (next, reloadNodes) => {
    await server.api.replace({ spaces: next.spaces, ...(await load(next)) }, reloadNodes);
    metrics?.operations.addErrorCodes(next.spaces.flatMap(recordErrorCodesOf));
  };
  const follower = new ReleaseFollower({
    watcher: configWatcher,
    log: logger,
    reload: async (next) => {
      await reload(next, async () => {});
      for (const warning of [...next.warnings, ...operationWarnings]) logger.warn(warning);
    },
  });

  async function serveMetrics(served: Metrics, address: Address): Promise<void> {
    const { MetricsServer } = await import('./observability/metrics-server.js');
    const metricsServer = new MetricsServer(served, address);
    releases.push(() => metricsServer.stop());
    const { url } = await metricsServer.start();
    logger.info({ url }, `Metrics at ${url}`);
  }

  return {
    shards,
    readConfigAgain: () => follower.reload(),
    importedFiles,
    operationWarnings,
    reload,
    start: async () => {
      for (const warning of [...accessWarnings, ...operationWarnings]) logger.warn(warning);
      if (tracing !== null) releases.push(() => tracing.stop());
      releases.push(() => shards.stop());
      shards.start();
      releases.push(() => configWatcher.stop());
      if (configuration.configText === undefined) configWatcher.start();
      // `start` serves each save itself.
      if (configuration.configText === undefined && localNodes === null)
        releases.push(
          attachToShards(shards, ({ replicaSet }) =>
            replicaSet.onView(
              (view) => void (replicaSet === firstShard(shards).replicaSet && follower.observe(view)),
              { isBackground: true },
            ),
          ),
        );
      releases.push(() => server.stop());
      try {
        if (metrics !== null && metricsAddress !== null) await serveMetrics(metrics, metricsAddress);
        return await server.start();
      } catch (error) {
        await releases.releaseAll();
        throw error;
      }
    },
    stop: () => releases.releaseAll(),
  };
}

/** Loads the module for tracing only if it is on: its libraries need time and memory. */
async function loadTracing(options: TracingOptions): Promise<Tracing> {
  try {
    const { startTracing } = await import('./observability/tracing.js');
    return startTracing(options);
  } catch (cause) {
    const problem = `${messageOf(cause)}: correct the OTEL_ variables, or unset OTEL_EXPORTER_OTLP_ENDPOINT`;
    throw new OperatorError('Cannot start tracing', [problem], { cause });
  }
}

/** Loads the module for metrics only if they are on: its library is a tenth of the code that a start reads. */
async function openMetrics(...args: Parameters<typeof createMetrics>): Promise<Metrics> {
  const { createMetrics: create } = await import('./observability/metrics.js');
  return create(...args);
}
