import { spawnSync } from 'node:child_process';
import { mkdtemp, readFile, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { formatAddress } from '../../../src/base/address.js';
import { parseClusterConfig } from '../../../src/config/cluster-config.js';
import { asError } from '../../../src/base/errors.js';
import { packageRoot } from '../../../src/base/package-root.js';

/* On Tarantool 2.6 our Lua code reads config.yaml. It must understand and refuse the same as the gateway. */

const application = `${packageRoot}cluster/instances.enabled/employees`;

const script = `
  package.path = '${application}/?.lua;' .. package.path
  local done, loaded = pcall(require('tarantool2.config').load, arg[1], 'instance001')
  print(done and loaded.members[1].uri or 'refused: ' .. tostring(loaded))
  os.exit(0)
`;

let directory: string;
let shipped: string;
beforeAll(async () => {
  directory = await mkdtemp(join(tmpdir(), 'node-config-'));
  await writeFile(join(directory, 'script.lua'), script);
  shipped = await readFile(`${application}/config.yaml`, 'utf8');
});
afterAll(() => rm(directory, { recursive: true }));

/** The address of the first node, or why the file is refused. */
async function readByBoth(text: string): Promise<{ readonly node: string; readonly gateway: string }> {
  const path = join(directory, 'config.yaml');
  await writeFile(path, text);
  const binary = process.env['TARANTOOL'] ?? 'tarantool';
  const { stdout } = spawnSync(binary, [join(directory, 'script.lua'), path], {
    encoding: 'utf8',
    timeout: 20_000,
  });
  return { node: stdout.trim(), gateway: readByGateway(path, text) };
}

function readByGateway(path: string, text: string): string {
  try {
    const [first] = parseClusterConfig(path, text).nodes;
    return first === undefined ? 'none' : formatAddress(first);
  } catch (error) {
    return `refused: ${asError(error).message}`;
  }
}

const firstUri = "{ uri: '127.0.0.1:3301' }";

test.each<[string, (text: string) => string, string]>([
  ['as it is', (text) => text, '127.0.0.1:3301'],
  ['with IPv6 in upper case', (text) => text.replace('127.0.0.1', '[FD00::A]'), '[fd00::a]:3301'],
  [
    'with a unix socket for peers',
    (text) => text.replace(`${firstUri}]`, `${firstUri}], advertise: { peer: { uri: 'unix/:/run/a.sock' } }`),
    '127.0.0.1:3301',
  ],
  [
    'with a unix socket before the address',
    (text) => text.replace(firstUri, `{ uri: 'unix/:/run/a.sock' }, ${firstUri}`),
    '127.0.0.1:3301',
  ],
  [
    'with variables',
    (text) => text.replace("'127.0.0.1:3301'", "'{{ instance_name }}.{{group_name}}:3301'"),
    'instance001.group001:3301',
  ],
  [
    'with a condition for a future version',
    (text) => `${text}\nconditional: [{ if: tarantool_version >= 99.0.0, memtx: { memory: x } }]\n`,
    '127.0.0.1:3301',
  ],
  [
    'with a condition for this version',
    (text) =>
      `${text}\nconditional: [{ if: '1.0.0 < tarantool_version && (1.0.0 != 1.0.0 || 2.0.0 == 2.0.0)', memtx: { memory: 67108864 } }]\n`,
    '127.0.0.1:3301',
  ],
])('nodes and gateway read the default config.yaml %s', async (_what, change, address) => {
  expect(await readByBoth(change(shipped))).toEqual({ node: address, gateway: address });
});

test.each<[string, (text: string) => string]>([
  [
    'replication.timeout must be a number of seconds',
    (text) => text.replace('failover: election', 'failover: election\n  timeout: 250ms'),
  ],
  ['credentials.users.gateway.password must be a string', (text) => text.replace("'gateway'", '0x1f')],
  ['credentials.users.admin.password must be a string', (text) => text.replace("'admin'", 'yes')],
  ['the instance instance001 must be a map', (text) => text.replace(/(instance001:).*/, '$1')],
  ['include: ', (text) => `${text}\ninclude: [other.yaml]\n`],
  ['config.etcd: ', (text) => `${text}\nconfig: { etcd: { prefix: /a } }\n`],
  ['config.storage: ', (text) => `${text}\nconfig: { storage: { prefix: /a } }\n`],
  ['iproto.listen must be a list', (text) => text.replace(`[${firstUri}]`, '3301')],
])('nodes and gateway refuse it with the same reason: %s', async (reason, change) => {
  expect(change(shipped)).not.toBe(shipped);
  const { node, gateway } = await readByBoth(change(shipped));
  expect(node).toContain(`refused: ${reason}`);
  expect(gateway).toContain(reason);
});

test('a password of the replicator that does not fit into a URI is refused by the node, and not shown', async () => {
  const { node } = await readByBoth(shipped.replace('topsecret', 'top/se@cret'));
  expect(node).toMatch(/^refused: Tarantool 2\.6 needs the password of replicator in a URI: remove/);
  expect(node).not.toContain('cret');
});
