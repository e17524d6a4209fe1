import { execFile } from 'node:child_process';
import { chown, mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { OperatorError } from '../../../src/base/errors.js';
import { type NodeProcess, startNode } from '../../../src/local/node-process.js';
import { findParentDeathWrapper } from '../../../src/local/parent-death-signal.js';
import { findFreePorts } from '../../testkit/free-ports.js';
import { readWalMode } from '../../testkit/private-config.js';
import { waitFor } from '../../testkit/wait-for.js';

interface Instance {
  readonly programFolder: string;
  /** Has the data, and the Unix socket through which the superuser needs no password. */
  readonly directory: string;
  readonly port: string;
}

export interface Postgres extends Instance {
  readonly pid: number;
}

interface PostgresOptions {
  readonly releases: AsyncDisposableStack;
  /** Options of initdb. Default: the locale C. */
  readonly locale?: readonly string[];
  /** Options of the server. */
  readonly settings?: readonly string[];
}

const timeoutMs = 120_000;
/** The user and group `nobody`. PostgreSQL refuses to run as root. */
const unprivilegedId = 65_534;
/** PostgreSQL calls fsync only if the nodes do. Its JIT slows down short queries. */
const listCommonSettings = (): readonly string[] => [
  `--fsync=${readWalMode() === 'fsync' ? 'on' : 'off'}`,
  '--jit=off',
  '--listen_addresses=127.0.0.1',
];

const isRoot = (): boolean => process.getuid?.() === 0;

/** Starts an empty private PostgreSQL, and resolves when it accepts connections. */
export async function startPostgres(programFolder: string, options: PostgresOptions): Promise<Postgres> {
  const { releases } = options;
  // Outside the directory of the run, which only its owner can enter.
  const directory = await mkdtemp(join(tmpdir(), 'bench-postgres-'));
  releases.defer(() => rm(directory, { recursive: true, force: true }));
  if (isRoot()) await chown(directory, unprivilegedId, unprivilegedId);

  const [port] = await findFreePorts(1);
  const instance = { programFolder, directory, port: String(port) };
  const server = await startServer(instance, options);
  releases.defer(async () => {
    // The immediate shutdown, which does not wait for clients.
    server.signal('SIGQUIT');
    await server.exited;
  });
  await waitFor(
    'PostgreSQL accepts connections',
    async () => server.hasExited() || runPsql(instance, ['--command=select 1']),
    { timeoutMs },
  );
  if (server.hasExited()) throw new OperatorError('PostgreSQL has exited', [await server.lastLogLines()]);

  return { ...instance, pid: server.pid };
}

async function startServer(
  { programFolder, directory, port }: Instance,
  { locale = [], settings = [] }: PostgresOptions,
): Promise<NodeProcess> {
  const authentication = ['--username=postgres', '--auth-local=trust', '--auth-host=scram-sha-256'];
  const initdb = [
    join(programFolder, 'initdb'),
    '--no-sync',
    '--encoding=UTF8',
    ...locale,
    ...authentication,
    'data',
  ];
  await run(withoutRoot(initdb), directory);

  const command = {
    name: 'PostgreSQL',
    program: join(programFolder, 'postgres'),
    args: ['-D', 'data', '-k', directory, '-p', port, ...listCommonSettings(), ...settings],
    cwd: directory,
    environment: { PATH: process.env['PATH'] },
    logPath: join(directory, 'postgres.log'),
  };
  // A change of the user clears the parent death signal, so the user changes first.
  const withParentDeathSignal = await findParentDeathWrapper();
  return startNode(command, (words) => withoutRoot(withParentDeathSignal(words)));
}

function withoutRoot(command: readonly string[]): readonly string[] {
  if (!isRoot()) return command;
  return [
    'setpriv',
    `--reuid=${unprivilegedId}`,
    `--regid=${unprivilegedId}`,
    '--clear-groups',
    '--',
    ...command,
  ];
}

/** The command that connects as the superuser, and exits at the first error. */
export function buildPsqlCommand({ programFolder, directory, port }: Instance): readonly string[] {
  const connection = [`--host=${directory}`, `--port=${port}`, '--username=postgres'];
  return [join(programFolder, 'psql'), '--no-psqlrc', '--set=ON_ERROR_STOP=1', ...connection];
}

export function runPsql(instance: Instance, args: readonly string[]): Promise<object> {
  return run([...buildPsqlCommand(instance), ...args], instance.directory);
}

/** Passes on no PG variables, which could lead to another database. */
function run([program = '', ...args]: readonly string[], cwd: string): Promise<object> {
  return promisify(execFile)(program, args, { cwd, env: { PATH: process.env['PATH'] }, timeout: timeoutMs });
}
