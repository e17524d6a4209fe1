import { createServer } from 'node:net';
import { once } from 'node:events';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import {
  findKillObstacle,
  findLauncher,
  isLauncher,
  isLoopback,
  listeningSockets,
  stateOf,
} from '../../../../tools/chaos/faults/processes.js';

/** Linux assigns no process id above 2^22. */
const noProcess = 2 ** 22 + 1;

describe('The process of a node', () => {
  const server = createServer();
  let port = 0;
  beforeAll(async () => {
    server.listen(0, '127.0.0.1');
    await once(server, 'listening');
    port = Object(server.address()).port;
  });
  afterAll(() => void server.close());

  test('may be killed if it listens at the address of the node', async () => {
    expect(await findKillObstacle(process.pid, { host: '127.0.0.1', port })).toBeNull();
  });

  test.each([
    ['the address may be on another machine', process.pid, '192.0.2.7', /^it listens on 192\.0\.2\.7/],
    ['there is no such process', noProcess, '127.0.0.1', /is not visible here/],
  ])('must not be killed if %s', async (_, pid, host, reason) => {
    expect(await findKillObstacle(pid, { host, port })).toMatch(reason);
  });

  test('must not be killed if it does not listen on the port of the node', async () => {
    expect(await findKillObstacle(process.pid, { host: '127.0.0.1', port: 1 })).toMatch(
      /does not listen on port 1:/,
    );
  });

  test('has no launcher if its parent is another program', async () => {
    expect(await findLauncher(process.pid)).toBeNull();
  });

  test('has a state unless it has exited', async () => {
    expect(await stateOf(process.pid)).toMatch(/^[RS]$/);
    expect(await stateOf(noProcess)).toBe('');
  });
});

test.each([
  ['127.0.0.1', true],
  ['127.3.2.1', true],
  ['localhost', true],
  ['::1', true],
  ['0.0.0.0', false],
  ['10.0.0.1', false],
  ['127.0.0.1.example.org', false],
])('%s is a loopback address: %s', (host, expected) => {
  expect(isLoopback(host)).toBe(expected);
});

test('listening sockets of a port are found in /proc/net/tcp, connections are not', () => {
  const table = [
    '  sl  local_address rem_address   st tx_queue rx_queue tr tm->when retrnsmt   uid  timeout inode',
    '   0: 0100007F:0CE5 00000000:0000 0A 00000000:00000000 00:00000000 00000000     0        0 12345 1 0000 100 0',
    '   1: 0100007F:0CE5 0100007F:D431 01 00000000:00000000 00:00000000 00000000     0        0 777 1 0000 20 4',
    '   2: 0100007F:0CE6 00000000:0000 0A 00000000:00000000 00:00000000 00000000     0        0 888 1 0000 100 0',
    '',
  ].join('\n');
  expect(listeningSockets(table, 3301)).toEqual(['12345']);
});

describe('A launcher', () => {
  const command = ['node', 'dist/src/cli/employee-gateway.js', 'start', ''];
  // SIGUSR2 is signal 12: bit 11 of the mask.
  const catching = 'Name:\tnode\nSigBlk:\t0000000000000000\nSigCgt:\t0000000108014e02\n';

  test('is identified by its command, relative or absolute, if it catches SIGUSR2', () => {
    expect(isLauncher(command, catching)).toBe(true);
    expect(isLauncher(['/usr/bin/node', '/srv/gateway/dist/src/cli/cluster.js'], catching)).toBe(true);
  });

  test('gets no signal that would end it', () => {
    expect(isLauncher(command, catching.replace('4e02', '4602'))).toBe(false);
    expect(isLauncher(command, '')).toBe(false);
  });

  test.each([
    [['/bin/sh', '-c', 'node dist/src/cli/cluster.js']],
    [['node', 'dist/src/cli/employee-gateway.js', 'serve']],
    [['vim', 'dist/src/cli/cluster.js']],
    [['']],
  ])('is no other process: %j', (other) => {
    expect(isLauncher(other, catching)).toBe(false);
  });
});
