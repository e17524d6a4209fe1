import { join } from 'node:path';
import { setTimeout as delay } from 'node:timers/promises';
import { ConfigError } from '../base/errors.js';
import { type ClusterServiceFactory, launch, type StartBackup } from '../local/launch.js';
import { describeLoggedError } from '../local/messages.js';
import type { Space } from '../records/model/space.js';
import { problemsOfRequest } from '../replicaset/declaration-problems.js';
import type { ReplicaSetView } from '../replicaset/view.js';
import { type ObservedShards, statusOfLeader, viewsOf, waitForViews } from '../shards/observed-shards.js';
import { parseRestoreChoices, restoreOptions } from './backup/restore-options.js';
import { type Arguments, valueOf } from './command.js';
import { readOrReport, type Shutdown } from './run-command.js';

/** The gateway, in this process. Its code takes half a second to load, so it is loaded while the nodes start. */
const gatewayFactory: ClusterServiceFactory = {
  listensOn: ({ host, port }) => ({ host, port }),
  open: async (configuration, localNodes, terminal) => {
    const [{ createGateway }, { openLogFile }] = await Promise.all([
      import('../gateway.js'),
      import('../observability/log.js'),
    ]);
    const { settings, cluster } = configuration;
    const logPath = join(settings.dataDir, 'gateway.log');
    const { logger, output } = openLogFile(logPath, settings, (line) =>
      terminal.say(terminal.paint('yellow', describeLoggedError(line, logPath))),
    );
    const gateway = await createGateway(configuration, logger, { localNodes, logOutput: output });
    const url = withConnectableHost((await gateway.start()).url);
    const { shards } = gateway;
    return {
      shards,
      url,
      gateway,
      ready: async (signal) => {
        await waitForFirstResponse(url, { spaces: cluster.spaces, shards, signal });
        // The query does not reach a shard without buckets.
        await waitForViews(shards, ({ state }) => state === 'led', signal);
      },
      stop: () => gateway.stop(),
    };
  },
};

/** A server that listens on all addresses is reachable at loopback. */
const withConnectableHost = (url: string) =>
  url.replace('//0.0.0.0:', '//127.0.0.1:').replace('//[::]:', '//[::1]:');

/** The leader creates new spaces within this time. Later, one that is not served has a problem, which may not be among the listed ones. */
const newSpacesMs = 5_000;
/** These concern one space, and can last until its owner acts. */
const spaceErrorCodes = new Set<unknown>(['NODE_OUTDATED', 'NOT_AVAILABLE', 'INVALID_STORED_VALUE']);

interface FirstResponse {
  readonly spaces: readonly Space[];
  readonly shards: ObservedShards;
  readonly signal: AbortSignal;
}

interface SpaceError {
  readonly path?: readonly unknown[];
  readonly extensions: { readonly code?: unknown };
}

/**
 * Sends a query until it succeeds: then all parts work, from HTTP to the rows on the leader. Spaces for which the leader reports a
 * problem need not be served. Rejects with the signal's reason.
 */
export async function waitForFirstResponse(
  url: string,
  { spaces, shards, signal }: FirstResponse,
): Promise<void> {
  const lists = spaces.map(({ names }) => `${names.many}(first: 1) { nodes { id } }`);
  const newSpacesUntil = performance.now() + newSpacesMs;
  const hasProblem = (list: unknown): boolean => {
    const space = spaces.find(({ names }) => names.many === list)?.name;
    return viewsOf(shards).some(
      (view) => problemsOfRequest(view.declarationProblems, [{ space }]).length > 0,
    );
  };
  const isExplained = ({ path: [list] = [], extensions }: SpaceError): boolean =>
    spaceErrorCodes.has(extensions.code) && (hasProblem(list) || performance.now() > newSpacesUntil);
  const query = `{ topology { leader { name } } ${lists.join(' ')} }`;
  for (;;) {
    const response = await fetch(`${url}/graphql`, {
      method: 'POST',
      headers: { 'content-type': 'application/json', connection: 'close' },
      body: JSON.stringify({ query }),
      signal,
    });
    const { data, errors = [] }: { data?: unknown; errors?: readonly SpaceError[] } = JSON.parse(
      await response.text(),
    );
    // Without data, the gateway has refused the query: it needs a token, or trusts only some documents.
    if (data === undefined ? viewsOf(shards).every(hasSchema) : errors.every(isExplained)) return;
    // The gateway itself waits for a leader; this delay is for errors that come at once.
    await delay(50, undefined, { signal });
  }
}

const hasSchema = (view: ReplicaSetView): boolean => statusOfLeader(view)?.schemaVersion != null;

/** `employee-gateway start`: the nodes and the gateway, on this machine. Resolves to the exit code. */
export async function start(shutdown: Shutdown, args: Arguments): Promise<number> {
  const options = await readOrReport(async () => ({ backup: parseBackup(args) }));
  return options === null ? 2 : launch(shutdown, gatewayFactory, options);
}

/** @throws ConfigError */
function parseBackup(args: Arguments): StartBackup | undefined {
  const folder = valueOf(args, '--from');
  if (folder !== undefined) return { folder, ...parseRestoreChoices(args) };
  const misplaced = args.options.find((option) => Object.hasOwn(restoreOptions, option));
  if (misplaced === undefined) return undefined;
  throw new ConfigError(`${misplaced} is for a backup`, ['name one with --from']);
}
