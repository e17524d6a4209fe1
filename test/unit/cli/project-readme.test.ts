import { readdir, readFile, rm } from 'node:fs/promises';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { runInit, runInitIn } from '../../support/init.js';

const manual = 'node_modules/employee-gateway/docs/README.md';
const readReadme = (folder: string) => readFile(join(folder, 'README.md'), 'utf8');
const listCommands = (readme: string) => readme.match(/^(?:npm|npx|node) .*?(?= +#|$)/gm);

// `init --from` loads these modules lazily, which would count against the time of its test.
await import('../../../src/cli/adopt-files.js');

test('a new project has a README with its commands, and a link to the installed manual', async () => {
  const { folder, output } = await runInit({ [manual]: '' });
  const readme = await readReadme(folder);
  expect(output).toContain('Wrote README.md');
  expect(readme).toMatch(/^# shop\n/);
  expect(listCommands(readme)).toEqual([
    'npm install',
    'npx employee-gateway start',
    'npx employee-gateway --help',
    'node --test',
  ]);
  expect(readme).toContain(`](${manual})`);
});

test('in a workspace, the link leads to the shared node_modules', async () => {
  const { folder } = await runInit({ [`../${manual}`]: '' });
  expect(await readReadme(folder)).toContain(`](../${manual})`);
});

test('the README of a project without the package says what to install', async () => {
  const { folder } = await runInit({});
  expect(listCommands(await readReadme(folder))).toContain('npm install PACKAGE');
});

test.each(['README.md', 'readme.md', 'README', 'README.txt', 'Readme.ru.rst'])(
  'init keeps %s, and adds no second README',
  async (name) => {
    const { folder, output } = await runInit({ [name]: 'Mine' });
    expect(output).toContain(`Kept  ${name}\n`);
    expect((await readdir(folder)).filter((file) => /readme/i.test(file))).toEqual([name]);
    expect(await readFile(join(folder, name), 'utf8')).toBe('Mine');
  },
);

test('a second init writes nothing, unless the README is gone', async () => {
  const { folder } = await runInit({});
  const readme = await readReadme(folder);
  expect(await runInitIn(folder)).not.toContain('Wrote');
  await rm(join(folder, 'README.md'));
  await runInitIn(folder);
  expect(await readReadme(folder)).toBe(readme);
});

test('beside an existing config.yml, the README names that file, and no test', async () => {
  const { folder } = await runInit({ 'config.yml': 'roles: [roles.records]\n' });
  const readme = await readReadme(folder);
  expect(readme).toContain('`config.yml`');
  expect(readme).not.toContain('node --test');
});

test('the README of a project from files has the command that imports them, and no test', async () => {
  const files = { 'my data/books.csv': 'id,title\n1,Emma\n' };
  const { folder } = await runInit(files, [{ name: '--from', value: 'my data' }]);
  expect(listCommands(await readReadme(folder))?.at(-1)).toBe("npx employee-gateway import 'my data'");
  expect(await readReadme(folder)).not.toContain('node --test');
});
