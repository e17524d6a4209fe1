import { randomUUID } from 'node:crypto';
import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { pathToFileURL } from 'node:url';
import { z } from 'zod';
import { OperatorError } from '../../../src/base/errors.js';
import { packageRoot } from '../../../src/base/package-root.js';
import { startNode } from '../../../src/local/node-process.js';
import { findParentDeathWrapper } from '../../../src/local/parent-death-signal.js';
import { findFreePorts } from '../../testkit/free-ports.js';
import { Tokens } from '../../testkit/tokens.js';
import { waitFor } from '../../testkit/wait-for.js';
import type { ClusterOptions } from '../harness/bench-cluster.js';
import type { Output } from '../harness/compare.js';
import { installPeer } from '../harness/peer-packages.js';
import { runPsql, startPostgres } from '../harness/postgres.js';
import { ExactCpuTime } from '../harness/process-usage.js';
import { formatCsv } from '../pages/peer/postgres.js';
import { findPostgres } from '../pages/peer/programs.js';
import { type ChatModel, listSizes } from './model.js';
import { type ChatClient, CountedSockets, type Side } from './side.js';

export const zeroName = 'Zero';

export interface ZeroPrograms {
  readonly postgresFolder: string;
  /** The files of peer/project, beside their packages. */
  readonly folder: string;
}

interface Server {
  readonly name: string;
  readonly script: string;
  readonly port: number;
  readonly environment: Readonly<Record<string, string>>;
  readonly stopSignal: NodeJS.Signals;
}

const peerFolder = join(packageRoot, 'tools/bench/chat/peer');
/** Zero first copies all rows. */
const startTimeoutMs = 180_000;

const clientModuleSchema = z.object({
  connect: z.custom<(options: object) => ChatClient>((value) => typeof value === 'function'),
});

/** Finds PostgreSQL, and installs the packages of Zero once. Rejects with an OperatorError that says what to install. */
export async function prepareZero(environment: NodeJS.ProcessEnv, output: Output): Promise<ZeroPrograms> {
  const postgresFolder = await findPostgres(environment);
  const project = join(peerFolder, 'project');
  return { postgresFolder, folder: await installPeer({ name: zeroName, project }, environment, output) };
}

/** Starts PostgreSQL with the rows of the model, the application's server, and zero-cache. */
export async function startZeroSide(
  model: ChatModel,
  { postgresFolder, folder }: ZeroPrograms,
  options: ClusterOptions,
): Promise<Side> {
  const database = await startLoadedPostgres(model, postgresFolder, options);
  const tokens = new Tokens();
  const [port = 0, streamerPort = 0, apiPort = 0] = await findFreePorts(3);

  const api: Server = {
    name: 'api',
    script: join(folder, 'api.js'),
    port: apiPort,
    environment: { PORT: String(apiPort), DATABASE_URL: database.url, JWK: tokens.jwk },
    stopSignal: 'SIGKILL',
  };
  const cache: Server = {
    name: 'zero-cache',
    script: join(folder, 'node_modules/.bin/zero-cache'),
    port,
    environment: {
      NODE_OPTIONS: `--import=${pathToFileURL(join(folder, 'loopback.js')).href}`,
      DO_NOT_TRACK: '1',
      ZERO_ENABLE_TELEMETRY: 'false',
      // At the default level, it logs several lines for each client and change.
      ZERO_LOG_LEVEL: 'warn',
      ZERO_PORT: String(port),
      ZERO_CHANGE_STREAMER_PORT: String(streamerPort),
      ZERO_CHANGE_STREAMER_ADDRESS: `127.0.0.1:${streamerPort}`,
      ZERO_UPSTREAM_DB: database.url,
      ZERO_REPLICA_FILE: join(options.directory, 'replica.db'),
      ZERO_STORAGE_DB_TMP_DIR: options.directory,
      ZERO_ADMIN_PASSWORD: randomUUID(),
      ZERO_QUERY_URL: `http://127.0.0.1:${apiPort}/query`,
      ZERO_MUTATE_URL: `http://127.0.0.1:${apiPort}/mutate`,
      ZERO_ENABLE_CRUD_MUTATIONS: 'false',
      // One process serves the queries, as one gateway does.
      ZERO_NUM_SYNC_WORKERS: '1',
    },
    // It passes this signal on to its workers, and does not wait for clients.
    stopSignal: 'SIGQUIT',
  };
  const apiPid = await startServer(api, options);
  const cachePid = await startServer(cache, options);

  const sockets = new CountedSockets();
  // The client of Zero has no option for its WebSocket.
  Object.assign(globalThis, { WebSocket: sockets.WebSocket });
  const { connect } = clientModuleSchema.parse(await import(pathToFileURL(join(folder, 'client.js')).href));
  const url = `http://127.0.0.1:${port}`;
  return {
    name: zeroName,
    processes: {
      [cache.name]: new ExactCpuTime(cachePid),
      [api.name]: new ExactCpuTime(apiPid),
      PostgreSQL: new ExactCpuTime(database.pid),
    },
    sockets,
    connect: (userId, onError) =>
      connect({ url, userId, token: tokens.sign(userId), sizes: listSizes, onError }),
    profile: (_label, work) => work(),
  };
}

async function startLoadedPostgres(
  model: ChatModel,
  programFolder: string,
  { releases }: ClusterOptions,
): Promise<{ readonly pid: number; readonly url: string }> {
  const server = await startPostgres(programFolder, { releases, settings: ['--wal_level=logical'] });
  for (const table of model.listTables())
    await writeFile(join(server.directory, `${table.name}.csv`), formatCsv(table));

  const password = randomUUID();
  await runPsql(server, [`--set=password=${password}`, '--file', join(peerFolder, 'tables.sql')]);
  return { pid: server.pid, url: `postgres://app:${password}@127.0.0.1:${server.port}/postgres` };
}

/** Resolves to the id of the process, when that responds on its port. */
async function startServer(
  { name, script, port, environment, stopSignal }: Server,
  { directory, releases }: ClusterOptions,
): Promise<number> {
  const command = {
    name,
    program: process.execPath,
    args: [script],
    cwd: directory,
    environment: { PATH: process.env['PATH'], NODE_ENV: 'production', ...environment },
    logPath: join(directory, `${name}.log`),
  };
  const server = await startNode(command, await findParentDeathWrapper());
  releases.defer(async () => {
    server.signal(stopSignal);
    await server.exited;
  });
  const responds = async () => server.hasExited() || fetch(`http://127.0.0.1:${port}/`);
  await waitFor(`${name} responds`, responds, { timeoutMs: startTimeoutMs });
  if (server.hasExited()) throw new OperatorError(`${name} has exited`, [await server.lastLogLines()]);
  return server.pid;
}
