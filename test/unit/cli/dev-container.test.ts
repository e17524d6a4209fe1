import { readFileSync } from 'node:fs';
import { readdir } from 'node:fs/promises';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { packageRoot } from '../../../src/base/package-root.js';
import { parseSettings } from '../../../src/config/settings.js';
import { runInit } from '../../support/init.js';
import { buildPlainFiles } from '../../support/plain-config.js';

const option = { name: '--devcontainer' };
const read = (folder: string, path: string): string => readFileSync(join(folder, path), 'utf8');
const readDefinition = (folder: string) =>
  JSON.parse(read(folder, '.devcontainer/devcontainer.json').replaceAll(/^ *\/\/.*/gm, ''));

test('the dev container has the Tarantool of production, and a Node.js that CI tests', () => {
  const dockerfile = read(packageRoot, '.devcontainer/Dockerfile');
  const [tarantoolImage] = /tarantool\/tarantool:\S+/.exec(dockerfile) ?? [];
  expect(read(packageRoot, 'deploy/Dockerfile')).toContain(`FROM ${tarantoolImage} AS node`);
  const [nodeImage] = /(?<=^FROM )\S+/.exec(dockerfile) ?? [];
  expect(read(packageRoot, '.github/workflows/ci.yml')).toContain(`image: ${nodeImage}\n`);
});

test('it forwards the default port, and has a volume for the default data directory', () => {
  const { port, dataDir } = parseSettings({}, { cwd: '/project', packageRoot });
  const { forwardPorts, mounts } = readDefinition(packageRoot);
  expect(forwardPorts).toEqual([port]);
  expect(mounts[0].replace('${containerWorkspaceFolder}', '/project').split(',')).toContain(
    `target=${dataDir}`,
  );
});

test('init writes the dev container only on request', async () => {
  expect((await runInit({})).output).not.toContain('devcontainer');
  const { folder } = await runInit({}, [option]);
  for (const path of ['.devcontainer/devcontainer.json', '.devcontainer/Dockerfile'])
    expect(read(folder, path)).toBe(read(packageRoot, path));
});

test('init adds nothing to an existing dev container', async () => {
  const { folder, output } = await runInit({ '.devcontainer/Dockerfile': 'FROM mine' }, [option]);
  expect(output).toContain('Kept  .devcontainer');
  expect(await readdir(join(folder, '.devcontainer'))).toEqual(['Dockerfile']);
});

test('with --from-config, the volume is in the new folder', async () => {
  const { folder } = await runInit(buildPlainFiles(), [
    option,
    { name: '--from-config', value: 'config.yaml' },
  ]);
  expect(readDefinition(folder)).toMatchObject({
    mounts: [expect.stringMatching(/}\/gateway\/\.data$/)],
    postCreateCommand: expect.stringContaining('chown node gateway/.data '),
  });
});
