import { cp, mkdir, readFile, symlink, truncate, writeFile } from 'node:fs/promises';
import { createServer } from 'node:net';
import { once } from 'node:events';
import { dirname, join } from 'node:path';
import { afterEach, beforeEach, describe, expect, test } from 'vitest';
import { packageRoot } from '../../../../src/base/package-root.js';
import { bundledProgram } from '../../../../tools/testkit/bundled-program.js';
import { Launched } from '../../../support/processes/launched.js';
import { Place } from '../../../support/processes/place.js';

let place: Place;
beforeEach(async () => {
  place = await Place.create();
});
afterEach(() => place.leave());

/** The output, which has no stack. The exit code is 1, and no process is left. */
async function errorOf(launched: Launched): Promise<string> {
  expect(await launched.exit()).toBe(1);
  expect(launched.output).not.toMatch(/^ {4}at /m);
  expect(await place.nodeProcesses()).toEqual([]);
  return launched.output.trimEnd();
}

async function configWithOwnPasswords(): Promise<string> {
  const path = join(place.directory, 'own-passwords.yaml');
  const text = await readFile(place.environment['CLUSTER_CONFIG'] ?? '', 'utf8');
  await writeFile(path, text.replaceAll(/(password: )\S+/g, '$1correct-horse-battery'));
  return path;
}

async function listen(port: number) {
  const server = createServer();
  server.listen(port, '127.0.0.1');
  await once(server, 'listening');
  return server;
}

describe('npm start prints one error with the fix', () => {
  test('for all invalid settings', async () => {
    const launched = place.start({ PORT: 'http', POLL_INTERVAL_MS: '0' });
    expect(await errorOf(launched)).toBe(
      [
        'Invalid settings:',
        '  - PORT is "http": use an integer from 0 to 65535 (0: any free port)',
        '  - POLL_INTERVAL_MS is "0": use an integer from 10 to 1000',
      ].join('\n'),
    );
  });

  test('for a missing CLUSTER_CONFIG', async () => {
    const launched = place.start({ CLUSTER_CONFIG: '/nowhere/config.yaml' });
    expect(await errorOf(launched)).toMatch(
      /\/nowhere\/config\.yaml: the file does not exist: set CLUSTER_CONFIG/,
    );
  });

  test('for a CLUSTER_CONFIG that is not YAML', async () => {
    const path = join(place.directory, 'broken.yaml');
    await writeFile(path, 'groups: [\n');
    const launched = place.start({ CLUSTER_CONFIG: path });
    expect(await errorOf(launched)).toMatch(/it is not YAML: line \d+, column \d+: /);
  });

  test('for a wrong TARANTOOL_PASSWORD, without a password', async () => {
    const message = await errorOf(place.start({ TARANTOOL_PASSWORD: 'hidden' }));
    expect(message).toMatch(
      /^The nodes would reject user "gateway": TARANTOOL_PASSWORD differs from .*: unset/,
    );
    expect(message).not.toContain('hidden');
  });

  test('for an unknown TARANTOOL_USER', async () => {
    const launched = place.start({ TARANTOOL_USER: 'unknown', TARANTOOL_PASSWORD: 'x' });
    expect(await errorOf(launched)).toMatch(
      /^The nodes would reject user "unknown": it is not in .*: set TARANTOOL_USER to one of admin, replicator, gateway$/,
    );
  });

  test('for a TARANTOOL that is missing, not executable, another program, or too old', async () => {
    const text = join(place.directory, 'text');
    await writeFile(text, '');
    const other = await place.writeProgram('other', 'echo something else');
    const old = await place.writeProgram('old', 'echo Tarantool 2.5.3-0-gf93e480');
    const cases = [
      ['/nowhere/tarantool', 'which does not exist'],
      ['no-such-tarantool', 'which is not on the PATH'],
      [text, 'which is not executable'],
      [other, 'which is not Tarantool'],
      [old, 'which is version 2.5.3; 2.6 or later is needed'],
    ] as const;
    for (const [TARANTOOL, reason] of cases) {
      const message = await errorOf(place.start({ TARANTOOL }));
      expect(message).toContain(`TARANTOOL is "${TARANTOOL}", ${reason}. To get Tarantool:\n  - `);
    }
  });

  test('if Tarantool is missing and cannot be installed', async () => {
    const launched = place.start({ TARANTOOL: '', PATH: place.directory });
    expect(await errorOf(launched)).toContain('Tarantool is not installed. To get Tarantool:');
  });

  test('if the port of the gateway is in use', async () => {
    const server = await listen(Number(place.environment['PORT']));
    const message = await errorOf(place.start());
    server.close();
    expect(message).toBe(
      `Cannot start: the address 127.0.0.1:${place.environment['PORT']} of the gateway is in use: stop the other process, or set PORT to a free port`,
    );
  });

  test('if the port of a node is in use', async () => {
    const [port = 0] = place.ports;
    const server = await listen(port);
    const message = await errorOf(place.start());
    server.close();
    expect(message).toBe(
      `Cannot start: the address 127.0.0.1:${port} of instance001 is in use: stop the other process, or change the address in CLUSTER_CONFIG`,
    );
  });

  test('for a public HOST without authentication and with default passwords', async () => {
    const message = await errorOf(place.start({ HOST: '0.0.0.0' }));
    expect(message).toMatch(
      /^Refusing to listen on 0\.0\.0\.0:\n {2}- authentication is off .*: set JWT_JWKS_URL/,
    );
    expect(message).toMatch(/\n {2}- default passwords: change those of admin, replicator, gateway in/);
  });

  test('for a HOST that is not an address of this machine', async () => {
    const open = { HOST: '192.0.2.1', DANGEROUSLY_ALLOW_UNAUTHENTICATED: 'true' };
    const CLUSTER_CONFIG = await configWithOwnPasswords();
    expect(await errorOf(place.start({ ...open, CLUSTER_CONFIG }))).toMatch(
      /the gateway cannot listen on 192\.0\.2\.1:\d+ \(EADDRNOTAVAIL\): set HOST/,
    );
  });

  test('for a DATA_DIR that is not writable', async () => {
    const file = join(place.directory, 'file');
    await writeFile(file, '');
    expect(await errorOf(place.start({ DATA_DIR: join(file, 'data') }))).toMatch(
      /^Cannot write to the data directory .* \(ENOTDIR\): set DATA_DIR to a writable directory$/,
    );
  });

  test('for a data directory with files of another user', async () => {
    const log = join(place.dataDir, 'instance002/node.log');
    await mkdir(dirname(log), { recursive: true });
    await writeFile(log, '', { mode: 0o444 });
    // Without this capability, root has the permissions of any owner.
    const asUser = process.getuid?.() === 0 ? ['setpriv', '--bounding-set=-dac_override'] : [];
    expect(
      await errorOf(new Launched([...asUser, process.execPath, bundledProgram, 'start'], place.environment)),
    ).toContain(`(EACCES): this user has no permission for ${log}; change its owner`);
  });

  test.each(['a?b', 'a;b'])('for a package in the folder %s', async (name) => {
    const folder = join(place.directory, name);
    for (const path of ['package.json', 'dist/bundled'])
      await cp(join(packageRoot, path), join(folder, path), { recursive: true });
    await symlink(join(packageRoot, 'node_modules'), join(folder, 'node_modules'));
    const command = [process.execPath, join(folder, 'dist/bundled/employee-gateway.js'), 'start'];
    expect(await errorOf(new Launched(command, place.environment))).toMatch(
      /^Lua cannot load modules from .*: rename the folder that has "\?" or ";" in its name$/,
    );
  });

  test('for a Tarantool 3 below the floor, with the order of the upgrade', async () => {
    const TARANTOOL = await place.writeProgram('stub', 'echo Tarantool 3.8.2');
    expect(await errorOf(place.start({ TARANTOOL }))).toMatch(
      /which is version 3\.8\.2.*upgrade Tarantool to 3\.8\.3 or later first, and then the package/s,
    );
  });

  test('for a DATA_DIR in which Tarantool 3 would replace a variable', async () => {
    const TARANTOOL = await place.writeProgram('stub', 'echo Tarantool 3.10.0');
    const DATA_DIR = join(place.directory, '{{ x }}');
    expect(await errorOf(place.start({ TARANTOOL, DATA_DIR }))).toBe(
      `Tarantool takes the {{ }} in ${DATA_DIR} for a variable: rename the folder, or set DATA_DIR to another one`,
    );
  });

  test('if a node exits during the start, with its last log lines', async () => {
    const stub =
      'case "$1" in --version) echo Tarantool 3.10.0;; *) echo "LuajitError: no such role" >&2; exit 3;; esac';
    const TARANTOOL = await place.writeProgram('stub', stub);
    expect(await errorOf(place.start({ TARANTOOL }))).toMatch(
      /instance00\d exited with code 3 during the start\. Last lines of .*node\.log:\n {4}LuajitError: no such role/,
    );
  });
});

describe('npm start while nodes are running', () => {
  test('names the process that uses the data directory, and the ports in use', async () => {
    const first = place.startNodes();
    await first.waitForOutput(/Ctrl-C stops/);
    const sameData = place.start();
    expect(await sameData.exit()).toBe(1);
    expect(sameData.output).toContain(
      `already running: another employee-gateway start runs them (process ${first.pid})`,
    );
    const otherData = place.start({ DATA_DIR: join(place.directory, 'other') });
    expect(await otherData.exit()).toBe(1);
    expect(otherData.output).toMatch(/another Tarantool has .* address of instance003: stop it, or change/);
    expect(await place.nodeProcesses()).toHaveLength(3);
  });
});

describe('npm start on a damaged data directory names it and the fix', () => {
  const snapshot = '00000000000000000000.snap';

  test.each<[string, (directory: string) => Promise<void>]>([
    [
      'logs without a snapshot',
      (directory) => writeFile(join(directory, '00000000000000000000.xlog'), 'XLOG\n'),
    ],
    ['an empty snapshot', (directory) => writeFile(join(directory, snapshot), '')],
    [
      'an incomplete first snapshot',
      (directory) => writeFile(join(directory, `${snapshot}.inprogress`), 'SNAP\n'),
    ],
    ['something else in place of a snapshot', (directory) => writeFile(join(directory, snapshot), 'text')],
  ])('%s', async (_, damage) => {
    const directory = join(place.dataDir, 'instance002');
    await mkdir(directory, { recursive: true });
    await damage(directory);
    const message = await errorOf(place.start());
    expect(message).toMatch(/^Cannot start: .* is damaged: /);
    expect(message).toContain(`Move it away (mv ${directory} ${directory}.damaged) and start again`);
  });

  test('a truncated snapshot', async () => {
    const first = place.startNodes();
    await first.waitForOutput(/Ctrl-C stops/);
    first.signal('SIGTERM');
    await first.exit();
    const [newest = ''] = (await place.snapshotsOf('instance002')).toReversed();
    await truncate(newest, 3_000);
    expect(await errorOf(place.startNodes())).toContain(`the snapshot ${newest} is incomplete. Move it away`);
  });
});

describe('on a Debian machine without Tarantool', () => {
  test('npm start installs the package', async () => {
    const tarantool = place.environment['TARANTOOL'] ?? '';
    // The first attempt fails, as with outdated package lists.
    await place.writeProgram(
      'apt-get',
      `case "$*" in`,
      `*update*) : > ${place.directory}/updated;;`,
      `*) test -e ${place.directory}/updated && /bin/ln -s ${tarantool} ${place.directory}/tarantool;;`,
      `esac`,
    );
    for (const program of ['env', 'setpriv'])
      await symlink(`/usr/bin/${program}`, join(place.directory, program));
    await place.writeProgram('sudo', 'shift', 'exec "$@"');
    const launched = place.startNodes({ TARANTOOL: '', PATH: place.directory });
    await launched.waitForOutput(/Ctrl-C stops/);
    expect(launched.output).toContain(
      'Tarantool is missing: installing the package "tarantool" with apt-get',
    );
    expect(launched.output).toMatch(/Installed in \d+\.\d s/);
  });
});
