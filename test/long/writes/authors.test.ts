import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { beforeAll, beforeEach, expect, onTestFinished, test } from 'vitest';
import { writeOperations } from '../../../tools/testkit/private-config.js';
import { waitForSchema } from '../../../tools/testkit/wait-for-schema.js';
import { waitFor } from '../../../tools/testkit/wait-for.js';
import { upload } from '../../cluster/import-export/imports.js';
import { run } from '../../support/adopted.js';
import { configWith, startWithTokens, type Caller } from '../../support/callers.js';
import { useCluster, withSettings } from '../../support/cluster.js';
import { fieldsOf } from '../../support/existing-spaces.js';
import { startGateway } from '../../support/gateway.js';

/* A claim in `on_update`, for the ways to write that cluster/cases/authors.yaml cannot reach. */

const declare = (authorKeys: object) => ({
  notes: {
    fields: fieldsOf('id:unsigned text:string? parent_id:unsigned? updated_by:string? owner:string?', {
      owner: { default: { claim: 'sub' } },
      parent_id: { references: 'notes' },
      updated_by: authorKeys,
    }),
    rows: [[1], [2]],
  },
});
const operations = `
import { mutation, t, task } from 'employee-gateway';
const writes = ['notes'];
export const edit = mutation({ returns: t.string, writes, rows: 'all', permission: [] }, async (_, db) => {
  db.notes.update(1, { text: 'edited' });
  const count = await db.notes.count({ updatedBy: { eq: 'ann' } });
  return count + ' by ' + (await db.notes.get(1)).updatedBy;
});
export const forge = mutation({ returns: t.id, writes }, (_, db) => {
  db.notes.update(1, { text: 'forged', updatedBy: 'bob' });
  return db.notes.add({ id: 10, updatedBy: 'bob' });
});
export const tidy = task({ as: 'task', writes }, (_, db) => void db.notes.update(1, { text: 'tidy' }));
export const askToTidy = mutation({ returns: t.boolean, writes }, (_, db) => {
  tidy.enqueue(db, {});
  return true;
});`;

const cluster = useCluster({
  names: ['n1'],
  adjust: withSettings({ spaces: declare({}) }),
});
let ann: Caller;
let eve: Caller;
let joe: Caller;
let startedAt: string;

const update = (fields: string) => `mutation { updateNote(input: { id: 1, ${fields} }) { bookmark } }`;
const readAuthor = async (id = 1) =>
  (await cluster().evaluate('n1', 'return box.space.notes:get(...).updated_by', id)) ?? null;

async function runCommand(...words: readonly string[]): Promise<void> {
  const { code, output } = await run(words, { CLUSTER_CONFIG: cluster().definition.path });
  expect(code, output).toBe(0);
}

beforeAll(async () => {
  await waitForSchema(cluster());
  await cluster().reconfigure(withSettings({ spaces: declare({ on_update: { claim: 'sub' } }) }));
  await runCommand('release');
  startedAt = new Date().toISOString();
  await writeOperations(cluster().definition.path, operations);
  const gateway = await startWithTokens(cluster());
  ann = await gateway.as({ sub: 'ann' });
  eve = await gateway.as({ sub: 'eve' });
  joe = await gateway.as({ sub: 'joe' });
  return () => gateway.stop();
});
beforeEach(async () => {
  await eve.post(update('text: "first"'));
  expect(await readAuthor()).toBe('eve');
});

test('custom code sees the author before the commit', async () => {
  expect(await ann.post('mutation { edit }')).toMatchObject({ data: { edit: '1 by ann' } });
  expect(await readAuthor()).toBe('ann');
});

test('neither a client nor custom code can name another author', async () => {
  expect(await ann.codesOf(update('updatedBy: "bob"'))).toEqual(['GRAPHQL_VALIDATION_FAILED']);
  expect(await ann.codesOf('mutation { forge }')).toEqual([]);
  expect([await readAuthor(), await readAuthor(10)]).toEqual(['ann', null]);
});

test('a task clears the author', async () => {
  expect(await ann.codesOf('mutation { askToTidy }')).toEqual([]);
  await waitFor('the author is cleared', async () => (await readAuthor()) === null);
});

test('a client without a token clears the author', async () => {
  const gateway = await startGateway(cluster());
  onTestFinished(() => gateway.stop());
  await gateway.ask(update('text: "second"'));
  expect(await readAuthor()).toBeNull();
});

test('a gateway with the file from before on_update clears the author', async () => {
  const gateway = await startGateway(cluster(), { CLUSTER_CONFIG: await configWith(cluster(), declare({})) });
  onTestFinished(() => gateway.stop());
  await gateway.ask(update('updatedBy: "bob"'));
  expect(await readAuthor()).toBeNull();
});

test('an import over HTTP stores the caller, and skips the column', async () => {
  const response = await fetch(new URL('/import/notes.csv?by=id', ann.url), {
    method: 'POST',
    headers: { ...ann.headers, 'content-type': 'text/csv' },
    body: 'id,text,updatedBy\n1,imported,bob\n20,imported,bob',
  });
  expect(response.status, await response.text()).toBe(200);
  expect([await readAuthor(), await readAuthor(20)]).toEqual(['ann', null]);
});

test.each(['upsert&dry-run', 'upsert'])(
  'an import says how many empty cells get the claim of the caller: %s',
  async (options) => {
    expect(await upload(eve, `notes.csv?${options}`, 'id,owner\n2,\n21,\n22,eve\n23,')).toMatchObject({
      warnings: [expect.stringContaining('owner is empty in 2 of the new rows')],
    });
  },
);

test('the command import keeps the authors of new rows, and clears that of a row that only gets a reference', async () => {
  const file = join(cluster().directory, 'notes.csv');
  await writeFile(file, 'id,parentId,updatedBy\n1,31,bob\n30,31,bob\n31,,bob');
  await runCommand('import', 'notes', file, '--by', 'id');
  expect([await readAuthor(), await readAuthor(30)]).toEqual([null, 'bob']);
});

test('the command import keeps the authors of unchanged rows, also in a cycle of references', async () => {
  const rows = [
    [40, 'a', null, 'bob'],
    [41, 'a', 42, 'bob'],
    [42, 'a', 41, 'bob'],
    [43, 'a', null, 'bob'],
  ];
  await cluster().evaluate('n1', 'for _, row in ipairs(...) do box.space.notes:insert(row) end', rows);
  const file = join(cluster().directory, 'unchanged.csv');
  const importLines = async (lines: string) => {
    await writeFile(file, `id,text,parentId\n${lines}`);
    await runCommand('import', 'notes', file, '--upsert');
    return Promise.all([40, 41, 42, 43].map(readAuthor));
  };
  expect(await importLines('40,a,\n41,a,42\n42,a,41\n43,b,')).toEqual(['bob', 'bob', 'bob', null]);
  expect(await importLines('40,a,41\n41,a,40')).toEqual([null, null, 'bob', null]);
});

test('a removed row comes back with its author', async () => {
  expect(await ann.codesOf('mutation { removeNote(input: { id: 1 }) { bookmark } }')).toEqual([]);
  await runCommand('undo', 'notes', '--since', startedAt, '--kind', 'removed', '--apply');
  expect(await readAuthor()).toBe('eve');
});

test.each([
  ['restores the former author', 50, 'eve', 'eve'],
  ['clears a former author that is invalid', 51, 'e'.repeat(5000), null],
])('undo of an update %s', async (_name, id, former, expected) => {
  await cluster().evaluate('n1', 'box.space.notes:insert(...)', [id, 'a', null, former]);
  expect(
    await joe.codesOf(`mutation { updateNote(input: { id: ${id}, text: "mistake" }) { bookmark } }`),
  ).toEqual([]);
  await runCommand('undo', 'notes', `${id}`, '--since', startedAt, '--subject', 'joe', '--apply');
  expect(await readAuthor(id)).toBe(expected);
});

test('a gateway with the former file stores the author after the field is renamed', async () => {
  const spaces = declare({ name: 'editor', renamed_from: 'updated_by', on_update: { claim: 'sub' } });
  await cluster().reconfigure(withSettings({ spaces }));
  await cluster().kill('n1', 'SIGTERM');
  await cluster().restart('n1');
  await waitForSchema(cluster());
  expect(await ann.post('mutation { edit }')).toMatchObject({ data: { edit: '1 by ann' } });
});
