import { existsSync } from 'node:fs';
import { mkdir, readFile, truncate, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { maxFileBytes } from '../../../src/import-export/import/options.js';
import { bundledProgram } from '../../../tools/testkit/bundled-program.js';
import { waitForSchema } from '../../../tools/testkit/wait-for-schema.js';
import { useCluster, withSettings } from '../../support/cluster.js';
import { fieldsOf } from '../../support/existing-spaces.js';
import { Launched } from '../../support/processes/launched.js';
import { csvOf, holdReplies } from '../../cluster/import-export/imports.js';

const space = { fields: fieldsOf('id:unsigned text:string') };
const kinds = { fields: fieldsOf('id:unsigned text:string', { text: { unique: true } }), rows: [[1, 'A']] };
const cards = {
  fields: fieldsOf('id:unsigned text:string kind_id:unsigned', { kind_id: { references: 'kinds' } }),
};
const people = {
  fields: fieldsOf('id:unsigned text:string boss_id:unsigned?', {
    text: { unique: true },
    boss_id: { references: 'people' },
  }),
};
const cluster = useCluster({
  adjust: withSettings({ spaces: { notes: space, memos: space, posts: space, kinds, cards, people } }),
});

const launch = (...args: readonly string[]) =>
  new Launched([process.execPath, bundledProgram, 'import', ...args], {
    CLUSTER_CONFIG: cluster().definition.path,
    REQUEST_TIMEOUT_MS: '30000',
  });

async function run(...args: readonly string[]) {
  const command = launch(...args);
  return { code: await command.exit(), output: command.output };
}

/** Its rows have no id, so nothing but the import keeps them from being doubled. */
async function prepare(name: string, count: number) {
  const [path, leader] = [join(cluster().directory, `${name}.csv`), await cluster().waitForLeader()];
  await waitForSchema(cluster());
  await writeFile(path, csvOf('text', count, String));
  return { path, leader, texts: Array.from({ length: count }, (_, at) => at + 1).join() };
}

const textsIn = async (name: string) =>
  cluster().evaluate(
    await cluster().waitForLeader(),
    `return table.concat(box.space[...]:pairs():map(function(row) return row.text end):totable(), ',')`,
    name,
  );

test('after Ctrl-C the same command goes on, and once it is complete it adds nothing', async () => {
  const { path, leader, texts } = await prepare('notes', 5_000);
  const gate = await holdReplies(cluster(), leader, 0);
  const command = launch('notes', path);
  await gate.isHolding();
  command.signal('SIGINT');
  await gate.allow(100);
  expect(await command.exit()).toBe(1);
  expect(command.output).toMatch(/Interrupted.*the same command goes on/);
  expect(await run('notes', path)).toMatchObject({ code: 0, output: expect.stringContaining('5,000 added') });
  expect(await run('notes', path)).toMatchObject({
    code: 0,
    output: expect.stringContaining('imported already'),
  });
  expect(await textsIn('notes')).toBe(texts);
});

test('after a kill it goes on too, but asks about a batch that the nodes can have forgotten', async () => {
  const { path, leader, texts } = await prepare('memos', 1_600);
  const state = `${path}.memos.import`;
  for (const replies of [1, 1]) {
    const gate = await holdReplies(cluster(), leader, replies);
    const command = launch('memos', path);
    await gate.isHolding();
    command.signal('SIGKILL');
    await command.exit();
    await gate.allow(100);
  }
  expect((await run('memos', path, '--decimal', 'comma')).output).toContain(
    'other contents, options or nodes',
  );
  await writeFile(state, (await readFile(state, 'utf8')).replaceAll(/"at":\d+/g, '"at":0'));
  expect((await run('memos', path)).output).toContain(
    'no longer know whether lines 1002 to 1501 were written',
  );
  expect((await run('memos', path, '--resume-at', '1502')).code).toBe(0);
  expect(await textsIn('memos')).toBe(texts);
});

test('problems are printed by line and column, and a file that is too large is not read', async () => {
  const path = join(cluster().directory, 'bad.csv');
  await writeFile(path, 'id,text\n9001,\n');
  const { code, output } = await run('posts', path);
  expect(code).toBe(1);
  expect(output).toContain(`${path}:2: text: A value is required\nNothing was written: 1 problem\n`);
  expect(existsSync(`${path}.posts.import`)).toBe(false);
  await truncate(path, maxFileBytes + 1);
  expect((await run('posts', path)).output).toContain('256 MiB at most');
});

test('a line whose label is found only after the interruption stays skipped, until the next import', async () => {
  const { path, leader } = await prepare('cards', 0);
  await writeFile(
    path,
    csvOf('text,kind.text', 1_100, (at) => `${at},${at === 1 ? 'B' : 'A'}`),
  );
  const gate = await holdReplies(cluster(), leader, 0);
  const command = launch('cards', path, '--skip-invalid');
  await gate.isHolding();
  command.signal('SIGKILL');
  await command.exit();
  await gate.allow(100);
  await cluster().evaluate(leader, `box.space.kinds:insert({ 2, 'B' })`);

  const { output } = await run('cards', path, '--skip-invalid');
  expect(output).toContain(':2: kind.text: "B" was missing in kinds when the import began');
  expect(output).toContain('1,099 added, 0 updated, 1 skipped');
  expect((await run('cards', path, '--skip-invalid')).output).toContain(' 1 added');
  expect(String(await textsIn('cards')).split(',')).toHaveLength(1_100);
});

test('a label means the row that has it after the folder is imported', async () => {
  const folder = join(cluster().directory, 'renamed');
  await mkdir(folder);
  await writeFile(join(folder, 'kinds.csv'), 'id,text\n1,Old\n3,A');
  await writeFile(join(folder, 'cards.csv'), 'id,text,kind.text\n9000,x,A');
  // The full check would refuse the second A, because its rows do not see each other.
  const { code, output } = await run(folder, '--upsert', '--skip-invalid');
  expect(code, output).toBe(0);
  const leader = await cluster().waitForLeader();
  expect(await cluster().evaluate(leader, 'return box.space.cards:get(9000).kind_id')).toBe(3);
});

test('rows without ids that refer to each other are recognized as repeated', async () => {
  const { path } = await prepare('people', 0);
  await writeFile(path, 'text,boss.text\na,b\nb,a');
  await run('people', path);
  await writeFile(path, 'text,boss.text\na,b\nb,a\nc,a');
  expect((await run('people', path, '--repeated', 'skip')).output).toContain('Imported 1 row: 1 added');
});

test('a leader that is killed before its reply doubles nothing', async () => {
  const { path, leader, texts } = await prepare('posts', 1_600);
  const gate = await holdReplies(cluster(), leader, 1);
  const command = launch('posts', path);
  await gate.isHolding();
  await cluster().kill(leader);
  expect(await command.exit(), command.output).toBe(0);
  expect(await textsIn('posts')).toBe(texts);
});
