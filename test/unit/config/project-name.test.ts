import { mkdir, mkdtemp, rm, symlink, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { basename, join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { readProjectName } from '../../../src/config/project-name.js';
import { getDefaultClusterConfigPath, packageRoot } from '../../../src/base/package-root.js';

test.each([
  ['{"name": "@acme/shop"}', '@acme/shop'],
  [String.raw`{"name": "a\nb\ud800c"}`, 'a b c'],
  ['{"name": 7}', 'its folder'],
  ['{', 'its folder'],
  [null, 'its folder'],
])('a project with the package.json %s is named after %s', async (manifest, name) => {
  const folder = await mkdtemp(join(tmpdir(), 'project-'));
  onTestFinished(() => rm(folder, { recursive: true }));
  if (manifest !== null) await writeFile(join(folder, 'package.json'), manifest);
  expect(await readProjectName(join(folder, 'config.yaml'))).toBe(
    name === 'its folder' ? basename(folder) : name,
  );
});

test('the example keeps its name', async () => {
  expect(await readProjectName(getDefaultClusterConfigPath(packageRoot))).toBe('Employee gateway');
});

test('a config.yaml that is a link has the name of the project that it leads to', async () => {
  const folder = await mkdtemp(join(tmpdir(), 'project-'));
  onTestFinished(() => rm(folder, { recursive: true }));
  await writeFile(join(folder, 'package.json'), '{"name": "shop"}');
  await writeFile(join(folder, 'config.yaml'), '');
  await mkdir(join(folder, 'employees'));
  await symlink('../config.yaml', join(folder, 'employees/config.yaml'));
  expect(await readProjectName(join(folder, 'employees/config.yaml'))).toBe('shop');
});
