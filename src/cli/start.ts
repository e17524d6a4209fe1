import { join } from 'node:path';
import { ConfigError } from '../base/errors.js';
import { surviveUnhandledRejections } from '../extensions/unhandled-rejections.js';
import { type ClusterServiceFactory, launchLocalCluster, type StartBackup } from '../local/launch.js';
import { describeLoggedError } from '../local/messages.js';
import { isAnyShardPaused, isPausable, pauseMessage } from '../tasks/pause.js';
import { parseRestoreChoices } from './backup/restore-choices.js';
import { restoreOptions } from './backup/restore-options.js';
import type { CommandArguments } from './command-arguments.js';
import { exitCodes } from './exit-codes.js';
import { waitForFirstResponse } from './first-response.js';
import { readOrReport, type Shutdown } from './run-command.js';

/** `employee-gateway start`: runs the nodes as child processes, and the gateway in this process. */
export async function runStartCommand(args: CommandArguments, shutdown: Shutdown): Promise<number> {
  const launchOptions = await readOrReport(() => ({
    backup: parseBackup(args),
    confirmedTypes: args.getValues('--confirm-type'),
  }));
  if (launchOptions === null) return exitCodes.invalidUsage;
  return launchLocalCluster(shutdown, gatewayFactory, launchOptions);
}

/** Tells `launchLocalCluster`, which starts the nodes, how to start the gateway beside them. */
const gatewayFactory: ClusterServiceFactory = {
  getListenAddress: ({ host, port }) => ({ host, port }),

  async open(configuration, { localNodes, terminal, prepareNodes }) {
    // The gateway's code takes half a second to load, so it is loaded here, while the nodes start.
    const [{ createGateway }, { openLogFile }] = await Promise.all([
      import('../gateway.js'),
      import('../observability/log.js'),
    ]);

    const { settings, cluster } = configuration;
    const logPath = join(settings.dataDir, 'gateway.log');
    const { logger, output } = openLogFile(logPath, settings, (loggedError) =>
      terminal.say(terminal.paint('yellow', describeLoggedError(loggedError, logPath))),
    );

    surviveUnhandledRejections((err, message) => logger.error({ err }, message));
    const showWarning = (text: string): void => terminal.say(terminal.paint('yellow', text));
    const gateway = await createGateway(configuration, logger, {
      localNodes,
      logOutput: output,
      showWarning,
    });
    const { shards } = gateway;
    const { url: listenUrl } = await gateway.start(() => prepareNodes(shards));
    const url = replaceWildcardHost(listenUrl);

    const ready = (signal: AbortSignal) =>
      waitForFirstResponse(url, { spaces: cluster.spaces, shards, signal });

    function listWarnings(): readonly string[] {
      return isAnyShardPaused(shards) && isPausable(gateway.tasks.project) ? [pauseMessage] : [];
    }

    return { shards, url, gateway, ready, listWarnings, stop: () => gateway.stop() };
  },
};

/** A server that listens on all addresses is reachable at loopback. */
function replaceWildcardHost(url: string): string {
  return url.replace('//0.0.0.0:', '//127.0.0.1:').replace('//[::]:', '//[::1]:');
}

/**
 * Returns the backup to start from, or undefined without `--from`.
 * @throws ConfigError
 */
function parseBackup(args: CommandArguments): StartBackup | undefined {
  const folder = args.getValue('--from');
  if (folder !== undefined) return { folder, ...parseRestoreChoices(args) };

  const restoreOption = args.options.find(({ name }) => Object.hasOwn(restoreOptions, name));
  if (restoreOption === undefined) return undefined;
  throw new ConfigError(`${restoreOption.name} is for a backup`, ['name one with --from']);
}
