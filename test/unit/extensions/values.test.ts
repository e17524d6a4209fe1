import { expect, test } from 'vitest';
import { checkNewRow, checkValuesForRow, parsePassedId } from '../../../src/extensions/database/inputs.js';
import { printSpaceTypes } from '../../../src/extensions/space-types.js';
import { fromPlainRow, toPlainRow } from '../../../src/extensions/values.js';
import { getRowClass } from '../../../src/records/model/row.js';
import { findSpace } from '../../../src/records/model/space.js';
import { spaces } from '../../support/library.js';

test('a value that does not fit throws only when it is read, in a function and in its result', () => {
  const books = findSpace('book', spaces);
  const plain = toPlainRow(books, new (getRowClass(books))(['Emma', 'b', {}, '{"a":1}']));
  for (const row of [plain, fromPlainRow(books, plain)].map(Object)) {
    expect([row.id, row.title, row.details, row.cover]).toEqual(['b', 'Emma', { a: 1 }, null]);
    expect(() => row.pages).toThrow('The stored value of pages does not fit');
  }
});

test('the generated types have a text as the id of a composite key, and require its parts', () => {
  const types = printSpaceTypes(spaces).replaceAll(/\s+/g, ' ');
  expect(types).toContain('Copy { readonly id: string; readonly bookId: string; readonly id_: number;');
  expect(types).toContain("key: 'bookId' | 'id_'; newRow: { bookId: string; id_: number;");
});

test('a write can repeat the key of its row, but no other', () => {
  const copies = findSpace('copies', spaces);
  const id = parsePassedId(copies, 'a%3Ab:1');
  const row = { id: 'a%3Ab:1', bookId: 'a:b', id_: 1 };
  expect([checkValuesForRow(copies, row, id), checkNewRow(copies, row)]).toEqual([row, row]);
  for (const other of [{ id: 'a%3Ab:2' }, { bookId: 'c' }, { id_: 2 }])
    expect(() => checkValuesForRow(copies, other, id)).toThrow('cannot be changed or compared');
  expect(() => checkNewRow(copies, { id: 'a:1' })).toThrow('gets its id from bookId');
});
