import { execFile } from 'node:child_process';
import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { afterEach, beforeEach, expect, test } from 'vitest';
import { packageRoot } from '../../../src/base/package-root.js';
import { writePrivateConfig } from '../../../tools/testkit/private-config.js';
import { findTestTarantool } from '../../support/tarantool.js';

/* On Tarantool 2.6 our Lua code reads config.yaml and fills `config.context` in, as Tarantool 3 does. */

let directory: string;
let path: string;
beforeEach(async () => {
  directory = await mkdtemp(join(tmpdir(), 'context-'));
  path = join(directory, 'config.yaml');
});
afterEach(() => rm(directory, { recursive: true }));

const script = `
  package.path = '${packageRoot}cluster/instances.enabled/employees/?.lua;' .. package.path
  local done, loaded = pcall(require('tarantool2.config').load, arg[1], 'instance001')
  print(done and loaded.users.gateway.password .. ' ' .. loaded.password or loaded)
`;

/** Returns the passwords of the gateway and the replicator as read, or the error. */
async function passwords(
  context: object,
  environment: Readonly<Record<string, string>> = {},
): Promise<string> {
  const adjust = (config: Record<string, unknown>): void => {
    config['config'] = { context };
    const { users } = Object(config['credentials']);
    users.gateway.password = '{{ context.gateway_password }}';
    users.replicator.password = 'before-{{context.replicator_password}}-after';
  };
  const addresses = { ports: new Map([['instance001', 3301]]) };
  await writePrivateConfig(path, { reader: null, addresses, adjust });
  const file = join(directory, 'script.lua');
  await writeFile(file, script);
  const { path: tarantool } = await findTestTarantool();
  const { stdout } = await promisify(execFile)(tarantool, [file, path], { env: environment });
  return stdout.trim();
}

/** Both passwords from this source. */
const both = (source: object) => ({ gateway_password: source, replicator_password: source });

test('passwords are read from the environment and from files', async () => {
  const file = join(directory, 'password');
  await writeFile(file, '100%s of it\n');
  const context = {
    gateway_password: { from: 'file', file, rstrip: true },
    replicator_password: { from: 'env', env: 'REPLICATOR_PASSWORD' },
  };
  expect(await passwords(context, { REPLICATOR_PASSWORD: '%1' })).toBe('100%s of it before-%1-after');
});

test('the error for a missing source names it', async () => {
  const environment = { from: 'env', env: 'NOT_SET' };
  const file = { from: 'file', file: join(directory, 'nothing') };
  expect(await passwords(both(environment))).toMatch(
    /^The environment variable NOT_SET, the source of context\.\w+_password, is not set$/,
  );
  expect(await passwords(both(file))).toMatch(
    /^Cannot read .*nothing, the source of context\.\w+: .*No such file/,
  );
  expect(await passwords({})).toMatch(/^config\.context has no source for context\.\w+$/);
  expect(await passwords(both({ from: 'vault' }))).toMatch(
    /^context\.\w+ has an unknown source, vault: use env or file$/,
  );
});
