import { beforeAll, expect, onTestFinished, test } from 'vitest';
import { waitFor } from '../../../tools/testkit/wait-for.js';
import { callerOf } from '../../support/callers.js';
import { existing, fieldsOf } from '../../support/existing-spaces.js';
import { startGateway } from '../../support/gateway.js';
import { needs } from '../../support/needs.js';
import { patience, useProject } from './project.js';

/* Stored rows that do not meet a new constraint. Each test continues the one before. */

const declare = (keys: Readonly<Record<string, object>> = {}) => ({
  books: { fields: fieldsOf('id:unsigned code:string pages:unsigned? price:decimal?', keys) },
  shelves: { fields: fieldsOf('id:unsigned') },
  racks: { fields: fieldsOf('id:unsigned') },
  boxes: { fields: fieldsOf('id:unsigned place_id:unsigned', { place_id: { references: 'shelves' } }) },
});
const unique = declare({ code: { unique: true } });

const project = useProject(declare(), {
  names: ['a1'],
  settings: { rebuild_min_rows: 1 },
  expectedErrors: /spaces\.books/,
});
const { cluster, command, lua, plan, release, save } = project;

beforeAll(async () => {
  await lua(`box.space.books:insert({1, 'A', 100}) box.space.books:insert({2, 'A'})
    box.space.shelves:insert({1}) box.space.racks:insert({1}) box.space.racks:insert({2}) box.space.boxes:insert({7, 1})
    local visits = box.schema.space.create('visits', {format = {{'id', 'unsigned'}, {'shelf_id', 'unsigned'}}})
    visits:create_index('id')
    visits:create_index('shelf_id', {parts = {'shelf_id'}, unique = false})
    for id, shelf_id in ipairs({1, 9, 1}) do visits:insert({id, shelf_id}) end`);
});

test('a release does not end with a bare "Released" while rows violate a limit', async () => {
  const output = await release(declare({ pages: { max: 50 } }));
  expect(output).toMatch(/^Released \w+, but stored rows violate a constraint/m);
});

const books = (lines: string, keys: Readonly<Record<string, object>>, more: object = {}) => ({
  books: {
    fields: fieldsOf(`id:unsigned code:string pages:unsigned? price:decimal? ${lines}`.trim(), keys),
    ...more,
  },
});
const boxes = (place: object) => ({ fields: fieldsOf('id:unsigned place_id:unsigned', { place_id: place }) });
const toRooms = boxes({ references: 'rooms' });
const rooms = (...rows: readonly object[]) => ({ fields: fieldsOf('id:unsigned'), rows });
const visits = (keys: Readonly<Record<string, object>> = {}) => ({
  visits: existing(fieldsOf('id:unsigned shelf_id:unsigned', keys)),
});

const readHash = () => lua(`return require('records.releases.active').hash`);

test.each([
  ['a unique key', unique, 'code is unique, but rows 1 and 2 have equal values'],
  [
    'a unique key with a new field that has a default',
    books('shop:string', { shop: { default: 'main' } }, { unique: [['code', 'shop']] }),
    'code with shop is unique, but rows 1 and 2 have equal values',
  ],
  ['a reference', { boxes: boxes({ references: 'boxes' }) }, 'place_id of row 7 refers to no row of boxes'],
  [
    'a new reference with a default',
    books('rack_id:unsigned', { rack_id: { references: 'racks', default: 9 } }),
    'rack_id of rows 1 and 2 refers to no row of racks',
  ],
  [
    'a reference to a new space',
    { boxes: toRooms, rooms: rooms({ id: 2 }) },
    'place_id of row 7 refers to no row of rooms',
  ],
  [
    'a reference in the space of another program',
    visits({ shelf_id: { references: 'shelves' } }),
    'shelf_id of row 2 refers to no row of shelves',
  ],
  [
    'a unique key in the space of another program',
    visits({ shelf_id: { unique: true } }),
    'shelf_id is unique, but rows 1 and 3 have equal values',
  ],
])('a release is refused if stored rows violate %s', async (_, spaces, message) => {
  const formerHash = await readHash();
  await save(spaces);
  expect(await command('release')).toEqual({ code: 1, output: expect.stringContaining(message) });
  expect(await readHash()).toBe(formerHash);
});

test('a reference can lead to the initial rows of a new space', async () => {
  expect(await plan({ boxes: toRooms, rooms: rooms({ id: 1 }) })).toMatchObject({ code: 0 });
});

const booksInRacks = (keys: object) =>
  books(
    'rack_id:unsigned?',
    { rack_id: { references: 'racks', ...keys } },
    { unique: [['code', 'rack_id']] },
  );

test('a default is refused if it would make rows equal in a unique key, or refer to no row', async () => {
  await release(booksInRacks({}));
  const { code, output } = await plan(booksInRacks({ is_nullable: false, default: 9 }));
  expect(code).toBe(1);
  expect(output).toContain('code with rack_id is unique, but rows 1 and 2 have equal values');
  expect(output).toContain('rack_id of rows 1 and 2 refers to no row of racks');
});

test('duplicates in a key that is stored already stop no release, which still tells of them', async () => {
  await save(unique);
  await cluster().storeDeclaration();
  expect(await release(unique)).toMatch(/^Released \w+, but the spaces do not match the file/m);
});

test('a plan announces no build of a unique index that duplicates prevent', async () => {
  const { output } = await plan(unique);
  expect(output).not.toMatch(/rebuild the space|build the index/);
  expect(output).toMatch(/rows 1 and 2 have equal values.*the leader builds the index code_unique/s);
});

test('a plan announces the rebuild once the duplicates are corrected', needs('Tarantool 3'), async () => {
  await release(declare({ code: { index: true } }));
  await lua(`box.space.books:update(2, {{'=', 2, 'B'}})`);
  expect((await plan(unique)).output).toMatch(/build the index code_unique.*rebuild the space/s);
});

test('a reference that gets another target protects that target at once, and cascades only from it', async () => {
  const keys = { place_id: { references: 'racks', on_remove: 'cascade' } };
  await save({ boxes: { fields: fieldsOf('id:unsigned place_id:unsigned', keys) } });
  await cluster().storeDeclaration();
  // The gateway of the project keeps the former file, so the former reference stays stored.
  const gateway = await startGateway(cluster());
  onTestFinished(() => gateway.stop());
  const caller = callerOf(gateway.url);
  expect(await caller.codesOf('mutation { removeShelf(input: { id: 1 }) { bookmark } }')).toEqual([
    'SHELF_IN_USE',
  ]);
  expect(await caller.codesOf('mutation { removeRack(input: { id: 1 }) { bookmark } }')).toEqual([]);
  expect(await lua('return box.space.boxes:len()')).toBe(0);
});

test('after a start with a required field, the error of a row without a value names the row and the remedy', async () => {
  await save(declare({ pages: { is_nullable: false }, price: { is_nullable: false } }));
  await cluster().kill('a1');
  await cluster().restart('a1');
  const hasReported = `return #require('records.schema.schema').problems() > 0`;
  await waitFor('the leader has checked the rows', () => lua(hasReported), patience);
  const gateway = await startGateway(cluster());
  onTestFinished(() => gateway.stop());
  const caller = callerOf(gateway.url);
  for (const { field, id } of [
    { field: 'pages', id: 2 },
    { field: 'price', id: 1 },
  ]) {
    const { errors } = await caller.post(`{ books { nodes { ${field} } } }`);
    expect(errors?.[0]).toMatchObject({
      message: `The stored value of ${field} is missing in the row ${id} of books, but the field is required: set it there`,
      extensions: { code: 'INVALID_STORED_VALUE' },
    });
  }
  await gateway.ask('mutation { updateBook(input: { id: 2, pages: 1 }) { bookmark } }');
  expect((await caller.post('{ books { nodes { pages } } }')).errors).toBeUndefined();
});
