import { join } from 'node:path';
import { findParentDeathWrapper } from '../../../src/local/parent-death-signal.js';
import { type NodeProcess, startNode } from '../../../src/local/node-process.js';
import { packageRoot } from '../../../src/base/package-root.js';
import { findFreePorts } from '../../testkit/free-ports.js';
import { waitFor } from '../../testkit/wait-for.js';
import type { BenchCluster } from './bench-cluster.js';
import { type CheckedRequest, isCorrect } from './check-response.js';
import { type LoadOptions, LoadProcess, type LoadReport } from './load.js';
import { type Workload, workloads } from './workloads.js';

export type LoadLimits = Omit<LoadOptions, 'url' | 'requests' | 'connections'> &
  Partial<Pick<LoadOptions, 'connections'>>;

/** A process that is measured under load. */
export interface BenchTarget {
  readonly name: string;
  readonly pid: number;
  readonly url: string;
  /** A second server, which gets half of the load. Its CPU time is not measured. */
  readonly secondUrl?: string;
  /** Rejects with LoadError if a response is incorrect or missing. */
  run(workload: Workload, limits: LoadLimits): Promise<LoadReport>;
}

export class LoadError extends Error {
  override readonly name = 'LoadError';
}

/**
 * Every comparison of the benchmarks states here how much it has examined, because two empty results are always equal.
 * @throws LoadError if `count` is 0
 */
export function assertExamined(what: string, count: number): void {
  if (!(count > 0)) throw new LoadError(`nothing was examined: there are no ${what}`);
}

export const gatewayName = 'this gateway';
export const directName = 'this gateway, direct';
export const baselineName = 'mercurius+jit';
/** As many as a busy front-end server has. For each shard, so that its batches are as large as without sharding. */
const connectionsPerShard = 32;

/**
 * The flags of Node.js for each server in a comparison. A server is idle while the others are measured. After 8 s of that, V8 would
 * discard its optimized code, and the next round would measure the compiler.
 */
export const comparisonFlags: readonly string[] = ['--no-memory-reducer'];

interface Server {
  readonly name: string;
  /** Below `dist`. */
  readonly script: string;
  readonly args?: readonly string[];
  readonly settings?: Readonly<Record<string, string>>;
}

const gateway: Server = { name: gatewayName, script: 'bundled/employee-gateway.js', args: ['serve'] };
const servers: readonly Server[] = [
  { name: baselineName, script: 'tools/bench/peers/mercurius-jit.js' },
  gateway,
  { ...gateway, name: directName, settings: { DIRECT_EXECUTION: 'on' } },
  { name: 'Apollo Server', script: 'tools/bench/peers/apollo-fastify.js' },
];

export interface TargetOptions {
  readonly cluster: BenchCluster;
  /** For the logs of the servers. */
  readonly directory: string;
  /** Stops the targets. */
  readonly releases: AsyncDisposableStack;
  /** A server is ready when it responds correctly to this request. Default: a read of an employee. */
  readonly probe?: CheckedRequest;
  readonly nodeFlags?: readonly string[];
}

/** Starts all targets: separate processes that are connected to the same leader. */
export const startTargets = (options: TargetOptions): Promise<readonly BenchTarget[]> =>
  startServers(servers, {}, { ...options, nodeFlags: comparisonFlags });

export async function startGateway(
  options: TargetOptions,
  environment: Readonly<Record<string, string>> = {},
): Promise<BenchTarget> {
  const [target] = await startServers([gateway], environment, options);
  if (target === undefined) throw new Error('The gateway was not started');
  return target;
}

async function startServers(
  wanted: typeof servers,
  environment: Readonly<Record<string, string>>,
  { cluster, directory, releases, probe = workloads[0].requests[0], nodeFlags = [] }: TargetOptions,
): Promise<readonly BenchTarget[]> {
  const leash = await findParentDeathWrapper();
  const ports = await findFreePorts(wanted.length);
  const load = await startLoadProcess(releases);
  const targets: BenchTarget[] = [];
  for (const [index, { name, script, args = [], settings }] of wanted.entries()) {
    const port = String(ports[index]);
    const command = {
      name,
      program: process.execPath,
      args: [...nodeFlags, join(packageRoot, 'dist', script), ...args],
      cwd: directory,
      environment: { ...environmentFor(cluster), ...settings, ...environment, PORT: port },
      logPath: join(directory, `${name.replaceAll(' ', '-')}.log`),
    };
    const server = await startNode(command, leash);
    releases.defer(async () => {
      server.signal('SIGTERM');
      await server.exited;
    });
    const url = `http://127.0.0.1:${port}`;
    await waitUntilCorrect(server, url, probe);
    targets.push(
      createTarget({ name, pid: server.pid, url }, load, connectionsPerShard * cluster.leaderPids.length),
    );
  }
  return targets;
}

export async function startLoadProcess(releases: AsyncDisposableStack): Promise<LoadProcess> {
  const load = await LoadProcess.start(join(packageRoot, 'dist/tools/bench/harness/load-process.js'));
  releases.defer(() => load.stop());
  return load;
}

export function createTarget(
  target: Omit<BenchTarget, 'run'>,
  load: LoadProcess,
  connections: number,
): BenchTarget {
  return {
    ...target,
    run: async ({ name, requests }, limits) => {
      const { url, secondUrl } = target;
      const report = await load.run({ url, secondUrl, requests, connections, ...limits });
      const [problem] = report.problems;
      if (problem !== undefined) throw new LoadError(`${target.name} failed under ${name}: ${problem}`);
      assertExamined(`responses of ${target.name} under ${name}`, report.latenciesMs.length);
      return report;
    },
  };
}

/** Default settings: the environment of this command is not inherited, except PATH. */
function environmentFor(cluster: BenchCluster): NodeJS.ProcessEnv {
  const { host, port, user, password } = cluster.leaderLogin;
  return {
    PATH: process.env['PATH'],
    NODE_ENV: 'production',
    CLUSTER_CONFIG: cluster.configPath,
    TARANTOOL_HOST: host,
    TARANTOOL_PORT: String(port),
    TARANTOOL_USER: user,
    TARANTOOL_PASSWORD: password,
  };
}

/** Rejects if the server exits, or has not sent the expected response after 30 s. */
export async function waitUntilCorrect(
  server: NodeProcess,
  url: string,
  { body, expected, headers: addedHeaders }: CheckedRequest,
): Promise<void> {
  const headers = { 'content-type': 'application/json', ...addedHeaders };
  const isReady = async (): Promise<boolean> => {
    if (server.hasExited()) return true;
    const response = await fetch(`${url}/graphql`, { method: 'POST', headers, body });
    return isCorrect(await response.text(), expected);
  };
  await waitFor(`${server.name} responds correctly`, isReady, { timeoutMs: 30_000 });
  if (server.hasExited()) throw new Error(`${server.name} has exited: ${await server.lastLogLines()}`);
}
