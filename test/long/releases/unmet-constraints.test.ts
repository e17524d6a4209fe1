import { beforeAll, expect, onTestFinished, test } from 'vitest';
import { waitFor } from '../../../tools/testkit/wait-for.js';
import { callerOf } from '../../support/callers.js';
import { fieldsOf } from '../../support/existing-spaces.js';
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
const { cluster, lua, plan, release, save } = project;

beforeAll(async () => {
  await lua(`box.space.books:insert({1, 'A', 100}) box.space.books:insert({2, 'A'})
    box.space.shelves:insert({1}) box.space.racks:insert({1}) box.space.racks:insert({2}) box.space.boxes:insert({1, 1})`);
});

test('a release does not end with a bare "Released" while rows violate a limit', async () => {
  const output = await release(declare({ pages: { max: 50 } }));
  expect(output).toMatch(/^Released \w+, but stored rows violate a constraint/m);
});

test('a release does not end with a bare "Released" while a unique key has duplicates', async () => {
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
  await lua(`require('config'):reload()`);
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
      message: `The stored value of ${field} is missing in the row ${id} of books, but the field is required: set it there, or declare is_nullable: true or a default`,
      extensions: { code: 'INVALID_STORED_VALUE' },
    });
  }
  await gateway.ask('mutation { updateBook(input: { id: 2, pages: 1 }) { bookmark } }');
  expect((await caller.post('{ books { nodes { pages } } }')).errors).toBeUndefined();
});
