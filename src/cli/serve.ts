import { once } from 'node:events';
import type { Logger } from 'pino';
import { type Clock, systemClock } from '../base/clock.js';
import type { Configuration } from '../config/configuration.js';
import type { Settings } from '../config/settings.js';
import { createGateway } from '../gateway.js';
import { type OpenLog, openLog } from '../observability/log.js';
import { OperatorError } from '../base/errors.js';
import { type NodePhase, TarantoolNode } from '../tarantool/node.js';
import { readCommandConfiguration } from './command-configuration.js';
import type { Shutdown } from './run-command.js';

/** Time to close idle connections, which takes milliseconds. */
const closeTimeoutMs = 3_000;

/** A new cluster has no users before its first election, so it rejects logins for a moment. */
const loginTimeoutMs = 5_000;

/** `employee-gateway serve`: the gateway, for nodes that run already. Resolves to the exit code. */
export async function serve(shutdown: Shutdown): Promise<number> {
  const configuration = await readCommandConfiguration();
  const log = await openLog(configuration.settings);
  try {
    return await run(configuration, log, shutdown);
  } finally {
    await log.output.flush();
  }
}

async function run(
  configuration: Configuration,
  { logger, output }: OpenLog,
  shutdown: Shutdown,
): Promise<number> {
  const { settings, cluster } = configuration;
  const { signal } = shutdown;
  for (const warning of configuration.warnings) logger.warn(warning);
  const gateway = await createGateway(configuration, logger, { logOutput: output });
  // At a terminal, SIGHUP means that it was closed: stop. Elsewhere it means: serve the files as they are now.
  if (!process.stdout.isTTY) shutdown.onHangUp = () => void gateway.readConfigAgain();
  try {
    const { url } = await gateway.start();
    const nodes = cluster.nodes.map(({ name }) => name);
    logger.info({ url, nodes }, `Listening on ${url}/graphql for the nodes of ${cluster.path}`);
    await checkLogin(configuration, systemClock, signal);
    if (!signal.aborted) await once(signal, 'abort');
    logger.info('Shutting down: readiness off, finishing in-flight requests');
    exitAfterTimeout(settings, logger);
  } finally {
    await gateway.stop();
  }
  logger.info('Stopped');
  return 0;
}

function exitAfterTimeout({ stopDelayMs, stopTimeoutMs }: Settings, logger: Logger): void {
  const exit = (): never => {
    logger.fatal('Shutdown timed out; forcing exit');
    process.exit(1);
  };
  setTimeout(exit, stopDelayMs + stopTimeoutMs + closeTimeoutMs).unref();
}

/**
 * Resolves when a node accepts the login, or at the signal. Rejects with OperatorError if none does within
 * {@link loginTimeoutMs} after the first rejection. Waits for as long as no node is reachable: the nodes can start later.
 */
async function checkLogin(
  { cluster, login }: Configuration,
  clock: Clock,
  signal: AbortSignal,
): Promise<void> {
  if (signal.aborted) return;
  const connections: TarantoolNode[] = [];
  let timer: NodeJS.Timeout | undefined;
  try {
    await new Promise<void>((resolve, reject) => {
      signal.addEventListener('abort', () => resolve(), { once: true });
      const onPhase = (phase: NodePhase) => {
        if (phase.phase === 'ready') resolve();
        if (phase.phase !== 'waiting' || phase.reason.code !== 'ACCESS_DENIED') return;
        const problem = `password refused: ${phase.reason.message}. Set TARANTOOL_PASSWORD_FILE or TARANTOOL_PASSWORD to its password, or neither to use the one in CLUSTER_CONFIG`;
        const error = new OperatorError(`The nodes reject user ${JSON.stringify(login.user)}`, [problem]);
        timer ??= setTimeout(() => reject(error), loginTimeoutMs);
      };
      for (const { name, host, port } of cluster.nodes) {
        const node = new TarantoolNode({ name, host, port, ...login, clock, random: Math.random, onPhase });
        connections.push(node);
        node.start();
      }
    });
  } finally {
    clearTimeout(timer);
    for (const node of connections) node.stop();
  }
}
