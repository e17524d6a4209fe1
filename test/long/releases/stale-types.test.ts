import { mkdir, readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { fieldsOf } from '../../support/existing-spaces.js';
import { useProject } from './project.js';

const { cluster, command, release } = useProject(
  { invitations: { fields: fieldsOf('id:unsigned code:string') } },
  { names: ['instance001'] },
);

test('check and plan warn about types from before a rename, until the command has written them again', async () => {
  const folder = join(cluster().directory, 'operations');
  const warning = 'spaces.d.ts does not match config.yaml';
  expect(await command('types')).toEqual({ code: 1, output: expect.stringContaining('There is no folder') });
  await mkdir(folder);
  expect(await command('types')).toMatchObject({ code: 0 });
  expect((await command('plan')).output).not.toContain(warning);

  const fields = fieldsOf('id:unsigned secret:string', { secret: { renamed_from: 'code' } });
  await release({ invitations: { fields } });
  expect((await command('plan')).output).toContain(warning);
  expect((await command('check')).output).toContain(warning);

  expect(await command('types')).toMatchObject({ code: 0 });
  expect(await readFile(join(folder, 'spaces.d.ts'), 'utf8')).toContain('secret: string');
  expect((await command('check')).output).not.toContain(warning);
});
