import { chmod, mkdir, mkdtemp, readFile, rename, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, describe, expect, test, vi } from 'vitest';
import { readConfiguration } from '../../../src/config/configuration.js';
import { getDefaultClusterConfigPath, packageRoot } from '../../../src/base/package-root.js';

let directory: string;
let CLUSTER_CONFIG: string;
beforeEach(async () => {
  directory = await mkdtemp(join(tmpdir(), 'configuration-'));
  CLUSTER_CONFIG = join(directory, 'config.yaml');
  const shipped = join(packageRoot, 'cluster/instances.enabled/employees/config.yaml');
  const text = await readFile(shipped, 'utf8');
  await writeFile(CLUSTER_CONFIG, text.replace('roles.records:\n', '$&    idempotency_ttl: 60\n'));
});
afterEach(() => rm(directory, { recursive: true }));

describe('settings and cluster configuration together', () => {
  test('have no warnings by default', async () => {
    expect((await readConfiguration({})).warnings).toEqual([]);
  });

  test('are rejected if writes can be retried after the nodes have deleted their results', async () => {
    await expect(readConfiguration({ CLUSTER_CONFIG, REQUEST_TIMEOUT_MS: '60000' })).resolves.toBeDefined();
    const reading = readConfiguration({ CLUSTER_CONFIG, REQUEST_TIMEOUT_MS: '60001' });
    await expect(reading).rejects.toThrow(
      `Conflicting settings: REQUEST_TIMEOUT_MS is 60001, but the nodes keep results of writes for 60000 ms: lower it, or raise idempotency_ttl (seconds) under roles_cfg["roles.records"] in ${CLUSTER_CONFIG}`,
    );
  });

  const tokenSettings = {
    JWT_JWKS_URL: 'https://identity.example/keys',
    JWT_ISSUER: 'https://identity.example',
    JWT_AUDIENCE: 'employee-gateway',
  };

  test.each([
    ['hr=employee:read', 'role "hr": unknown permission "employee:read"; did you mean employees:read?'],
    ['hr=admin', 'role "hr": unknown permission "admin"; use employees:read,'],
    ['hr=', 'role "hr": unknown permission ""; use employees:read,'],
    ['', 'no token has a permission: add access to config.yaml, or set JWT_ROLE_PERMISSIONS'],
  ])('are rejected with the roles "%s", but not by a command such as release', async (roles, problem) => {
    const environment = { ...tokenSettings, JWT_ROLE_PERMISSIONS: roles };
    await expect(readConfiguration(environment)).rejects.toThrow(problem);
    const { warnings } = await readConfiguration(environment, { toleratesPermissionMistakes: true });
    expect(warnings).toEqual([expect.stringContaining(problem)]);
  });

  test('have a warning if a role has the permission of a space that the file lacks', async () => {
    const { warnings } = await readConfiguration({ ...tokenSettings, JWT_ROLE_PERMISSIONS: 'hr=rooms:read' });
    expect(warnings).toEqual([expect.stringContaining('unknown permission "rooms:read"; it grants nothing')]);
  });

  test('need no roles in the settings if the file has access', async () => {
    const text = await readFile(CLUSTER_CONFIG, 'utf8');
    await writeFile(
      CLUSTER_CONFIG,
      text.replace('roles.records:\n', "$&    access: { users: ['*:read'] }\n"),
    );
    expect((await readConfiguration({ ...tokenSettings, CLUSTER_CONFIG })).warnings).toEqual([]);
  });

  test('have a warning if a failover can take longer than a request', async () => {
    const { warnings } = await readConfiguration({ REQUEST_TIMEOUT_MS: '2099' });
    expect(warnings).toEqual([
      'REQUEST_TIMEOUT_MS is 2099, but a failover can take 2100 ms if the leader freezes: requests will time out',
    ]);
    expect((await readConfiguration({ REQUEST_TIMEOUT_MS: '2100' })).warnings).toEqual([]);
  });
});

/** The configuration with a password file of this content. */
async function inFile(content: string) {
  const TARANTOOL_PASSWORD_FILE = join(directory, 'password');
  await writeFile(TARANTOOL_PASSWORD_FILE, content);
  return readConfiguration({ TARANTOOL_PASSWORD_FILE });
}

describe('the password in a file', () => {
  test.each([
    ['secret', 'secret'],
    ['secret\n', 'secret'],
    ['secret\r\n', 'secret'],
    ['secret\n\n', 'secret'],
    ['\r\nsecret\r\n \r\n', 'secret'],
    ['\uFEFFsecret\r\n', 'secret'],
    [' with blanks \n', ' with blanks '],
    ['gateway \n', 'gateway'],
    ['"gateway"', 'gateway'],
  ])('%j is %j, without the line end', async (content, password) => {
    expect((await inFile(content)).login).toMatchObject({ user: 'gateway', password });
  });

  test('has a warning if it has spaces around it that config.yaml does not tell about', async () => {
    expect((await inFile('secret \n')).warnings).toEqual([
      'The password of the gateway is used with the spaces or quotes around it: remove them if the nodes reject the login',
    ]);
    expect((await inFile('gateway \n')).warnings).toEqual([]);
  });

  test.each([
    ['is empty', '\n'],
    ['has more than one line', 'secret\nsecret\n'],
    ['has more than 1024 bytes', 'secret'.repeat(200)],
  ])('is rejected if it %s, and is not in the message', async (problem, content) => {
    const refusal: unknown = await inFile(content).catch((error: unknown) => error);
    expect(refusal).toMatchObject({ name: 'ConfigError', message: expect.stringContaining(problem) });
    expect(String(refusal)).not.toContain('secret');
  });

  test('is rejected if the file does not exist', async () => {
    const TARANTOOL_PASSWORD_FILE = join(directory, 'nowhere');
    await expect(readConfiguration({ TARANTOOL_PASSWORD_FILE })).rejects.toThrow(
      `Invalid TARANTOOL_PASSWORD_FILE ${TARANTOOL_PASSWORD_FILE}: it cannot be read (ENOENT)`,
    );
  });
});

describe('the next password', () => {
  test('can be missing or empty; both files are read again, and an invalid one does not hide the other', async () => {
    const [current, next] = [join(directory, 'password'), join(directory, 'next')];
    await writeFile(current, 'first');
    const { login } = await readConfiguration({
      TARANTOOL_PASSWORD_FILE: current,
      TARANTOOL_NEXT_PASSWORD_FILE: next,
    });
    expect(await login.readPasswords?.()).toEqual(['first']);
    for (const [file, content, passwords] of [
      [next, '\n', ['first']],
      [next, 'second\n', ['first', 'second']],
      [current, '', ['first', 'second']],
      [current, 'third', ['third', 'second']],
      [next, 'two\nlines', ['third']],
    ] as const) {
      await writeFile(file, content);
      expect(await login.readPasswords?.()).toEqual(passwords);
    }
  });

  test('is rejected at the start if its file cannot be read', async () => {
    await expect(readConfiguration({ TARANTOOL_NEXT_PASSWORD_FILE: directory })).rejects.toThrow(
      `Invalid TARANTOOL_NEXT_PASSWORD_FILE ${directory}: it cannot be read (EISDIR)`,
    );
  });
});

describe('the config.yaml of the working directory', () => {
  const example = getDefaultClusterConfigPath(packageRoot);
  beforeEach(() => {
    const cwd = vi.spyOn(process, 'cwd').mockReturnValue(directory);
    return () => cwd.mockRestore();
  });

  test('is the default of CLUSTER_CONFIG', async () => {
    expect((await readConfiguration({})).cluster.path).toBe(CLUSTER_CONFIG);
    expect((await readConfiguration({ CLUSTER_CONFIG: example })).cluster.path).toBe(example);
  });

  test('can be named config.yml', async () => {
    await rename(CLUSTER_CONFIG, join(directory, 'config.yml'));
    expect((await readConfiguration({})).cluster.path).toBe(join(directory, 'config.yml'));
  });

  test('is found from a subfolder, which has the same data', async () => {
    vi.spyOn(process, 'cwd').mockReturnValue(join(directory, 'operations/reports'));
    expect(await readConfiguration({})).toMatchObject({
      settings: { clusterConfig: CLUSTER_CONFIG, dataDir: join(directory, '.data') },
      warnings: [],
    });
  });

  test('is found above that of another program, with a warning', async () => {
    const blog = join(directory, 'blog');
    await mkdir(blog);
    await writeFile(join(blog, 'config.yaml'), 'title: A blog');
    vi.spyOn(process, 'cwd').mockReturnValue(blog);
    expect((await readConfiguration({})).warnings).toEqual([
      `${blog}/config.yaml does not name the role roles.records: using ${CLUSTER_CONFIG}`,
    ]);
  });

  test('is not searched in a folder such as /tmp, and a warning names the example', async () => {
    await chmod(directory, 0o1777);
    vi.spyOn(process, 'cwd').mockReturnValue(join(directory, 'other'));
    expect((await readConfiguration({})).warnings).toEqual([
      `No config.yaml of a project is in ${directory}/other or above: using ${example}`,
    ]);
  });

  test('is ignored with a warning if it belongs to another program', async () => {
    await writeFile(CLUSTER_CONFIG, 'title: A blog');
    expect((await readConfiguration({})).warnings).toEqual([
      `${CLUSTER_CONFIG} does not name the role roles.records: using ${example}`,
    ]);
    expect((await readConfiguration({ CLUSTER_CONFIG: example })).warnings).toEqual([]);
  });

  test('is not replaced by the example if it is empty', async () => {
    await writeFile(CLUSTER_CONFIG, '');
    await expect(readConfiguration({})).rejects.toThrow(CLUSTER_CONFIG);
  });

  test('is not replaced by the example if it has a mistake', async () => {
    await writeFile(CLUSTER_CONFIG, 'roles: [roles.records');
    await expect(readConfiguration({})).rejects.toThrow('it is not YAML');
  });
});
