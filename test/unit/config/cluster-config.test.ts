import { mkdtemp, readFile, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { chooseLogin, readClusterConfig } from '../../../src/config/cluster-config.js';
import { ConfigError } from '../../../src/base/errors.js';
import { packageRoot } from '../../../src/base/package-root.js';

let directory: string;
beforeAll(async () => {
  directory = await mkdtemp(join(tmpdir(), 'cluster-config-'));
});
afterAll(() => rm(directory, { recursive: true }));

async function readText(text: string) {
  const path = join(directory, 'config.yaml');
  await writeFile(path, text);
  return readClusterConfig(path);
}

async function rejectionOf(reading: Promise<unknown>): Promise<string> {
  const error = await reading.then(
    () => null,
    (reason: unknown) => reason,
  );
  if (!(error instanceof ConfigError)) throw new Error('It was accepted', { cause: error });
  return error.message;
}

const spaces = `
roles_cfg:
  roles.records:
    spaces: { rooms: { fields: [{ name: id, type: unsigned }, { name: title, type: string }] } }
`;

const nodes = `
replication: { failover: election }
groups: { g: { replicasets: { r: { instances: { a: { iproto: { listen: [{ uri: 'h:1' }] } } } } } } }
`;

describe('reading a cluster configuration', () => {
  test('marks anonymous replicas', async () => {
    const anonymous = "b: { replication: { anon: true }, iproto: { listen: [{ uri: 'h:2' }] } }, a: {";
    const cluster = await readText(spaces + nodes.replace(' a: {', ` ${anonymous}`));
    expect(cluster.nodes.map(({ isAnonymous }) => isAnonymous)).toEqual([true, undefined]);
  });

  test('refuses expires in select-only mode', async () => {
    const fields = '[{ name: id, type: unsigned }, { name: until, type: datetime }]';
    const existing = `roles_cfg: { roles.records: { spaces: { holds: { existing: true, expires: until, fields: ${fields} } } } }`;
    expect(await rejectionOf(readText(existing + nodes))).toContain(
      'spaces.holds.expires: is not for select-only mode',
    );
  });

  test('refuses derived fields and trees in select-only mode', async () => {
    const parent = '{ name: parent_id, type: unsigned, is_nullable: true, references: units, tree: true }';
    const units = `{ existing: true, derived: { size: { count: units } }, fields: [{ name: id, type: unsigned }, ${parent}] }`;
    const message = await rejectionOf(
      readText(`roles_cfg: { roles.records: { spaces: { units: ${units} } } }${nodes}`),
    );
    expect(message).toContain('spaces.units.derived: is not for select-only mode');
    expect(message).toContain('spaces.units.fields[1].tree: is not for select-only mode');
  });

  test('returns the nodes of the default config.yaml', async () => {
    const path = join(packageRoot, 'cluster/instances.enabled/employees/config.yaml');
    const cluster = await readClusterConfig(path);
    expect(cluster.nodes.map(({ name, host, port }) => `${name} ${host}:${port}`)).toEqual([
      'instance001 127.0.0.1:3301',
      'instance002 127.0.0.1:3302',
      'instance003 127.0.0.1:3303',
    ]);
    expect(chooseLogin(cluster, { user: 'gateway', password: null }).user).toBe('gateway');
  });

  test('names the setting when the file does not exist', async () => {
    expect(await rejectionOf(readClusterConfig('/nowhere/config.yaml'))).toBe(
      'Invalid cluster configuration /nowhere/config.yaml: the file does not exist: set CLUSTER_CONFIG to the path of a Tarantool 3 config.yaml',
    );
  });

  test('rejects a directory', async () => {
    expect(await rejectionOf(readClusterConfig(directory))).toContain('it is a directory');
  });

  test('names the line that is not YAML, without quoting it', async () => {
    const message = await rejectionOf(
      readText('credentials:\n  users:\n    a: {password: hidden\ngroups: [}\n'),
    );
    expect(message).toMatch(/it is not YAML: line \d+, column \d+: /);
    expect(message).not.toContain('hidden');
  });

  test('names the line of an unknown alias, which can be a password without quotes', async () => {
    const message = await rejectionOf(readText('credentials:\n  users:\n    a: {password: *hidden}\n'));
    expect(message).toContain('config.yaml: it is not YAML: line 3, column 19: unknown alias');
    expect(message).not.toContain('hidden');
  });

  test.each([
    ['UTF-8 with a byte order mark', 'utf-8', '\uFEFF'],
    ['UTF-16 with a byte order mark', 'utf-16le', '\uFEFF'],
  ] as const)('accepts %s', async (_what, encoding, mark) => {
    const path = join(packageRoot, 'cluster/instances.enabled/employees/config.yaml');
    const copy = join(directory, 'copy.yaml');
    await writeFile(copy, mark + (await readFile(path, 'utf8')), encoding);
    expect((await readClusterConfig(copy)).nodes).toHaveLength(3);
  });

  test('names the place of a character in Latin-1', async () => {
    const path = join(directory, 'latin-1.yaml');
    await writeFile(path, '# Namen\n# M\u00FCnchen\n', 'latin1');
    expect(await rejectionOf(readClusterConfig(path))).toBe(
      `Invalid cluster configuration ${path}: column 4 of line 2 is not UTF-8: save the file as UTF-8`,
    );
  });

  test('reads an empty value as the nodes do: as a string', async () => {
    const field = '{ name: title, type: string, default: }';
    expect(
      await rejectionOf(readText(spaces.replace('{ name: title, type: string }', field) + nodes)),
    ).toContain('spaces.rooms.fields[1].default: must be 1 to 200 characters long');
  });

  test('rejects an empty file', async () => {
    expect(await rejectionOf(readText(''))).toContain('it must be a mapping with "groups" at its top level');
  });

  test('resolves YAML anchors', async () => {
    const cluster = await readText(`${spaces}
app: { cfg: { defaults: &defaults { advertise: { client: '{{ instance_name }}.local:3301' } } } }
replication: { failover: election }
groups: { g: { replicasets: { r: { instances: { a: { iproto: *defaults } } } } } }
`);
    expect(cluster.nodes[0]?.host).toBe('a.local');
  });
});

describe('the login', () => {
  const text = `${spaces}
replication: { failover: election }
credentials:
  users:
    gateway: { password: secret }
    vault: { password: '{{ context.from_a_file }}' }
    guest: {}
groups: { g: { replicasets: { r: { instances: { a: { iproto: { listen: [{ uri: 'localhost:1' }] } } } } } } }
`;

  test('has the password of the configuration, unless another is given', async () => {
    const cluster = await readText(text);
    expect(chooseLogin(cluster, { user: 'gateway', password: null }).password).toBe('secret');
    expect(chooseLogin(cluster, { user: 'gateway', password: 'other' }).password).toBe('other');
  });

  test('can be of a user that the file does not have, if a password is given', async () => {
    expect(chooseLogin(await readText(text), { user: 'elsewhere', password: 'x' }).user).toBe('elsewhere');
  });

  test('is rejected for an unknown user, with the known users and no password', async () => {
    const cluster = await readText(text);
    expect(() => chooseLogin(cluster, { user: 'unknown', password: null })).toThrow(
      'unknown user "unknown" (credentials.users: gateway, vault, guest): add it there, or set TARANTOOL_USER and TARANTOOL_PASSWORD',
    );
  });

  test.each(['vault', 'guest'])('needs a password that the file does not have: %s', async (user) => {
    const cluster = await readText(text);
    expect(() => chooseLogin(cluster, { user, password: null })).toThrow('set TARANTOOL_PASSWORD');
  });
});

test('a text gives the same definition again after another text was parsed', async () => {
  const text = await readFile(join(packageRoot, 'cluster/instances.enabled/employees/config.yaml'), 'utf8');
  const applied = await readText(text);
  expect(await readText(`${text}# edited\n`)).not.toBe(applied);
  expect(await readText(text)).toBe(applied);
});
