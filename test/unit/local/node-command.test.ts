import { describe, expect, test } from 'vitest';
import { buildNodeCommand } from '../../../src/node-setup/node-command.js';
import { packageRoot } from '../../../src/base/package-root.js';

const application = `${packageRoot}cluster/instances.enabled/employees`;
const tarantool3 = { path: '/opt/tarantool', version: '3.3.0', engine: 'tarantool3' } as const;
const tarantool2 = { path: '/usr/bin/tarantool', version: '2.6.0', engine: 'tarantool2' } as const;
const place = { name: 'paris', configPath: '/etc/employees.yaml', dataDir: '/srv/data' };

describe('the command of a node', () => {
  test('passes the configuration to Tarantool 3', () => {
    const command = buildNodeCommand(tarantool3, place, {});
    expect(command.program).toBe('/opt/tarantool');
    expect(command.args).toEqual(['--name', 'paris', '--config', '/etc/employees.yaml']);
    expect(command.cwd).toBe(application);
  });

  test('starts our Lua script on Tarantool 2', () => {
    const { args } = buildNodeCommand(tarantool2, place, {});
    const script = `${application}/tarantool2/start.lua`;
    expect(args).toEqual([script, '--name', 'paris', '--config', '/etc/employees.yaml']);
  });

  test('uses a directory for each node', () => {
    const { environment, logPath } = buildNodeCommand(tarantool3, place, {});
    expect(environment).toEqual({
      TT_WAL_DIR: '/srv/data/paris',
      TT_SNAPSHOT_DIR: '/srv/data/paris',
      TT_VINYL_DIR: '/srv/data/paris',
      TT_PROCESS_PID_FILE: '/srv/data/paris/tarantool.pid',
      TT_CONSOLE_SOCKET: '/srv/data/paris/control.sock',
    });
    expect(logPath).toBe('/srv/data/paris/node.log');
  });

  test('passes the environment without variables that override the configuration', () => {
    const { environment } = buildNodeCommand(tarantool3, place, { PATH: '/bin', TT_IPROTO_LISTEN: '3301' });
    expect(environment['PATH']).toBe('/bin');
    expect(environment).not.toHaveProperty('TT_IPROTO_LISTEN');
  });

  test('does not pass the password of the gateway', () => {
    const secret = { TARANTOOL_PASSWORD: 'hidden', TARANTOOL_PASSWORD_FILE: '/run/secrets/hidden' };
    expect(JSON.stringify(buildNodeCommand(tarantool3, place, secret))).not.toContain('hidden');
  });

  test.each(['my shop', 'bücher', 'c#', 'a:b', '[old]'])(
    'keeps the console socket out of the folder %s',
    (folder) => {
      const { environment } = buildNodeCommand(tarantool3, { ...place, dataDir: `/srv/${folder}` }, {});
      expect(environment['TT_CONSOLE_SOCKET']).toMatch(/\/tarantool-\w+\.sock$/);
    },
  );

  test('uses another path for each console socket whose path would be too long', () => {
    const deep = { ...place, dataDir: `/srv/${'d'.repeat(100)}` };
    const socket = buildNodeCommand(tarantool3, deep, {}).environment['TT_CONSOLE_SOCKET'] ?? '';
    expect(Buffer.byteLength(socket)).toBeLessThanOrEqual(107);
    const other = buildNodeCommand(tarantool3, { ...deep, name: 'lyon' }, {}).environment[
      'TT_CONSOLE_SOCKET'
    ];
    expect(other).not.toBe(socket);
  });
});
