import { execFile } from 'node:child_process';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { type GatewayWithTokens, startWithTokens } from '../callers.js';
import type { TestCluster } from '../cluster.js';
import { extractOlderFiles, type OlderVersion } from '../older-versions.js';
import { GatewayProcess } from './gateway-process.js';

const run = promisify(execFile);
const sources = [
  'cluster',
  'src',
  'package.json',
  'package-lock.json',
  'tsconfig.json',
  'tsconfig.build.json',
];

/** Compiles an older version in an empty folder, with its own libraries. Resolves to the command that runs its program. */
export async function buildOlderVersion(version: OlderVersion, folder: string): Promise<readonly string[]> {
  extractOlderFiles(version, { paths: sources, into: folder });
  const options = { cwd: folder, timeout: 120_000 };
  await run('npm', ['ci', '--ignore-scripts', '--prefer-offline', '--no-audit'], options);
  await run(join(folder, 'node_modules/.bin/tsc'), ['-p', 'tsconfig.build.json', '--noCheck'], options);
  return [process.execPath, join(folder, 'dist/src/cli/employee-gateway.js')];
}

/** Starts the gateway of a program of `buildOlderVersion`. */
export function startOlderGateway(
  cluster: TestCluster,
  program: readonly string[],
  settings: Readonly<Record<string, string>> = {},
): Promise<GatewayWithTokens> {
  return startWithTokens(cluster, settings, async ({ definition }, environment) => {
    const gateway = await GatewayProcess.start(definition.path, environment, () => [...program, 'serve']);
    return {
      url: gateway.url,
      stop: async () => {
        await gateway.end('SIGKILL');
      },
    };
  });
}
