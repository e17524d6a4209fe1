import { mkdir, readFile, rm, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { fieldsOf } from '../../support/existing-spaces.js';
import { patience, useProject } from './project.js';

const { cluster, command, plan, release, save, send } = useProject(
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

test('a release warns of a field with two names, and code that reads a lost name gets undefined', async () => {
  const folder = join(cluster().directory, 'operations');
  await mkdir(folder, { recursive: true });
  const source = `import { query, t } from 'employee-gateway';
    export const read = query({ args: { name: t.string }, returns: t.string }, ({ name }, db) =>
      db.workers.get(1).then((row) => String(row[name])));`;
  await writeFile(join(folder, 'read.js'), source);
  await release({
    workers: {
      fields: fieldsOf('id:unsigned salary:unsigned fax:string desk:string'),
      rows: [[1, 5, 'f', 'd']],
    },
  });

  const renamed = fieldsOf('id:unsigned pay:unsigned', { pay: { renamed_from: 'salary' } });
  expect(await release({ workers: { fields: renamed, removed: ['fax'] } })).toContain(
    'has both pay and salary',
  );
  expect(await send('{ read(name: "salary") }')).toEqual({ read: '5' });

  await release({ workers: { fields: fieldsOf('id:unsigned pay:unsigned') } });
  await expect
    .poll(() => send('{ read(name: "salary") }'), { timeout: patience.timeoutMs })
    .toEqual({ read: 'undefined' });
});

test('a release that gives custom code another type needs the confirmation of that field', async () => {
  const workers = { fields: fieldsOf('id:unsigned pay:unsigned', { pay: { max: 2 ** 40 } }) };
  const refusal = {
    code: 1,
    output: expect.stringContaining('workers.pay: custom code gets a string in place of a number'),
  };
  await save({ workers });
  expect(await command('release --confirm-type workers.id')).toEqual(refusal);
  expect(await send('{ worker(id: 1) { pay } }')).toEqual({ worker: { pay: 5 } });

  // The command has only config.yaml, but the gateway still runs the code.
  await rm(join(cluster().directory, 'operations'), { recursive: true });
  expect(await plan({ workers })).toEqual(refusal);
  expect(await command('release --confirm-type workers.pay')).toMatchObject({ code: 0 });
  expect(await send('{ worker(id: 1) { pay } }')).toEqual({ worker: { pay: '5' } });
});
