import { rm } from 'node:fs/promises';
import { describe, expect, test } from 'vitest';
import { computeChecksum } from '../../../../src/admin/setup/project-files.js';
import { needs } from '../../../support/needs.js';
import { extractOlderFiles } from '../../../support/older-versions.js';
import { createProject } from './project.js';

const path = 'deploy/Dockerfile';
const formerImage = 'tarantool/tarantool:3.3.5';

type Project = Awaited<ReturnType<typeof createProject>>;

const listImages = async (project: Project, file = path) =>
  (await project.read(file)).match(/(?<=^FROM )\S*tarantool\S*/gm);

/** Creates a project whose Dockerfile an older version has generated. */
async function createOlderProject(version: '0.6.0' | '0.8.0', { addedText = '' } = {}): Promise<Project> {
  const project = await createProject();
  await project.setUp({ platform: 'compose' });
  extractOlderFiles(version, { paths: [path], into: project.folder });
  await project.edit(path, /$/, addedText);
  const checksum = computeChecksum(await project.read(path));
  await project.edit('deploy/setup.json', /(?<="deploy\/Dockerfile": ")\w+/, checksum);
  return project;
}

test.for(['compose', 'kubernetes'] as const)(
  'a new deployment for %s gets Tarantool 3.8.0',
  async (platform) => {
    const project = await createProject();
    const { notes } = await project.setUp({ platform });
    expect(await listImages(project)).toEqual(['tarantool/tarantool:3.8.0', 'tarantool/tarantool:3.8.0']);
    expect(notes.join()).not.toContain('keeps');
  },
);

describe('An existing deployment', needs('the Git history'), () => {
  test.for(['0.6.0', '0.8.0'] as const)(
    'keeps the images of an unedited Dockerfile of %s',
    async (version) => {
      const project = await createOlderProject(version);
      for (let run = 0; run < 2; run += 1) {
        const { problems, notes } = await project.setUp();
        expect(problems).toEqual([]);
        expect(await listImages(project)).toEqual([formerImage, formerImage]);
        expect(notes).toContainEqual(
          expect.stringContaining(`keeps ${formerImage}, and a new deployment gets`),
        );
      }
    },
  );

  test('gets the other changes of the Dockerfile', async () => {
    const project = await createOlderProject('0.8.0', { addedText: '# Outdated\n' });
    await project.setUp();
    expect(await project.read(path)).not.toContain('# Outdated');
    expect(await listImages(project)).toEqual([formerImage, formerImage]);
  });

  test.for(['0.6.0', '0.8.0'] as const)(
    'gets its images back if the Dockerfile of %s was deleted',
    async (version) => {
      const project = await createOlderProject(version);
      await rm(project.locate(path));
      await project.setUp();
      expect(await listImages(project)).toEqual([formerImage, formerImage]);
    },
  );

  test('keeps images that the user has chosen, without a conflict', async () => {
    const project = await createOlderProject('0.8.0');
    await project.setUp();
    await project.edit(path, /3\.3\.5/g, '3.7.1');
    await project.edit(path, /$/, '# Mine\n');
    const { outcomes, problems } = await project.setUp();
    expect({ outcome: outcomes.get(path), problems }).toEqual({ outcome: 'kept', problems: [] });
    expect(await listImages(project)).toEqual(['tarantool/tarantool:3.7.1', 'tarantool/tarantool:3.7.1']);
  });

  test("has the user's images in the proposal for an edited Dockerfile", async () => {
    const project = await createOlderProject('0.8.0', { addedText: '# Outdated\n' });
    await project.edit(path, /3\.3\.5/g, '3.7.1');
    await project.setUp();
    const proposed = await listImages(project, `${path}.new`);
    expect(proposed).toEqual(['tarantool/tarantool:3.7.1', 'tarantool/tarantool:3.7.1']);
  });
});
