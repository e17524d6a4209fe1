import { once } from 'node:events';
import type { Logger } from 'pino';
import { mergeRepeatedWarnings } from '../base/repeated-warnings.js';
import { waitForAcceptedLogin } from '../admin/login-check.js';
import type { Configuration } from '../config/configuration.js';
import type { Settings } from '../config/settings.js';
import { surviveUnhandledRejections } from '../extensions/unhandled-rejections.js';
import { createGateway } from '../gateway.js';
import { type LoggerWithOutput, openLog } from '../observability/log.js';
import type { CommandArguments } from './command-arguments.js';
import { readCommandConfiguration } from './command-configuration.js';
import { exitCodes } from './exit-codes.js';
import type { Shutdown } from './run-command.js';

/** The time allowed for closing idle connections at the end of a shutdown. It usually takes milliseconds. */
export const closeTimeoutMs = 3_000;

/** `employee-gateway serve`: runs the gateway for nodes that are started elsewhere. */
export async function runServeCommand(_args: CommandArguments, shutdown: Shutdown): Promise<number> {
  const configuration = await readCommandConfiguration(undefined, { listens: true });
  const log = await openLog(configuration.settings);
  try {
    await serveUntilShutdown(configuration, log, shutdown);
    return exitCodes.success;
  } finally {
    await log.output.flush();
  }
}

async function serveUntilShutdown(
  configuration: Configuration,
  { logger, output }: LoggerWithOutput,
  shutdown: Shutdown,
): Promise<void> {
  const { settings, cluster } = configuration;
  const { signal } = shutdown;
  for (const warning of mergeRepeatedWarnings(configuration.warnings, cluster.spaces)) logger.warn(warning);

  surviveUnhandledRejections((err, message) => logger.error({ err }, message));
  const gateway = await createGateway(configuration, logger, { logOutput: output });
  // At a terminal, SIGHUP means that the terminal was closed, and stops the gateway. For a service, it means "reload".
  if (!process.stdout.isTTY) shutdown.onHangUp = () => void gateway.readConfigAgain();

  try {
    const { url } = await gateway.start();
    const nodes = cluster.nodes.map(({ name }) => name);
    logger.info({ url, nodes }, `Listening on ${url}/graphql for the nodes of ${cluster.path}`);

    // A wrong password ends the process here. Otherwise the gateway would run, and fail every request.
    await waitForAcceptedLogin(configuration, signal);
    if (!signal.aborted) await once(signal, 'abort');

    logger.info('Shutting down: readiness off, finishing in-flight requests');
    scheduleForcedExit(settings, logger);
  } finally {
    await gateway.stop();
  }
  logger.info('Stopped');
}

/** Ends the process if the orderly shutdown takes longer than the settings allow. */
function scheduleForcedExit({ stopDelayMs, stopTimeoutMs }: Settings, logger: Logger): void {
  function forceExit(): never {
    logger.fatal('Shutdown timed out; forcing exit');
    process.exit(exitCodes.failure);
  }
  setTimeout(forceExit, stopDelayMs + stopTimeoutMs + closeTimeoutMs).unref();
}
