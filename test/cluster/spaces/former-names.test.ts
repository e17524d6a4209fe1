import { mkdir, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { waitFor } from '../../../tools/testkit/wait-for.js';
import { startWithTokens, type Caller, type GatewayWithTokens } from '../../support/callers.js';
import { useCluster, withSettings } from '../../support/cluster.js';

/* Requests and operations that were written before the renames of this declaration. */

const id = { name: 'id', type: 'unsigned' };
const spaces = {
  shelves: { renamed_from: 'racks', singular: 'rack', plural: 'racks', fields: [id], rows: [[1], [2]] },
  memos: {
    renamed_from: 'notes',
    fields: [
      id,
      { name: 'text', type: 'string', unique: true, renamed_from: 'body' },
      { name: 'view_count', type: 'unsigned', default: 0, renamed_from: 'hit_count' },
      { name: 'shelf_id', type: 'unsigned', references: 'shelves', renamed_from: 'place_id' },
    ],
    rows: [
      [1, 'x', 5, 1],
      [2, 'y', 7, 2],
    ],
  },
};
const operations = `
import { field, mutation, query, t } from 'employee-gateway';
const reads = { returns: t.json, cost: 500, permission: [] };
const writes = { args: { id: t.id }, returns: t.json, writes: ['notes'], permission: [] };
const texts = ({ notes }) => notes.map(({ body, hitCount }) => body + hitCount);
export const shout = field('memos', { returns: t.string, permission: [] }, (rows) => rows.map(({ text }) => text + '!'));
export const whisper = field('notes', { returns: t.string, permission: [] }, (rows) => rows.map(({ body }) => body + '.'));
export const readAll = query(reads, async (_, db) => [
  { ...(await db.notes.get(1)) }.body,
  (await db.memos.find({ filter: { place: { id: { eq: 2 } } }, orderBy: 'body' })).map(({ hitCount }) => hitCount),
  await db.racks.count({ memos: { body: { eq: 'x' } } }),
  (await db.notes.groups({ by: ['placeId'], sum: ['hitCount'] })).map(({ by, sum }) => [by.placeId, Number(sum.hitCount)]),
]);
export const writeAll = mutation(writes, ({ id }, db) => {
  db.notes.add({ id, body: 'a', placeId: 1 });
  db.memos.update(id, { body: 'b' }, { expected: { body: 'a' }, increment: { hitCount: 2 } });
  db.notes.upsert({ body: 'b', hitCount: 3, placeId: 1 }, { by: 'body' });
}, texts);
const copying = (change) => mutation(writes, async ({ id }, db) => db.notes.update(id, { ...(await db.notes.get(id)), ...change }), texts);
export const byFormer = copying({ body: 'former' });
export const byPresent = copying({ text: 'present' });`;

const cluster = useCluster({ names: ['a1'], adjust: withSettings({ spaces }) });
let gateway: GatewayWithTokens;
let client: Caller;

beforeAll(async () => {
  await mkdir(join(cluster().directory, 'operations'));
  await writeFile(join(cluster().directory, 'operations/own.js'), operations);
  gateway = await startWithTokens(cluster());
  client = await gateway.as({ sub: 'ann' }, 'history:view');
  await waitFor(
    'the spaces are served',
    async () => (await client.codesOf('{ memoHistory { nextCursor } }')).length === 0,
  );
});
afterAll(() => gateway.stop());

async function exportText(file: string, parameters: Record<string, string>): Promise<string> {
  const url = new URL(`/export/${file}?${new URLSearchParams(parameters).toString()}`, client.url);
  return (await fetch(url, { headers: client.headers })).text();
}

test.each([
  ['memos.jsonl', { filter: '{"body":{"eq":"x"}}', columns: 'text' }, '{"text":"x"}\n'],
  [
    'notes.jsonl',
    { filter: '{"not":{"place":{"id":{"eq":"1"}}}}', columns: 'body,hit_count' },
    '{"body":"y","hitCount":7}\n',
  ],
  [
    'memos.jsonl',
    { 'order-by': '{"field":"BODY","direction":"DESC"}', columns: 'id' },
    '{"id":"2"}\n{"id":"1"}\n',
  ],
  ['racks.jsonl', { filter: '{"notes":{"hitCount":{"gt":5}}}' }, '{"id":"2"}\n'],
])('an export of %s takes former names: %j', async (file, parameters, text) => {
  expect(await exportText(file, parameters)).toBe(text);
});

test('an export refuses a filter with both names of a field', async () => {
  const filter = '{"body":{"eq":"x"},"text":{"eq":"y"}}';
  expect(await exportText('memos.csv', { filter })).toContain(
    'filter.body must not be given together with text',
  );
});

test('the history continues with a cursor of the former space', async () => {
  const first = await client.post('{ noteHistory(first: 1) { nextCursor } }');
  const { nextCursor } = Object(first.data).noteHistory;
  expect(await client.post(`{ memoHistory(after: "${nextCursor}") { nodes { id } } }`)).toEqual({
    data: { memoHistory: { nodes: [{ id: '1' }] } },
  });
});

test('both types of a renamed space have its computed fields', async () => {
  const row = { shout: 'x!', whisper: 'x.' };
  expect(await client.post('{ memo(id: 1) { shout whisper } note(id: 1) { shout whisper } }')).toEqual({
    data: { memo: row, note: row },
  });
});

test('an operation reads by former names', async () => {
  const groups = [
    [1, 5],
    [2, 7],
  ];
  expect(await client.post('{ readAll }')).toEqual({ data: { readAll: ['x', [7], 1, groups] } });
});

test('an import takes former names for its columns and its key', async () => {
  const response = await fetch(new URL('/import/notes.csv?by=body&dry-run', client.url), {
    method: 'POST',
    headers: { ...client.headers, 'content-type': 'text/csv' },
    body: 'body,hitCount,place\nx,6,2\n',
  });
  expect(await response.json()).toMatchObject({ outcome: 'checked', added: 0, updated: 1, problems: [] });
});

test('an operation writes by former names, and changes a copy of a row by either name', async () => {
  expect(await client.post('mutation { writeAll(id: 9) byFormer(id: 9) byPresent(id: 9) }')).toEqual({
    data: { writeAll: ['a0', 'b2', 'b3'], byFormer: ['former3'], byPresent: ['present3'] },
  });
});
