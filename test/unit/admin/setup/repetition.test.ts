import { execFileSync } from 'node:child_process';
import { cp, rm, stat, writeFile } from 'node:fs/promises';
import { expect, test } from 'vitest';
import { computeChecksum } from '../../../../src/admin/setup/project-files.js';
import { deployed } from '../../../support/hosts/deploy.js';
import { createProject, threeHosts } from './project.js';

const passwordsPath = 'deploy/systemd/passwords.env';
const unitPath = 'deploy/systemd/employee-gateway.service';

test('passwords are random, private, ignored by git, and in no other file', async () => {
  const project = await createProject();
  const { outcomes } = await project.setUp(threeHosts);
  const passwords = (await project.read(passwordsPath)).match(/(?<=_PASSWORD=)[\da-f]{48}$/gm) ?? [];
  expect(new Set(passwords).size).toBe(3);
  expect((await stat(project.locate(passwordsPath))).mode & 0o777).toBe(0o600);

  const git = (...args: string[]) => execFileSync('git', args, { cwd: project.folder, encoding: 'utf8' });
  git('init', '--quiet');
  expect(git('check-ignore', ...outcomes.keys())).toBe(`${passwordsPath}\ndeploy/systemd/gateway.env\n`);
  for (const path of outcomes.keys()) {
    if (path !== passwordsPath) expect(await project.read(path)).not.toMatch(new RegExp(passwords.join('|')));
  }
});

test('the gateways get the name of the project, whose folder has another name on the hosts', async () => {
  const project = await createProject();
  await writeFile(project.locate('package.json'), JSON.stringify({ name: "Zoë's shop" }));
  await project.setUp(threeHosts);
  expect(await project.read('deploy/systemd/gateway.env')).toContain('\nPROJECT_NAME=Zoë-s-shop\n');
});

test('a repetition without arguments changes nothing', async () => {
  const project = await createProject();
  await project.setUp({ ...threeHosts, gateways: ['web1'], proxies: ['edge'], certificate: '/etc/api.pem' });
  const { outcomes, problems } = await project.setUp();
  expect(new Set(outcomes.values())).toEqual(new Set(['unchanged']));
  expect(problems).toEqual([]);
});

test('a new user gets a password, and the other passwords stay', async () => {
  const project = await createProject();
  await project.setUp(threeHosts);
  const before = await project.read(passwordsPath);
  await project.edit(
    'config.yaml',
    '  users:\n    admin:',
    '  users:\n    report-job: { password: x }\n    admin:',
  );
  await project.setUp();
  expect((await project.read(passwordsPath)).replace(before, '')).toMatch(/^REPORT_JOB_PASSWORD=\w{48}\n$/);
});

test('a clone without the passwords gets new ones only on request', async () => {
  const project = await createProject();
  await project.setUp(threeHosts);
  await rm(project.locate(passwordsPath));
  await expect(project.setUp()).rejects.toThrow('passwords.env is missing: git ignores this file');
  expect((await project.setUp({ allowsNewPasswords: true })).outcomes.get(passwordsPath)).toBe('written');
});

test('missing passwords are noticed after a run for another platform', async () => {
  const project = await createProject();
  await project.setUp(threeHosts);
  await project.setUp({ platform: 'compose' });
  await rm(project.locate(passwordsPath));
  await expect(project.setUp({ platform: 'systemd' })).rejects.toThrow('passwords.env is missing');
});

test('a password that nodes and gateways would read differently is refused, and not printed', async () => {
  const project = await createProject();
  await project.setUp(threeHosts);
  await project.edit(passwordsPath, /^GATEWAY_PASSWORD=.*$/m, 'GATEWAY_PASSWORD="hunter2"');
  await expect(project.setUp()).rejects.toThrow(
    /^(?!.*hunter2).*write GATEWAY_PASSWORD=value without spaces and quotes/,
  );
});

test('an edited file stays, and is no problem while setup has no change for it', async () => {
  const project = await createProject();
  await project.setUp(threeHosts);
  await project.edit(unitPath, 'RestartSec=1', 'RestartSec=5');
  const { outcomes, problems } = await project.setUp();
  expect([outcomes.get(unitPath), problems]).toEqual(['kept', []]);
  expect(await project.read(unitPath)).toContain('RestartSec=5');
});

test('an unedited file of an older package is replaced', async () => {
  const project = await createProject();
  await project.setUp(threeHosts);
  await project.edit(
    'deploy/setup.json',
    computeChecksum(await project.read(unitPath)),
    computeChecksum('older'),
  );
  await project.write(unitPath, 'older');
  expect((await project.setUp()).outcomes.get(unitPath)).toBe('written');
});

test('a change for an edited file goes beside it, and is a problem until that file is deleted', async () => {
  const path = 'deploy/systemd/haproxy.cfg';
  const project = await createProject();
  await project.setUp(threeHosts);
  await project.edit(path, 'leastconn', 'roundrobin');
  await project.setUp({ gateways: ['web9'] });
  expect(await project.read(path)).toContain('roundrobin');
  expect(await project.read(`${path}.new`)).toContain('server web9 web9:4000');
  expect((await project.setUp()).problems).toEqual([expect.stringContaining(`${path}.new`)]);

  await rm(project.locate(`${path}.new`));
  expect((await project.setUp()).problems).toEqual([]);
});

test('an edited config.yaml of production is a problem as long as it has other spaces', async () => {
  const project = await createProject();
  await project.setUp(threeHosts);
  await project.edit('deploy/config.yaml', 'failover: election', 'failover: election\n  timeout: 0.5');
  await project.edit('config.yaml', 'A member of the staff.', 'A colleague.');
  await project.setUp();
  await rm(project.locate('deploy/config.yaml.new'));
  expect((await project.setUp()).problems).toEqual([
    expect.stringContaining('move the edits to deploy/overrides.yaml'),
  ]);
  expect(await project.read('deploy/config.yaml')).toContain('timeout: 0.5');
});

test('a deploy/ that was copied by hand keeps its configuration and passwords', async () => {
  const project = await createProject();
  await cp(deployed('.'), project.locate('deploy'), { recursive: true });
  const passwords = 'ADMIN_PASSWORD="a b"\nREPLICATOR_PASSWORD=r\nGATEWAY_PASSWORD=g';
  await project.write('deploy/compose/passwords.env', passwords);
  const config = await project.read('deploy/config.yaml');
  await project.setUp({ platform: 'compose' });
  expect(await project.read('deploy/compose/passwords.env')).toBe(passwords);
  expect(await project.read('deploy/config.yaml')).toBe(config);
});

test('a damaged setup.json is refused with advice', async () => {
  const project = await createProject();
  await project.setUp(threeHosts);
  await project.write('deploy/setup.json', '<<<<<<< HEAD');
  await expect(project.setUp()).rejects.toThrow('take the file from version control');
});

test.each([{ platform: 'systemd', ...threeHosts }, { platform: 'compose' }] as const)(
  'a new proxy for $platform forwards only the API, and remembers further paths',
  async (choices) => {
    const project = await createProject();
    const readProxy = () => project.read(`deploy/${choices.platform}/haproxy.cfg`);
    expect((await project.setUp(choices)).warnings).toEqual([]);
    expect(await readProxy()).toMatch(/http-request deny .* unless is_public\n/);

    await project.setUp({ exposure: { paths: ['/export/'], staff: [] } });
    await project.setUp({ exposure: { paths: [], staff: ['10.0.0.0/8'] } });
    await project.setUp();
    expect(await readProxy()).toContain('path_beg /export/\n  acl is_staff src 10.0.0.0/8\n');

    await project.setUp({ exposure: { paths: ['none'], staff: ['none'] } });
    expect(await readProxy()).not.toMatch(/export|is_staff/);
  },
);

test('a proxy of version 0.7.0 keeps all paths, with a warning until the user chooses', async () => {
  const project = await createProject();
  const exposure = { paths: ['/'], staff: [] };
  await project.setUp({ ...threeHosts, exposure });
  await project.edit('deploy/setup.json', /"exposures".*(?="checksums")/s, '');
  await project.setUp({ platform: 'compose' });

  const { warnings } = await project.setUp({ platform: 'systemd' });
  expect(warnings).toEqual([expect.stringContaining('forwards all paths')]);
  expect(await project.read('deploy/systemd/haproxy.cfg')).not.toContain('deny');
  expect((await project.setUp({ exposure })).warnings).toEqual([]);
});

test.each([
  ['compose', { paths: ['export'], staff: [] }, 'Invalid --expose'],
  ['compose', { paths: ['/a /b'], staff: [] }, 'Invalid --expose'],
  ['compose', { paths: [], staff: ['10.0.0.0/33'] }, 'Invalid --staff'],
  ['kubernetes', { paths: ['/'], staff: [] }, 'not for Kubernetes'],
] as const)('%s refuses %j', async (platform, exposure, message) => {
  const project = await createProject();
  await expect(project.setUp({ platform, exposure })).rejects.toThrow(message);
});
