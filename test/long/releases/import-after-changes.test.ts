import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { fieldsOf } from '../../support/existing-spaces.js';
import { useProject } from './project.js';

/* The command `import` remembers its previous run, also across a release and an undo. */

const notes = { fields: fieldsOf('id:unsigned details:string') };
const { cluster, command, release, send } = useProject(
  { notes, memos: { ...notes, rows: [[1, 'first']] } },
  { names: ['instance001'] },
);

async function importAs(space: string, content: string, options = '') {
  const path = join(cluster().directory, `${space}.csv`);
  await writeFile(path, content);
  return command(`import ${space} ${path} ${options}`.trim());
}

test('a longer file is compared with the previous import after a rename, or the command asks', async () => {
  expect(await importAs('notes', 'details\na\nb')).toMatchObject({ code: 0 });
  await release({
    notes: { fields: fieldsOf('id:unsigned body:string', { body: { renamed_from: 'details' } }) },
  });
  expect(await importAs('notes', 'body\na\nb\nc')).toEqual({
    code: 1,
    output: expect.stringContaining('2 of 3 rows without an id do'),
  });
  await release({ notes: { fields: fieldsOf('id:unsigned body:string') } });
  expect(await importAs('notes', 'body\na\nb\nc')).toEqual({
    code: 1,
    output: expect.stringContaining('the space no longer has details'),
  });
  expect(await importAs('notes', 'body\nc', '--repeated add')).toMatchObject({ code: 0 });
  expect(await send('{ notes { totalCount } }')).toEqual({ notes: { totalCount: 3 } });
});

test('an import that was undone is not reported as done', async () => {
  expect(await importAs('memos', 'details\na')).toMatchObject({ code: 0 });
  expect(await command('undo memos --since 1h --operation import --apply')).toMatchObject({ code: 0 });
  expect(await importAs('memos', 'details\na')).toEqual({
    code: 1,
    output: expect.stringContaining('the last row of that time is gone: memos 2'),
  });
  expect(await importAs('memos', 'details\na', '--restart')).toMatchObject({ code: 0 });
  expect(await send('{ memos { totalCount } }')).toEqual({ memos: { totalCount: 2 } });
});
