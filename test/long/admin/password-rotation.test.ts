import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { bundledProgram } from '../../../tools/testkit/bundled-program.js';
import { waitFor } from '../../../tools/testkit/wait-for.js';
import { useCluster } from '../../support/cluster.js';
import { Writers } from '../../support/load/writers.js';
import { GatewayProcess } from '../../support/processes/gateway-process.js';
import { Launched } from '../../support/processes/launched.js';

/* The steps of "Passwords" in docs/operations.md. The gateway is never restarted. */

const cluster = useCluster();
let gateway: GatewayProcess;

const files = () => ({
  CLUSTER_CONFIG: cluster().definition.path,
  TARANTOOL_PASSWORD_FILE: join(cluster().directory, 'password'),
  TARANTOOL_NEXT_PASSWORD_FILE: join(cluster().directory, 'next-password'),
});

beforeAll(async () => {
  await writeFile(files().TARANTOOL_PASSWORD_FILE, 'gateway\n', { mode: 0o600 });
  gateway = await GatewayProcess.start(cluster().definition.path, files());
});
afterAll(() => gateway.end('SIGKILL'));

async function run(command: string, changes: object = {}): Promise<string> {
  const launched = new Launched([process.execPath, bundledProgram, command], {
    ...files(),
    ...changes,
  });
  await launched.exit();
  return launched.output;
}

/** Resolves to the leader when `topology` shows that all nodes replicate. */
async function waitUntilHealthy(): Promise<string> {
  const healthy = /leader (\w+), 3 of 3 nodes reachable, replication healthy$/m;
  return waitFor('all nodes replicate', async () => healthy.exec(await run('topology'))?.[1] ?? null, {
    timeoutMs: 30_000,
  });
}

async function restart(name: string, signal: NodeJS.Signals): Promise<void> {
  await cluster().kill(name, signal);
  await cluster().restart(name);
}

const giveToNodes = (password: string) =>
  cluster().reconfigure((config) => {
    Object(config['credentials']).users.gateway.password = password;
  });

test('a new password costs no write, although the leader is killed during and after each step', async () => {
  const writers = new Writers('During a rotation', [gateway.url]);
  const killLeader = async () => {
    const leader = await waitUntilHealthy();
    await cluster().kill(leader);
    await writers.waitForProgress();
    await cluster().restart(leader);
    await waitUntilHealthy();
  };

  await writeFile(files().TARANTOOL_NEXT_PASSWORD_FILE, 'canary-second\n', { mode: 0o600 });
  await killLeader();

  await giveToNodes('canary-second');
  const leader = await waitUntilHealthy();
  for (const name of [...cluster().names.filter((each) => each !== leader), leader]) {
    await restart(name, 'SIGTERM');
    await killLeader();
  }
  expect(await run('topology', { TARANTOOL_NEXT_PASSWORD_FILE: '' })).toContain('0 of 3 nodes answer');

  await writeFile(files().TARANTOOL_PASSWORD_FILE, 'canary-second\n');
  await writeFile(files().TARANTOOL_NEXT_PASSWORD_FILE, '');
  expect((await run('check')).match(/responds in/g)).toHaveLength(3);
  await killLeader();

  await writers.stop();
  await writers.expectAllThere(cluster().names, gateway.url);
  expect(gateway.output).not.toContain('canary');
});

test('without step 1, the log, topology and check say "password refused" until the file is corrected', async () => {
  await giveToNodes('canary-third');
  await cluster().killAll();
  await cluster().restart(...cluster().names);
  const leader = await cluster().waitForLeader();
  // Ends the connections that were opened before the leader had stored the password.
  const logged = gateway.output.length;
  await restart(leader, 'SIGKILL');
  const waitForLine = (text: string) => waitFor(text, () => gateway.output.includes(text, logged));
  await waitForLine(`${leader}: password refused`);
  for (const output of [await run('topology'), await run('check')]) {
    expect(output).toMatch(new RegExp(`${leader} .*password refused`));
    expect(output).not.toMatch(/unreachable|canary/);
  }

  await writeFile(files().TARANTOOL_PASSWORD_FILE, 'canary-third\n');
  await waitForLine(`${leader} is reachable`);
});

test('a node that leads again restores its password, after another leader has stored a different one', async () => {
  const first = await waitUntilHealthy();
  const [second = ''] = cluster().names.filter((name) => name !== first);
  const hasPassword = `return box.space._user.index.name:get('gateway').auth['chap-sha1'] == box.schema.user.password('%s')`;
  const transfer = async (from: string, to: string, password: string) => {
    await cluster().evaluate(
      from,
      `return replicaset.transfer_leadership({op = 'transfer_leadership', to = '${to}', timeout = 5})`,
    );
    await waitFor(
      `${to} has stored ${password}`,
      async () => (await cluster().evaluate(from, hasPassword.replace('%s', password))) === true,
    );
    await waitUntilHealthy();
  };
  await writeFile(files().TARANTOOL_NEXT_PASSWORD_FILE, 'canary-other\n');
  await giveToNodes('canary-other');
  await restart(second, 'SIGTERM');
  await waitUntilHealthy();
  await transfer(first, second, 'canary-other');
  await transfer(second, first, 'canary-third');
});
