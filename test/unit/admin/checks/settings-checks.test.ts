import { chmod, mkdtemp, readFile, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, describe, expect, test } from 'vitest';
import { renderFindings, runChecks, summarizeFindings } from '../../../../src/admin/checks/findings.js';
import { gatherSettingsFacts, settingsChecks } from '../../../../src/admin/checks/settings-checks.js';
import { readConfiguration } from '../../../../src/config/configuration.js';
import { packageRoot } from '../../../../src/base/package-root.js';
import { paintWithoutColors } from '../../../../src/base/terminal.js';

let directory: string;
let own: string;
beforeEach(async () => {
  directory = await mkdtemp(join(tmpdir(), 'checklist-'));
  own = join(directory, 'config.yaml');
  const shipped = await readFile(
    join(packageRoot, 'cluster/instances.enabled/employees/config.yaml'),
    'utf8',
  );
  await writeFile(own, shipped.replaceAll(/password: '\w+'/g, "password: 'correct-horse'"), { mode: 0o600 });
});
afterEach(() => rm(directory, { recursive: true }));

type Environment = Readonly<Record<string, string>>;

const findingsOf = async (environment: Environment) =>
  runChecks(settingsChecks, await gatherSettingsFacts(await readConfiguration(environment)));

/** Warnings and errors by check. */
async function problemsOf(environment: Environment): Promise<Record<string, string>> {
  const problems: Record<string, string> = {};
  for (const { item, level, text, fix } of await findingsOf(environment)) {
    if (level === 'ok') continue;
    const before = problems[item] === undefined ? '' : `${problems[item]}; `;
    problems[item] = `${before}${level}: ${text}: ${fix}`;
  }
  return problems;
}

const identity = {
  JWT_JWKS_URL: 'https://identity.example/keys',
  JWT_ISSUER: 'https://identity.example',
  JWT_AUDIENCE: 'employee-gateway',
  JWT_ROLE_PERMISSIONS: 'hr=employees:read,salaries:read;ops=cluster:manage',
};
const production = (): Environment => ({ HOST: '0.0.0.0', CLUSTER_CONFIG: own, ...identity });

async function fileOf(name: string, content: string, mode: number): Promise<string> {
  const path = join(directory, name);
  await writeFile(path, content);
  await chmod(path, mode);
  return path;
}

async function findRisk(from: string, to: string): Promise<string | undefined> {
  await writeFile(own, (await readFile(own, 'utf8')).replace(from, to));
  return (await problemsOf(production()))['unsafe-options'];
}
const withOption = (option: string) => findRisk('  failover: election', `  failover: election\n  ${option}`);
const withSection = (section: string) => findRisk('groups:', `${section}\ngroups:`);

describe('options with which the nodes can differ', () => {
  test.for([
    ['compat: { replication_synchro_timeout: old }', 'the nodes can then differ'],
    ['database: { use_mvcc_engine: false }', 'no majority has confirmed'],
    ['database: { txn_isolation: read-committed }', 'no majority has confirmed'],
    ['wal: { mode: none }', 'a restart loses'],
    ['conditional: [{ if: tarantool_version >= 3.3.0, wal: { mode: none } }]', 'a restart loses'],
  ] as const)('%s is an error', async ([section, effect]) => {
    expect(await withSection(section)).toMatch(new RegExp(`^error: .*${effect}.*: remove the option`));
  });

  test('wal.mode: write is a trade that a project may make', async () => {
    expect(await withSection('wal: { mode: write }')).toBeUndefined();
  });

  test.for([
    'election_fencing_mode: soft',
    "election_fencing_mode: 'off'",
    'skip_conflict: true',
    'synchro_quorum: 1',
    'synchro_quorum: N / 2',
    'synchro_quorum: N - 2',
  ])('%s is an error', async (option) => {
    expect(await withOption(option)).toMatch(/^error: replication\./);
  });

  test.for(['2', 'N', 'N / 2 + 1', 'math.floor(N / 2) + 1'])('a quorum of %s is safe', async (quorum) => {
    expect(await withOption(`synchro_quorum: ${quorum}`)).toBeUndefined();
  });

  test.for(['16777216', '63MiB', '1 kib'])('a synchronous queue of %s is an error', async (size) => {
    expect(await withOption(`synchro_queue_max_size: ${size}`)).toMatch(
      /^error: .* can then lose rows: remove the option/,
    );
  });

  test.for(['0', '67108864', '1GiB'])('a synchronous queue of %s is safe', async (size) => {
    expect(await withOption(`synchro_queue_max_size: ${size}`)).toBeUndefined();
  });
});

describe('the checks of the settings', () => {
  test('pass for a production configuration', async () => {
    expect(await problemsOf(production())).toEqual({});
  });

  test('report rules that apply to no client, and fail for a mistake in one', async () => {
    const config = await readFile(own, 'utf8');
    const declare = (rule: string) =>
      writeFile(own, config.replace(/^( +)fields:/m, `$1read: true\n$1write: ${rule}\n$&`));
    await declare('{ name: { claim: name } }');
    expect(await problemsOf(production())).toEqual({
      rules: expect.stringMatching(
        /^error: .*cannot test employees.name, whose collation .* delete `collation: unicode_ci`/,
      ),
    });
    await declare('{ id: { claim: number } }');
    expect(await problemsOf(production())).toEqual({});
    expect((await problemsOf({ CLUSTER_CONFIG: own }))['rules']).toMatch(/^warning: the rules of employees/);
    await declare('{ nmae: { claim: name } }');
    expect(await problemsOf(production())).toEqual({
      rules: expect.stringMatching(/^error: spaces\.employees\.write\.nmae: /),
    });
  });

  test('list all missing rules in one error, with the safe lines', async () => {
    const config = await readFile(own, 'utf8');
    const fields = '[{ name: id, type: unsigned }, { name: owner, type: string, default: { claim: sub } }]';
    await writeFile(own, config.replace(/^( +)employees:$/m, `$1notes: { fields: ${fields} }\n$&`));
    const { rules, ...others } = await problemsOf(production());
    expect(others).toEqual({});
    expect(rules).toMatch(/^error: spaces\.employees\.read: is missing, like 3 other rules\n/);
    expect(rules).toContain('\n  notes:\n    read: { owner: { claim: sub } } # or read: true\n');
  });

  test('name a role that has another role among its words', async () => {
    const JWT_ROLE_PERMISSIONS = 'admin=cluster:read;billing admin=employees:read;help desk=employees:read';
    const { roles } = await problemsOf({ ...production(), JWT_ROLE_PERMISSIONS });
    expect(roles).toContain('warning: the role "billing admin" is ambiguous');
    expect(roles).not.toContain('help desk');
  });

  test('count the permissions of access, and report visitors that are not served', async () => {
    const access = "access: { visitors: ['*:write'], users: ['salaries:read'], roles: { ops: [] } }";
    await writeFile(own, (await readFile(own, 'utf8')).replace('roles.records:\n', `$&    ${access}\n`));
    expect(await problemsOf(production())).toMatchObject({
      visitors: expect.stringMatching(/^warning: access.visitors has no effect .* set it to none/),
      roles: expect.stringMatching(/^warning: ops can read private fields and manage the cluster/),
    });
    expect(await problemsOf({ ...production(), ANONYMOUS_PERMISSIONS: 'none' })).toMatchObject({
      visitors: expect.stringMatching(/^warning: every client has employees:write without/),
    });
  });

  test('report what visitors can do beyond reading, and a missing proxy', async () => {
    const problemsWith = (ANONYMOUS_PERMISSIONS: string, TRUSTED_PROXIES = '10.0.0.1') =>
      problemsOf({ ...production(), ANONYMOUS_PERMISSIONS, TRUSTED_PROXIES });
    expect(await problemsWith('employees:read')).toEqual({});
    expect(await problemsWith('none', '')).toEqual({
      proxies: expect.stringMatching(/^warning: .*set TRUSTED_PROXIES$/),
    });
    expect(await problemsWith('employees:read,salaries:read')).toEqual({
      visitors: expect.stringMatching(/^warning: every client has salaries:read without/),
    });
    expect(await problemsWith('cluster:manage')).toEqual({ visitors: expect.stringMatching(/^error: /) });
    expect(await problemsOf({ ANONYMOUS_PERMISSIONS: 'cluster:manage' })).toEqual({});
  });

  test.each([
    [
      { ANONYMOUS_PERMISSIONS: 'employee:read' },
      /ANONYMOUS_PERMISSIONS: unknown permission "employee:read"; did you mean employees:read/,
    ],
    [{ ANONYMOUS_PERMISSIONS: 'none', DANGEROUSLY_ALLOW_UNAUTHENTICATED: 'true' }, /unset one of them/],
    [{ TRUSTED_PROXIES: '0.0.0.0/0' }, /use the addresses of your proxies/],
  ])('do not run with %j', (environment, problem) =>
    expect(problemsOf(environment)).rejects.toThrow(problem),
  );

  test('pass for the default settings', async () => {
    expect(await problemsOf({})).toEqual({});
  });

  test.each<[string, Environment, string, RegExp]>([
    ['a user with other privileges', { TARANTOOL_USER: 'admin' }, 'user', /^error: TARANTOOL_USER is admin/],
    [
      'a password in the environment',
      { TARANTOOL_PASSWORD: 'correct-horse' },
      'password-source',
      /^warning: TARANTOOL_PASSWORD is/,
    ],
    [
      'a misspelt setting',
      { CORS_ORIGIN: 'https://a.example' },
      'warnings',
      /^warning: CORS_ORIGIN is not a setting: did you mean CORS_ORIGINS/,
    ],
    ['introspection', { INTROSPECTION: 'on' }, 'introspection', /^warning: .*unset INTROSPECTION/],
    ['web UIs', { WEB_UIS: 'console' }, 'web-uis', /^warning: console can be .*: set WEB_UIS=off/],
    [
      'an origin without https',
      { CORS_ORIGINS: 'https://a.example,http://b.example' },
      'cors',
      /^error: pages of http:\/\/b\.example can be .*: use https/,
    ],
    [
      'a role with too many permissions',
      { JWT_ROLE_PERMISSIONS: 'boss=salaries:read,cluster:manage' },
      'roles',
      /^warning: boss can .*employees:write: no role/,
    ],
    ['no rate limit', { RATE_LIMIT: '0' }, 'rate-limit', /^error: RATE_LIMIT is 0/],
    ['a high rate limit', { RATE_LIMIT: '1001' }, 'rate-limit', /^warning: RATE_LIMIT is 1001/],
    ['no connection limit', { MAX_CONNECTIONS_PER_SUBJECT: '0' }, 'connection-limit', /^error: .* is 0/],
    [
      'a high connection limit',
      { MAX_CONNECTIONS_PER_SUBJECT: '10001' },
      'connection-limit',
      /^warning: .* is 10001/,
    ],
    [
      'high limits',
      { MAX_DEPTH: '51', MAX_COST: '200001' },
      'limits',
      /^warning: MAX_DEPTH is 51, .*; warning: MAX_COST is 200001, .*: lower it to 200000/,
    ],
  ])('report %s', async (_, setting, id, message) => {
    expect(await problemsOf({ ...production(), ...setting })).toEqual({
      [id]: expect.stringMatching(message),
    });
  });

  test('report unauthenticated access, also on loopback, where any web page could use it', async () => {
    const dangerous = { CLUSTER_CONFIG: own, DANGEROUSLY_ALLOW_UNAUTHENTICATED: 'true' };
    expect(await problemsOf(dangerous)).toEqual({
      authentication: expect.stringMatching(/^error: DANGEROUSLY_ALLOW_UNAUTHENTICATED accepts every client/),
    });
  });

  test('accept http for origins and keys of this machine', async () => {
    const local = { CORS_ORIGINS: 'http://localhost:5173', JWT_JWKS_URL: 'http://127.0.0.1:8080/keys' };
    expect(await problemsOf({ ...production(), ...local })).toEqual({});
  });

  test('report default passwords if other machines can reach a node', async () => {
    const shipped = await readFile(
      join(packageRoot, 'cluster/instances.enabled/employees/config.yaml'),
      'utf8',
    );
    const CLUSTER_CONFIG = await fileOf('open.yaml', shipped.replaceAll('127.0.0.1', '10.0.0.7'), 0o600);
    expect(await problemsOf({ CLUSTER_CONFIG })).toEqual({
      passwords: expect.stringMatching(/^error: default passwords of admin, .*can reach 10\.0\.0\.7/),
    });
  });

  test('report files that every user of the machine can read or write', async () => {
    const TARANTOOL_PASSWORD_FILE = await fileOf('password', 'correct-horse', 0o644);
    await chmod(own, 0o646);
    expect(await problemsOf({ ...production(), TARANTOOL_PASSWORD_FILE })).toEqual({
      files: `error: every user can read TARANTOOL_PASSWORD_FILE ${TARANTOOL_PASSWORD_FILE}: chmod o-r ${TARANTOOL_PASSWORD_FILE}; error: every user can write CLUSTER_CONFIG ${own}: chmod o-w ${own}`,
    });
    await chmod(TARANTOOL_PASSWORD_FILE, 0o640);
    await chmod(own, 0o640);
    expect(await problemsOf({ ...production(), TARANTOOL_PASSWORD_FILE })).toEqual({});
  });

  test('report a secret that signs tokens, and that every user can read it', async () => {
    const jwk = JSON.stringify({ kty: 'oct', k: Buffer.alloc(32, 1).toString('base64url') });
    const JWT_KEY_FILE = await fileOf('key.json', jwk, 0o644);
    const secret = { JWT_JWKS_URL: '', JWT_KEY_FILE, JWT_ALGORITHMS: 'HS256,ES256' };
    expect(await problemsOf({ ...production(), ...secret })).toEqual({
      files: `error: every user can read JWT_KEY_FILE ${JWT_KEY_FILE}: chmod o-r ${JWT_KEY_FILE}`,
      algorithms: expect.stringMatching(
        /^warning: HS256: the secret .* can also sign tokens: use a key pair/,
      ),
    });
  });

  test('report that unknown documents are accepted, and a manifest that every user can write', async () => {
    const TRUSTED_DOCUMENTS_MANIFEST = await fileOf('manifest.json', '{"a":"{ __typename }"}', 0o646);
    const trusted = { ...production(), TRUSTED_DOCUMENTS_MANIFEST };
    expect(await problemsOf(trusted)).toEqual({});
    expect(await problemsOf({ ...trusted, TRUSTED_DOCUMENTS: 'log' })).toEqual({
      'trusted-documents': expect.stringMatching(/^warning: 1 documents in .*; others are accepted/),
      files: expect.stringMatching(/^error: every user can write TRUSTED_DOCUMENTS_MANIFEST/),
    });
    await chmod(TRUSTED_DOCUMENTS_MANIFEST, 0o644);
    expect(await problemsOf({ ...trusted, TRUSTED_DOCUMENTS: 'enforce' })).toEqual({});
  });

  test('print a line for each finding, its fix, and a summary', async () => {
    const findings = await findingsOf({ ...production(), RATE_LIMIT: '0', WEB_UIS: 'on' });
    const text = renderFindings(findings, paintWithoutColors);
    expect(text).toMatch(/^ok {7}authentication {5}clients need a token$/m);
    expect(text).toMatch(/^error {4}rate-limit {9}RATE_LIMIT is 0: .*\n {28}Fix: unset RATE_LIMIT$/m);
    expect(text).toMatch(/\n\nFailed: 1 error, 1 warning$/);
    expect(summarizeFindings(findings)).toMatchObject({ ok: false, errors: 1, warnings: 1 });
    const painted = renderFindings(findings, (style, part) => `<${style}>${part}</>`);
    expect(painted).toContain('<red>error</>    rate-limit ');
    expect(painted.replaceAll(/<.*?>/g, '')).toBe(text);
  });
});

test('public routes need a trusted proxy, as visitors do', async () => {
  const facts = await gatherSettingsFacts(await readConfiguration(production()));
  const findings = runChecks(settingsChecks, { ...facts, hasPublicRoutes: true });
  expect(findings.find(({ item }) => item === 'proxies')?.level).toBe('warning');
});

test('in select-only mode, the user admin fails only a gateway for other machines, and the fix names no missing user', async () => {
  const text = await readFile(own, 'utf8');
  await writeFile(own, text.replace(/^roles: .*/m, '').replace('failover: election', 'failover: manual'));
  const environment = { CLUSTER_CONFIG: own, TARANTOOL_USER: 'admin' };
  expect((await problemsOf(environment))['user']).toMatch(/^warning: .*create a user that can only read/);
  expect((await problemsOf({ ...production(), ...environment }))['user']).toMatch(/^error: .*create a user/);
});

test('a check with nothing to look at passes, and says so', async () => {
  const unexamined = (await findingsOf({})).filter(({ text }) => text.startsWith('nothing examined: '));
  expect(unexamined.map(({ item, level }) => `${level} ${item}`)).toEqual(
    ['rules', 'cors', 'algorithms', 'issuers', 'roles', 'trusted-documents'].map((item) => `ok ${item}`),
  );
});

test('the check of passwords names the users whose passwords it cannot read', async () => {
  const facts = await gatherSettingsFacts(await readConfiguration({ CLUSTER_CONFIG: own }));
  const passwords = new Map([...facts.passwords, ['replicator', null]]);
  expect(runChecks(settingsChecks, { ...facts, passwords })).toContainEqual({
    item: 'passwords',
    level: 'ok',
    text: 'no default passwords; not examined, because unknown on this host: replicator',
    fix: null,
  });
});
