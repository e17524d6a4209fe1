import { execFile } from 'node:child_process';
import { cp, mkdir, mkdtemp, rm, symlink, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { build, preview } from 'vite';
import { expect, onTestFinished, test, vi } from 'vitest';
import { z } from 'zod';
import { packageRoot } from '../../../src/base/package-root.js';
import { waitFor } from '../../../tools/testkit/wait-for.js';
import { useBrowser } from '../../support/browser/browser.js';
import { freeOrigin } from '../../support/browser/example-pages.js';
import { toPost } from '../../support/clients.js';
import { useCluster, withSettings } from '../../support/cluster.js';
import { startGateway } from '../../support/gateway.js';
import { HAProxy } from '../../support/hosts/haproxy.js';
import { GatewayProcess } from '../../support/processes/gateway-process.js';
import { packOnce } from '../../support/processes/packed.js';
import { waitForReplication } from '../../support/replication.js';

const run = promisify(execFile);
const cluster = useCluster({ adjust: withSettings({ idempotency_ttl: 50 }) });
const open = useBrowser();

/** Resolves to a project that has only the packed release. */
async function createProject(): Promise<string> {
  const project = await mkdtemp(join(tmpdir(), 'client-'));
  onTestFinished(() => rm(project, { recursive: true }));
  const installed = join(project, 'node_modules/employee-gateway');
  await mkdir(installed, { recursive: true });
  await run('tar', ['-xzf', await packOnce(), '--strip-components=1', '-C', installed]);
  return project;
}

/** Builds the page in the project, and resolves to the origin that serves it. */
async function servePage(root: string): Promise<string> {
  await cp(join(import.meta.dirname, 'page'), root, { recursive: true });
  for (const library of ['@apollo', 'graphql', 'graphql-ws', 'react', 'react-dom', 'rxjs'])
    await symlink(join(packageRoot, 'node_modules', library), join(root, 'node_modules', library));
  await build({ root, logLevel: 'error' });

  const origin = await freeOrigin();
  const { hostname, port } = new URL(origin);
  const server = await preview({ root, preview: { host: hostname, port: Number(port), strictPort: true } });
  onTestFinished(() => server.close());
  return origin;
}

test('the module and its types need no library', async () => {
  const cwd = await createProject();
  const source = `import { createFetch, createSocketOptions } from 'employee-gateway/client';
    const gatewayFetch: typeof fetch = createFetch({ getToken: () => null });
    console.log(await createSocketOptions({ url: 'https://127.0.0.1/graphql' }).url());`;
  await writeFile(join(cwd, 'main.mts'), source);
  await run(join(packageRoot, 'node_modules/.bin/tsc'), ['--strict', '--module', 'nodenext', 'main.mts'], {
    cwd,
  });
  expect((await run(process.execPath, ['main.mjs'], { cwd })).stdout).toBe('wss://127.0.0.1/graphql\n');
});

test('the gateway refuses a retry whose deadline is after idempotency_ttl', async () => {
  const gateway = await startGateway(cluster(), { REQUEST_TIMEOUT_MS: '10000' });
  onTestFinished(() => gateway.stop());
  async function retry(idempotencyKeyAgeMs: unknown): Promise<unknown> {
    const query = 'mutation { removeEmployee(input: { id: 1 }) { bookmark } }';
    const response = await fetch(
      `${gateway.url}/graphql`,
      toPost({ query, extensions: { idempotencyKeyAgeMs } }),
    );
    expect(response.status).toBeLessThan(500);
    return response.json();
  }
  expect(await retry('1')).toMatchObject({ errors: [{ extensions: { code: 'BAD_USER_INPUT' } }] });
  expect(await retry(40_000)).toMatchObject({
    errors: [{ extensions: { code: 'OUTCOME_UNKNOWN', retryable: false } }],
  });
  // The gateway adds the time from the arrival of the request to its start.
  expect(await retry(39_000)).not.toHaveProperty('errors');
});

test('a React page of another origin loses and doubles nothing while gateways and leaders are killed', async () => {
  const project = await createProject();
  const origin = await servePage(project);
  const environment = { DANGEROUSLY_ALLOW_UNAUTHENTICATED: 'true', RATE_LIMIT: '0', CORS_ORIGINS: origin };
  const program = join(project, 'node_modules/employee-gateway/dist/bundled/employee-gateway.js');
  const start = () =>
    GatewayProcess.start(cluster().definition.path, environment, () => [process.execPath, program, 'serve']);
  const gateways = await Promise.all([start(), start()]);
  const killGateways = () => Promise.all(gateways.map((gateway) => gateway.end('SIGKILL')));
  onTestFinished(async () => void (await killGateways()));
  const haproxy = await HAProxy.start(
    project,
    gateways.map(({ port }) => port),
  );
  onTestFinished(() => haproxy.stop());

  const { page } = await open(`${origin}/?gateway=${haproxy.url}/graphql`, {
    forgives: /\/graphql|Failed to load resource/,
  });
  const readNames = async (id: string) => ((await page.textContent(id)) ?? '').split(',');
  async function waitForProgress(): Promise<void> {
    const enough = (await readNames('#announced')).length + 30;
    await waitFor(
      'the page learns of new rows',
      async () => (await readNames('#announced')).length >= enough,
      { timeoutMs: 30_000 },
    );
  }

  await page.getByText('Start').click();
  await waitForProgress();
  for (const victims of [[gateways[0]], [gateways[1]], gateways]) {
    const leader = await cluster().waitForLeader();
    await Promise.all([cluster().kill(leader), ...victims.map((gateway) => gateway.end('SIGKILL'))]);
    await Promise.all([cluster().restart(leader), ...victims.map((gateway) => gateway.restart())]);
    await waitForReplication(cluster());
    await waitForProgress();
  }
  await page.getByText('Stop').click();
  await page.getByText('Done').waitFor();

  const listNames = `return box.space.employees:pairs()
    :filter(function(row) return row.position == 'Page' end):map(function(row) return row.name end):totable()`;
  const stored = z
    .array(z.string())
    .parse(await cluster().evaluate(await cluster().waitForLeader(), listNames));
  expect((await readNames('#acknowledged')).toSorted()).toEqual(stored.toSorted());
  await vi.waitFor(async () => {
    expect(await readNames('#announced')).toEqual(stored);
    expect(await page.textContent('#count')).toBe(String(stored.length));
  }, 20_000);
});
