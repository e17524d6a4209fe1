import { execFileSync } from 'node:child_process';
import { mkdtemp, rm, symlink } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { onTestFinished } from 'vitest';
import { packageRoot } from '../../../src/base/package-root.js';
import { type GatewayWithTokens, startWithTokens } from '../callers.js';
import type { TestCluster } from '../cluster.js';
import { extractOlderFiles, type OlderVersion } from '../older-versions.js';
import { GatewayProcess } from './gateway-process.js';

const sources = ['cluster', 'src', 'package.json', 'tsconfig.json', 'tsconfig.build.json'];

/** Compiles the older sources, which then use the installed libraries. Resolves to their folder. */
export async function buildOlderVersion(version: OlderVersion): Promise<string> {
  const root = await mkdtemp(join(tmpdir(), 'older-version-'));
  onTestFinished(() => rm(root, { recursive: true }));
  extractOlderFiles(version, { paths: sources, into: root });
  await symlink(join(packageRoot, 'node_modules'), join(root, 'node_modules'));
  const compiler = join(packageRoot, 'node_modules/.bin/tsc');
  execFileSync(compiler, ['-p', 'tsconfig.build.json', '--noCheck'], { cwd: root, timeout: 120_000 });
  return root;
}

/** Starts the gateway in a folder of `buildOlderVersion`. */
export function startOlderGateway(
  cluster: TestCluster,
  root: string,
  settings: Readonly<Record<string, string>> = {},
): Promise<GatewayWithTokens> {
  const command = [process.execPath, join(root, 'dist/src/cli/employee-gateway.js'), 'serve'];
  return startWithTokens(cluster, settings, async ({ definition }, environment) => {
    const gateway = await GatewayProcess.start(definition.path, environment, () => command);
    return {
      url: gateway.url,
      stop: async () => {
        await gateway.end('SIGKILL');
      },
    };
  });
}
