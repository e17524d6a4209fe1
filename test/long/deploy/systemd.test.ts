import { spawnSync } from 'node:child_process';
import { cp, mkdir, mkdtemp, rm, symlink } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { parseDocument } from 'yaml';
import { bundledApplicationDir } from '../../../src/node-setup/node-command.js';
import { packageRoot } from '../../../src/base/package-root.js';
import { bundledProgram } from '../../../tools/testkit/bundled-program.js';
import { findFreePorts } from '../../../tools/testkit/free-ports.js';
import { waitFor } from '../../../tools/testkit/wait-for.js';
import { entryPoints } from '../../contract/auth/entry-points.js';
import { issuer, TokenIssuer } from '../../support/fakes/token-issuer.js';
import { readDeployed } from '../../support/hosts/deploy.js';
import { HAProxy } from '../../support/hosts/haproxy.js';
import { SystemdHost } from '../../support/hosts/systemd-host.js';
import { Launched } from '../../support/processes/launched.js';
import { findTestTarantool } from '../../support/tarantool.js';

/* Three nodes and a gateway, installed from the files of deploy/ as docs/operations.md describes. */

const names = ['instance001', 'instance002', 'instance003'];
const password = 'se;cr#et';
const environmentFile = '/etc/employees/gateway.env';
let host: SystemdHost;
let tokens: TokenIssuer;

beforeAll(async () => {
  const { path, engine } = await findTestTarantool();
  tokens = await TokenIssuer.start();
  host = new SystemdHost(await mkdtemp(join(tmpdir(), 'host-')), {
    '/usr/bin/node': [process.execPath],
    '/usr/bin/tarantool': engine === 'tarantool2' ? [path, 'tarantool2/start.lua', '--name', '%i'] : [path],
  });
  await cp(bundledApplicationDir, host.locate('/opt/tarantool/employees'), {
    recursive: true,
    filter: (source) => !source.endsWith('/var'),
  });
  await mkdir(host.locate('/opt/tarantool/employees/var'));
  await symlink(packageRoot, host.locate('/opt/employee-gateway'));
  await host.write('/etc/employees/config.yaml', await configOnLoopback());
  const passwords = await readDeployed('systemd/node.env.example');
  await host.write(
    '/etc/employees/node.env',
    passwords.replace(/^GATEWAY_PASSWORD=/m, `$&${password}`).replaceAll(/=$/gm, '=other'),
  );
  await configureGateway();
  const nodes = await Promise.all(names.map((name) => host.start(`employee-node@${name}`)));
  // Two nodes replicate with each other before the third has joined.
  const healthy = /3 of 3 nodes reachable, replication healthy$/m;
  await waitFor('all nodes replicate', async () => healthy.test(await run('topology')), {
    timeoutMs: 30_000,
  }).catch((cause: unknown) => {
    throw new Error(nodes.map(({ output }) => output).join('\n'), { cause });
  });
});
afterAll(() => Promise.all([host.stop(), tokens.close()]));

async function configOnLoopback(): Promise<string> {
  const config = parseDocument(await readDeployed('config.yaml'));
  for (const path of ['listen', 'advertise.client', 'advertise.peer.uri'])
    config.deleteIn(['iproto', ...path.split('.')]);
  const instances = ['groups', 'group001', 'replicasets', 'replicaset001', 'instances'];
  for (const [index, port] of (await findFreePorts(names.length)).entries())
    config.setIn([...instances, names[index]], { iproto: { listen: [{ uri: `127.0.0.1:${port}` }] } });
  return String(config);
}

/** Writes the password file, and the example with the addresses of this test. */
async function configureGateway(...changes: readonly string[]): Promise<void> {
  const lines = [
    await readDeployed('systemd/gateway.env.example'),
    `CLUSTER_CONFIG=${host.locate('/etc/employees/config.yaml')}`,
    `JWT_JWKS_URL=${tokens.url}`,
    `JWT_ISSUER=${issuer}`,
    'PORT=0',
    `METRICS_ADDRESS=127.0.0.1:${(await findFreePorts(1))[0]}`,
  ];
  await host.write(environmentFile, [...lines, ...changes].join('\n'));
  await host.write('/etc/employees/gateway.password', password);
}

/** Resolves to the output of a command of the operator, whose shell has a setting that the service has not. */
async function run(command: string): Promise<string> {
  const launched = new Launched(
    [process.execPath, bundledProgram, command, '--environment-file', host.locate(environmentFile)],
    { MAX_DEPTH: 'invalid' },
  );
  await launched.exit();
  return launched.output;
}

async function startGateway(): Promise<{ gateway: Launched; port: number }> {
  const gateway = await host.start('employee-gateway');
  const [, port] = await gateway.waitForOutput(/Listening on http:\S+:(\d+)/);
  return { gateway, port: Number(port) };
}

async function expectWorkingGateway(): Promise<void> {
  const { gateway, port } = await startGateway();
  const response = await fetch(`http://127.0.0.1:${port}/graphql`, {
    method: 'POST',
    headers: { 'content-type': 'application/json', authorization: `Bearer ${await tokens.token()}` },
    body: JSON.stringify({
      query: 'mutation { updateEmployee(input: {id: 1, salary: 7}) { employee { salary } } }',
    }),
  });
  expect(await response.json()).toEqual({ data: { updateEmployee: { employee: { salary: 7 } } } });
  gateway.signal('SIGTERM');
  expect(await gateway.exit()).toBe(0);
}

test.each(['employee-gateway.service', 'employee-node@.service'])(
  'systemd accepts every line of %s',
  async (name) => {
    const path = `/etc/systemd/system/${name}`;
    // The programs can be elsewhere on this machine.
    await host.write(
      path,
      (await readDeployed(`systemd/${name}`)).replaceAll(/^(Exec\w+)=\S+/gm, '$1=/bin/true'),
    );
    const { status, stderr } = spawnSync('systemd-analyze', ['verify', host.locate(path)], {
      encoding: 'utf8',
    });
    expect(stderr).not.toContain(`${name}:`);
    expect(status).toBe(0);
  },
);

test('check has the settings and the password of the service, which does not run', async () => {
  const output = await run('check');
  expect(output).toContain('cluster:manage: ops');
  expect(output).toMatch(/^ok +password-source +\S+\/etc\/employees\/gateway\.password$/m);
  expect(output).toContain('Passed: 0 errors');
});

test('the gateway starts, writes and stops under the limits of its unit', expectWorkingGateway);

test('the gateway logs in with the next password', async ({ onTestFinished }) => {
  await host.write('/etc/employees/gateway.password', 'former');
  await host.write('/etc/employees/gateway.next-password', password);
  onTestFinished(() => rm(host.locate('/etc/employees/gateway.next-password')));
  await expectWorkingGateway();
});

test('an environment file with TARANTOOL_PASSWORD needs no password file', async () => {
  await configureGateway(
    'TARANTOOL_PASSWORD_FILE=',
    'TARANTOOL_NEXT_PASSWORD_FILE=',
    `TARANTOOL_PASSWORD=${password}`,
  );
  await rm(host.locate('/etc/employees/gateway.password'));
  await expectWorkingGateway();
  expect(await run('check')).toContain('Passed: 0 errors');
});

test('a token of 14 KiB passes HAProxy on every transport', async ({ onTestFinished }) => {
  await configureGateway();
  const { port } = await startGateway();
  const haproxy = await HAProxy.start(host.locate('/etc'), [port, port]);
  onTestFinished(() => haproxy.stop());
  const token = await tokens.token({
    claims: { groups: Array.from({ length: 275 }, () => crypto.randomUUID()) },
  });
  expect(token.length).toBeGreaterThan(14 * 1024);
  const urls = { url: haproxy.url, socketUrl: `${haproxy.url.replace('http', 'ws')}/graphql` };
  for (const { connect } of entryPoints) expect(await connect(urls, `Bearer ${token}`)).toBeNull();
});
