import { mkdir, readdir, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { describe, expect, test } from 'vitest';
import { bundledProgram } from '../../../tools/testkit/bundled-program.js';
import { waitForSchema } from '../../../tools/testkit/wait-for-schema.js';
import { csvOf, holdReplies } from '../../cluster/import-export/imports.js';
import { useCluster, withSettings } from '../../support/cluster.js';
import { fieldsOf } from '../../support/existing-spaces.js';
import { Launched } from '../../support/processes/launched.js';

const cluster = useCluster({
  adjust: withSettings({
    spaces: {
      stores: {
        fields: fieldsOf('id:unsigned manager_id:unsigned?', {
          manager_id: { references: 'staff', immutable: true },
        }),
      },
      staff: { fields: fieldsOf('id:unsigned store_id:unsigned', { store_id: { references: 'stores' } }) },
      sales: { fields: fieldsOf('id:unsigned staff_id:unsigned', { staff_id: { references: 'staff' } }) },
      hens: { fields: fieldsOf('id:unsigned egg_id:unsigned', { egg_id: { references: 'eggs' } }) },
      eggs: { fields: fieldsOf('id:unsigned hen_id:unsigned', { hen_id: { references: 'hens' } }) },
      shops: {
        checks: { has_boss: { boss_id: { is_null: false } } },
        fields: fieldsOf('id:unsigned boss_id:unsigned?', { boss_id: { references: 'clerks' } }),
      },
      clerks: { fields: fieldsOf('id:unsigned shop_id:unsigned', { shop_id: { references: 'shops' } }) },
      events: { fields: fieldsOf('id:unsigned at:datetime note:string?') },
      visits: {
        fields: fieldsOf('id:unsigned event_id:unsigned day:date', { event_id: { references: 'events' } }),
      },
      kinds: { fields: fieldsOf('id:unsigned name:string', { name: { unique: true } }) },
      tools: {
        fields: fieldsOf('id:unsigned title:string kind_id:unsigned', { kind_id: { references: 'kinds' } }),
      },
      flowers: { fields: fieldsOf('id:unsigned column_1:decimal column_2:string') },
      budgets: { fields: fieldsOf('id:unsigned country:string column_2019:decimal') },
    },
  }),
});

const launch = (...args: readonly string[]) =>
  new Launched([process.execPath, bundledProgram, 'import', ...args], {
    CLUSTER_CONFIG: cluster().definition.path,
    REQUEST_TIMEOUT_MS: '30000',
  });

async function run(...args: readonly string[]) {
  const command = launch(...args);
  const code = await command.exit();
  return { code, output: command.output.replaceAll(`${cluster().directory}/`, '') };
}

async function evaluate(code: string) {
  return cluster().evaluate(await cluster().waitForLeader(), code);
}

async function createFolder(name: string, files: Readonly<Record<string, string>>): Promise<string> {
  await waitForSchema(cluster());
  const folder = join(cluster().directory, name);
  await mkdir(folder);
  for (const [fileName, text] of Object.entries(files)) await writeFile(join(folder, fileName), text);
  return folder;
}

const countRows = (...spaces: readonly string[]) =>
  evaluate(`return {${spaces.map((space) => `box.space.${space}:len()`).join()}}`);

test('all questions come at once, also those behind other questions, and an answer can be for one file', async () => {
  const folder = await createFolder('questions', {
    'events.csv': 'id,at,note,extra\n1,03/04/25 13:00,\\N,x\n',
    'visits.csv': 'id,event,day\n1,1,03/04/2025\n',
    'unknown.csv': 'a\n1\n',
  });
  const { code, output } = await run(folder);
  expect(code).toBe(1);
  for (const option of ['--ignore events.csv:extra', '--dates', '--century', '--timezone', '--null'])
    expect(output).toContain(option);
  expect(output).toContain('questions/unknown.csv: warning: The file is skipped');
  expect(output).not.toContain('does not exist');
  expect(await countRows('events', 'visits')).toEqual([0, 0]);

  const answers =
    '--ignore events.csv:extra --dates visits.csv:mdy --dates dmy --century 2000 --timezone UTC --null \\N';
  expect(await run(folder, ...answers.split(' '))).toMatchObject({
    code: 0,
    output: expect.stringContaining('2 files: Imported 2 rows'),
  });
  expect(await evaluate('return box.space.visits:get(1).day')).toBe('2025-03-04');
  expect(await evaluate('return tostring(box.space.events:get(1).at)')).toContain('2025-04-03T13:00');
});

test('columns find the fields that adopt --files names after them, and a second run adds nothing', async () => {
  const folder = await createFolder('derived', {
    'flowers.data': '5.1,setosa\n4.9,setosa\n',
    'Budgets.csv': 'Country,2019\nPeru,1.50\n',
  });
  expect(await run(folder)).toMatchObject({ code: 0 });
  expect(await run(folder)).toMatchObject({ code: 0, output: expect.stringContaining('imported already') });
  expect(await countRows('flowers', 'budgets')).toEqual([2, 1]);
});

test('a file can refer by name to rows of another file that have no ids yet', async () => {
  const tools = 'title,kind.name\nSaw,Wood\nFile,Metal\n';
  const folder = await createFolder('labels', {
    'kinds.csv': 'name\nMetal\nWood\n',
    'tools.csv': `${tools}Pot,Clay\n`,
  });
  expect((await run(folder)).output).toContain(
    'labels/tools.csv:4: kind.name: "Clay" is the name of no row in kinds',
  );
  expect(await countRows('kinds', 'tools')).toEqual([0, 0]);

  await writeFile(join(folder, 'tools.csv'), tools);
  expect(await run(folder)).toMatchObject({ code: 0 });
  await writeFile(join(folder, 'tools.csv'), `${tools}Axe,Wood\n`);
  expect(await run(folder, '--upsert', '--repeated', 'skip')).toMatchObject({ code: 0 });

  const listKinds =
    'return box.space.tools:pairs():map(function(tool) return box.space.kinds:get(tool.kind_id).name end):totable()';
  expect(await evaluate(listKinds)).toEqual(['Wood', 'Metal', 'Wood']);
});

test('a space without a file is a mistake of usage', async () => {
  expect(await run('events')).toEqual({
    code: 2,
    output: expect.stringContaining('"events" is not a folder: use import SPACE FILE'),
  });
});

test('a cycle of required references is refused with the way out', async () => {
  const folder = await createFolder('required', { 'hens.csv': 'id,egg\n1,1\n', 'eggs.csv': 'id,hen\n1,1\n' });
  const { output } = await run(folder);
  expect(output).toContain('required/eggs.csv:2: hen: 1 is in hens.csv, which is imported later');
  expect(output).toContain('declare hen_id with is_nullable: true');
  expect(await countRows('hens', 'eggs')).toEqual([0, 0]);
});

test('a check that requires the reference of a cycle is refused with the reason', async () => {
  const folder = await createFolder('checked', {
    'shops.csv': 'id,boss\n1,1\n',
    'clerks.csv': 'id,shop\n1,1\n',
  });
  const { output } = await run(folder);
  expect(output).toContain('bossId is not null. The row is first written without this reference');
  expect(await countRows('shops', 'clerks')).toEqual([0, 0]);
});

describe('stores and staff that refer to each other', () => {
  const files = {
    'stores.csv': csvOf('id,manager', 600, (id) => `${id},${601 - id}`),
    'staff.csv': csvOf('id,store', 600, (id) => `${id},${id}`),
    // The sales have no ids, so nothing but the import keeps them from being doubled.
    'sales.csv': csvOf('staff', 1200, (line) => String(1 + (line % 600))),
  };

  test('a child alone names its parent, in a few lines', async () => {
    const folder = await createFolder('alone', files);
    const { output } = await run('sales', join(folder, 'sales.csv'));
    expect(output).toContain('1,200 lines have the problem of line 2, including lines 5-1201');
    expect(output).toContain('import staff first');
    expect(output.split('\n').length).toBeLessThan(10);
  });

  test('a missing row in any file stops all files', async () => {
    const folder = await createFolder('dangling', {
      ...files,
      'stores.csv': `${files['stores.csv']}\n601,999`,
    });
    expect(await run(folder)).toEqual({
      code: 1,
      output:
        'dangling/stores.csv:602: manager: 999 does not exist in staff or in staff.csv\nNothing was written: 1 problem\n',
    });
    expect(await countRows('stores', 'staff', 'sales')).toEqual([0, 0, 0]);
  });

  test('the import survives kills in each file, and a failover', async () => {
    const folder = await createFolder('cycle', files);
    const leader = await cluster().waitForLeader();
    // Each attempt first repeats the batch whose reply the attempt before it has missed.
    for (const replies of [2, 2, 2]) {
      const gate = await holdReplies(cluster(), leader, replies);
      const command = launch(folder);
      await gate.isHolding();
      command.signal('SIGKILL');
      await command.exit();
      await gate.allow(100);
    }

    const gate = await holdReplies(cluster(), leader, 1);
    const command = launch(folder);
    await gate.isHolding();
    await cluster().kill(leader);
    const code = await command.exit();
    expect(code, command.output).toBe(0);
    await cluster().restart(leader);

    expect(command.output).toContain('3 files: Imported 2,400 rows: 2,400 added');
    expect(await countRows('stores', 'staff', 'sales')).toEqual([600, 600, 1200]);
    const haveManagers =
      'return box.space.stores:pairs():all(function(store) return store.manager_id == 601 - store.id end)';
    expect(await evaluate(haveManagers)).toBe(true);
    expect((await readdir(folder)).filter((name) => name.endsWith('.import'))).toEqual([
      'sales.csv.sales.import',
    ]);
  });
});
