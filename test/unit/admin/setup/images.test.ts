import { describe, expect, test } from 'vitest';
import { computeChecksum } from '../../../../src/admin/setup/project-files.js';
import { upgradeTarantoolAdvice } from '../../../../src/config/options/versions.js';
import { needs } from '../../../support/needs.js';
import { extractOlderFiles } from '../../../support/older-versions.js';
import { createProject } from './project.js';

const path = 'deploy/Dockerfile';
const imagePattern = /(?<=^FROM )\S*tarantool\S*/gm;
const chosenImage = 'tarantool/tarantool:3.9.1';
const olderVersions = ['0.8.0', '0.11.0'] as const;

type Project = Awaited<ReturnType<typeof createProject>>;

const listImages = async (project: Project, file = path) => (await project.read(file)).match(imagePattern);

/** Creates a project whose Dockerfile an older version has generated. */
async function createOlderProject(version: (typeof olderVersions)[number]): Promise<Project> {
  const project = await createProject();
  await project.setUp({ platform: 'compose' });
  extractOlderFiles(version, { paths: [path], into: project.folder });
  await project.edit(path, /$/, '# Outdated\n');
  const checksum = computeChecksum(await project.read(path));
  await project.edit('deploy/setup.json', /(?<="deploy\/Dockerfile": ")\w+/, checksum);
  return project;
}

test.for(['compose', 'kubernetes'] as const)(
  'a new deployment for %s gets Tarantool 3.10.0',
  async (platform) => {
    const project = await createProject();
    await project.setUp({ platform });
    expect(await listImages(project)).toEqual(['tarantool/tarantool:3.10.0', 'tarantool/tarantool:3.10.0']);
  },
);

test('images that the user has chosen are kept, without a conflict', async () => {
  const project = await createProject();
  await project.setUp({ platform: 'compose' });
  await project.edit(path, imagePattern, chosenImage);
  await project.edit(path, /$/, '# Mine\n');
  const { outcomes, problems } = await project.setUp();
  expect({ outcome: outcomes.get(path), problems }).toEqual({ outcome: 'kept', problems: [] });
  expect(await listImages(project)).toEqual([chosenImage, chosenImage]);
});

describe.for(olderVersions)('A deployment of %s', needs('the Git history'), (version) => {
  test('is refused unchanged until its Tarantool is upgraded', async () => {
    const project = await createOlderProject(version);
    const before = await project.read(path);
    await expect(project.setUp()).rejects.toThrow(upgradeTarantoolAdvice);
    expect(await project.read(path)).toBe(before);
  });

  test('then keeps its new images, and gets the other changes of the Dockerfile', async () => {
    const project = await createOlderProject(version);
    await project.edit(path, imagePattern, chosenImage);
    for (let run = 0; run < 2; run += 1) {
      expect((await project.setUp()).problems).toEqual([]);
      expect(await listImages(project)).toEqual([chosenImage, chosenImage]);
      expect(await project.read(path)).not.toContain('# Outdated');
    }
  });

  test("keeps other edits, and has the user's images in the proposal", async () => {
    const project = await createOlderProject(version);
    await project.edit(path, imagePattern, chosenImage);
    await project.edit(path, /$/, '# Mine\n');
    await project.setUp();
    expect(await project.read(path)).toContain('# Mine');
    expect(await listImages(project, `${path}.new`)).toEqual([chosenImage, chosenImage]);
  });
});
