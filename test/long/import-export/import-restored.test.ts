import { mkdir, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { beforeAll, expect, test } from 'vitest';
import { waitForSchema } from '../../../tools/testkit/wait-for-schema.js';
import { csvOf, holdBatch } from '../../cluster/import-export/imports.js';
import { commandFor, expectExit } from '../../support/backups.js';
import { useCluster, withSettings } from '../../support/cluster.js';
import { fieldsOf } from '../../support/existing-spaces.js';

/* Four imports are interrupted, and a restore takes back what they have written. No space is empty afterwards. */

const cluster = useCluster({
  names: ['n1'],
  adjust: withSettings({
    spaces: {
      stores: {
        fields: fieldsOf('id:unsigned manager_id:unsigned?', { manager_id: { references: 'staff' } }),
      },
      staff: { fields: fieldsOf('id:unsigned store_id:unsigned', { store_id: { references: 'stores' } }) },
      steps: { fields: fieldsOf('id:unsigned next_id:unsigned?', { next_id: { references: 'steps' } }) },
      towns: { fields: fieldsOf('id:unsigned name:string'), rows: [[9000, 'Oslo']] },
      notes: { fields: fieldsOf('id:unsigned text:string'), rows: [[1, 'first']] },
      prices: { fields: fieldsOf('id:unsigned cents:unsigned tags:map?'), rows: [[1, 100]] },
    },
  }),
});

const pathOf = (name: string) => join(cluster().directory, name);
const evaluate = (code: string) => cluster().evaluate('n1', code);
const launchImport = (folder: string, ...options: string[]) =>
  commandFor(cluster(), ['import', pathOf(folder), ...options]);

async function createFolder(name: string, files: Readonly<Record<string, string>>): Promise<void> {
  await mkdir(pathOf(name));
  for (const [fileName, text] of Object.entries(files)) await writeFile(join(pathOf(name), fileName), text);
}

/** Kills an import when it sends a batch, which the node then never applies. */
async function interruptAt(batch: string, folder: string, ...options: string[]): Promise<void> {
  const gate = await holdBatch(cluster(), 'n1', batch);
  const command = launchImport(folder, ...options);
  await gate.isHolding();
  command.signal('SIGKILL');
  await command.exit();
}

beforeAll(async () => {
  await waitForSchema(cluster());
  await createFolder('cycle', {
    'stores.csv': csvOf('id,manager', 600, (id) => `${id},${601 - id}`),
    'staff.csv': csvOf('id,store', 600, (id) => `${id},${id}`),
  });
  await createFolder('towns', { 'towns.csv': csvOf('id,name', 600, (id) => `${id},Town ${id}`) });
  await createFolder('notes', { 'notes.csv': csvOf('text', 600, (line) => `Note ${line}`) });
  const tags = '"{""b"":1,""a"":2}"';
  await createFolder('prices', { 'prices.csv': csvOf('id,cents,tags', 600, (id) => `${id},200,${tags}`) });
  await evaluate('box.atomic(function() for id = 2, 600 do box.space.prices:insert({id, 100}) end end)');

  await interruptAt('references:2', 'cycle');
  await expectExit(commandFor(cluster(), ['backup', pathOf('backup')]), 0);
  await interruptAt('references:502', 'cycle');
  await interruptAt('withIds:502', 'towns');
  await interruptAt('withoutIds:502', 'notes');
  await interruptAt('withIds:502', 'prices', '--upsert');
  // This attempt gets as far only if it finds the first batch intact, although the node has reordered the keys of the maps.
  await interruptAt('withIds:502', 'prices', '--upsert');

  await cluster().kill('n1');
  await cluster().wipe('n1');
  await expectExit(commandFor(cluster(), ['restore', pathOf('backup')]), 0);
  await cluster().restart('n1');
  await waitForSchema(cluster());
}, 120_000);

test('the references of a cycle that the restore took away are not skipped, and all files name their losses', async () => {
  await evaluate('box.space.staff:delete(7)');
  const output = await expectExit(launchImport('cycle'), 1);
  expect(output).toContain(
    'stores.csv: stores no longer has 500 lines as they were imported, such as line 2',
  );
  expect(output).toContain('staff.csv: staff no longer has line 8 (id "7") as it was imported');
  expect(output).toContain('--restart --upsert');

  await expectExit(launchImport('cycle', '--restart', '--upsert'), 0);
  const haveManagers =
    'return box.space.stores:pairs():all(function(store) return store.manager_id == 601 - store.id end)';
  expect(await evaluate(haveManagers)).toBe(true);
});

test('rows without ids that the restore took away are not skipped', async () => {
  const single = commandFor(cluster(), ['import', 'notes', pathOf('notes/notes.csv')]);
  const output = await expectExit(single, 1);
  expect(output).toContain(
    'notes no longer has the row 501, and may lack up to 500 of the rows without an id',
  );
  expect(output).not.toContain('the same command goes on');

  await expectExit(launchImport('notes', '--restart'), 0);
  expect(await evaluate('return box.space.notes:count()')).toBe(601);
});

test('updates that the restore took away are not skipped', async () => {
  expect(await expectExit(launchImport('prices', '--upsert'), 1)).toContain('prices no longer has 500 lines');
});

test('rows with ids that are gone are skipped only with --force-resume', async () => {
  expect(await expectExit(launchImport('towns'), 1)).toContain('towns no longer has 500 lines');
  expect(await evaluate('return box.space.towns:count()')).toBe(1);

  const output = await expectExit(launchImport('towns', '--force-resume'), 0);
  expect(output).toContain('warning: towns no longer has 500 lines');
  expect(await evaluate('return box.space.towns:count()')).toBe(101);
});

test('an import that writes its last lines first continues with the lines above them', async () => {
  await createFolder('steps', {
    'steps.csv': csvOf('id,next', 600, (id) => `${id},${id < 600 ? id + 1 : ''}`),
  });
  await interruptAt('withIds:101', 'steps');
  expect(await expectExit(launchImport('steps'), 0)).toContain('600 added');
  expect(await evaluate('return box.space.steps:count()')).toBe(600);
});
