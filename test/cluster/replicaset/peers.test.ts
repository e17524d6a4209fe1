import { execFile } from 'node:child_process';
import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { expect, test } from 'vitest';
import { packageRoot } from '../../../src/base/package-root.js';
import { findTestTarantool } from '../../support/tarantool.js';

/* The peer is a server that closes every connection, like one that refuses the login. */
const script = `
  package.path = '${packageRoot}cluster/instances.enabled/employees/?.lua;' .. package.path
  local connections = 0
  local server = require('socket').tcp_server('127.0.0.1', 0, function() connections = connections + 1 end)
  local address = '127.0.0.1:' .. server:name().port
  require('replicaset.peers').connect({{name = 'peer', uri = address}}, function() end)
  require('fiber').sleep(1)
  print(connections)
  os.exit()
`;

test('a node connects to a peer that refuses it at most 20 times per second, after the first attempts', async () => {
  const directory = await mkdtemp(join(tmpdir(), 'peers-'));
  const file = join(directory, 'script.lua');
  await writeFile(file, script);
  const { path: tarantool } = await findTestTarantool();
  const { stdout } = await promisify(execFile)(tarantool, [file]);
  await rm(directory, { recursive: true });
  const attempts = Number(stdout) / 2; // Each has a probe of the port before the login.
  expect(attempts).toBeGreaterThan(1);
  expect(attempts).toBeLessThanOrEqual(26);
});
