import { execFile, spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdir, mkdtemp, rm, writeFile } from 'node:fs/promises';
import { createServer } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, expect, test } from 'vitest';
import { packageRoot } from '../../../src/base/package-root.js';
import { needs } from '../../support/needs.js';
import { findTestTarantool } from '../../support/tarantool.js';

const { path: tarantool } = await findTestTarantool();
const script = join(packageRoot, 'cluster/instances.enabled/employees/container/probe.lua');
const env = { ...process.env, TT_INSTANCE_NAME: 'instance-0' };
let cwd: string;
beforeEach(async () => {
  cwd = await mkdtemp(join(tmpdir(), 'probe-'));
});
afterEach(() => rm(cwd, { recursive: true }));

/** Resolves to the exit code and the output. */
const probe = () =>
  new Promise((resolve) => {
    execFile('env', ['-u', 'TT_INSTANCE_NAME', tarantool, script], { cwd, env }, (error, output) =>
      resolve(`${error?.code ?? 0} ${output.trim()}`),
    );
  });

const follower = (upstream: object) => ({
  status: 'running',
  election: { state: 'follower' },
  leader: { upstream },
});

test.each([
  [{ status: 'loading' }, '1 the status of the node is loading'],
  [{ status: 'running', needs_upgrade: true }, '1 the node serves no rows: run `employee-gateway upgrade`'],
  [follower({ status: 'stopped' }), '1 the replication from the leader is stopped'],
  [follower({ status: 'follow', lag: 60.5 }), '1 the node is 60 s behind the leader'],
  [follower({ status: 'follow', lag: 0.01 }), '0 ready'],
])('a console that replies %j makes the probe say %j', async (state, result) => {
  const folder = join(cwd, 'var/run/instance-0');
  await mkdir(folder, { recursive: true });
  const server = createServer((socket) => {
    socket.write(' '.repeat(128));
    socket.once('data', () => socket.end(`---\n- ${JSON.stringify(state)}\n...\n`));
  }).listen(join(folder, 'tarantool.control'));
  await once(server, 'listening');
  expect(await probe().finally(() => server.close())).toBe(result);
});

test('a real node is ready only while it runs', needs('Tarantool 3'), async () => {
  const config = {
    replication: { failover: 'election' },
    iproto: { listen: [{ uri: 'unix/:./node.sock' }] },
    groups: { group: { replicasets: { set: { instances: { 'instance-0': {} } } } } },
  };
  await writeFile(join(cwd, 'config.yaml'), JSON.stringify(config));
  const node = spawn(tarantool, ['--config', 'config.yaml'], { cwd, env, stdio: 'ignore' });
  const exited = once(node, 'exit');
  try {
    await expect.poll(probe, { timeout: 30_000, interval: 200 }).toBe('0 ready');
  } finally {
    node.kill('SIGKILL');
    await exited;
  }
  expect(await probe()).toBe('1 the node does not reply on its console socket');
});
