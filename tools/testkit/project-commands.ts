import { readFile, rename, writeFile } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { parse, stringify } from 'yaml';
import { OperatorError } from '../../src/base/errors.js';
import { type NodeProcess, startNode } from '../../src/local/node-process.js';
import { findParentDeathWrapper } from '../../src/local/parent-death-signal.js';
import { bundledProgram } from './bundled-program.js';
import { findFreePorts } from './free-ports.js';
import { withOpenSpaces } from './open-spaces.js';
import { sectionOf } from './private-config.js';
import { waitFor } from './wait-for.js';

/* Runs real commands, such as `import` and `release`, for a private cluster. Their logs are beside its configuration. */

export interface Project {
  readonly configPath: string;
  /** Kills a command that is awaited. */
  readonly signal: AbortSignal;
}

type Arguments = readonly [command: string, ...others: string[]];

/** Enough to import millions of rows on a busy machine. */
const timeoutMs = 30 * 60_000;
/** Enough while all processes share one core. */
const readyTimeoutMs = 120_000;

/** The environment of this process is not inherited, except PATH. */
export async function startCommand(
  { configPath }: Project,
  args: Arguments,
  settings: Readonly<Record<string, string>> = {},
): Promise<NodeProcess> {
  const [name] = args;
  const command = {
    name,
    program: process.execPath,
    args: [bundledProgram, ...args],
    cwd: dirname(configPath),
    environment: { PATH: process.env['PATH'], CLUSTER_CONFIG: configPath, ...settings },
    logPath: join(dirname(configPath), `${name}.log`),
  };
  return startNode(command, await findParentDeathWrapper());
}

/** Runs `serve` until it is released. Resolves to its URL once it is ready. */
export async function startGateway(
  project: Project,
  {
    releases,
    settings,
  }: { readonly releases: AsyncDisposableStack; readonly settings: Readonly<Record<string, string>> },
): Promise<string> {
  const [port] = await findFreePorts(1);
  const gateway = await startCommand(project, ['serve'], { PORT: String(port), ...settings });
  releases.defer(async () => {
    gateway.signal('SIGKILL');
    await gateway.exited;
  });
  const url = `http://127.0.0.1:${port}`;
  const isReady = async () => (await fetch(`${url}/readyz`)).ok;
  await waitFor('the gateway is ready', isReady, { timeoutMs: readyTimeoutMs });
  return url;
}

/** Rejects with an OperatorError that has the last output, unless the command exits with 0. */
export async function waitForSuccess(command: NodeProcess, signal: AbortSignal): Promise<void> {
  const kill = () => command.signal('SIGKILL');
  const timer = setTimeout(kill, signal.aborted ? 0 : timeoutMs);
  signal.addEventListener('abort', kill);
  const exit = await command.exited;
  clearTimeout(timer);
  signal.removeEventListener('abort', kill);
  signal.throwIfAborted();
  if (exit.code === 0) return;
  throw new OperatorError(`${command.name} has ended with ${exit.signal ?? exit.code}`, [
    await command.lastLogLines(),
  ]);
}

/** Rejects like `waitForSuccess`. */
export async function runToEnd(project: Project, args: Arguments): Promise<void> {
  await waitForSuccess(await startCommand(project, args), project.signal);
}

/** Adds or replaces spaces in the configuration, and resolves when `release` has applied it. */
export async function releaseSpaces(project: Project, spaces: object): Promise<void> {
  const { configPath } = project;
  const config: Record<string, unknown> = parse(await readFile(configPath, 'utf8'));
  const role = sectionOf(config, 'roles_cfg', 'roles.records');
  role['spaces'] = withOpenSpaces({ ...sectionOf(role, 'spaces'), ...spaces });
  // The gateways watch the file, and must not find it empty.
  await writeFile(`${configPath}~`, stringify(config, { aliasDuplicateObjects: false }));
  await rename(`${configPath}~`, configPath);
  await runToEnd(project, ['release']);
}
