import { expect, test } from 'vitest';
import { KeyIndex } from '../../../src/import-export/import/key-index.js';
import { findField, findSpace } from '../../../src/records/model/space.js';
import { declare } from '../../support/spaces.js';

const fields = [
  { name: 'id', type: 'unsigned' },
  { name: 'exact', type: 'string' },
  { name: 'name', type: 'string', collation: 'unicode_ci' },
  { name: 'price', type: 'decimal' },
];
const space = findSpace('items', declare({ items: { fields } }));
const indexOf = (first: string, ...others: readonly string[]) =>
  new KeyIndex([findField(first, space), ...others.map((name) => findField(name, space))]);

test('each of many values keeps its first line while the index grows', () => {
  const index = indexOf('id');
  const ids = Array.from({ length: 5_000 }, (_, at) => at + 1);
  expect(ids.filter((id) => index.add([id], id) !== id)).toEqual([]);
  expect(ids.filter((id) => index.add([id], 99_999) !== id)).toEqual([]);
  expect(index.findLine([5_001])).toBeNull();
});

test.each([
  ['price', '1.5', '1.50', 1],
  ['name', 'Köln', 'KOLN', 1],
  ['name', 'мой', 'мои', 2],
  ['exact', 'Köln', 'köln', 2],
])('%s: after %s, the first line of %s is %d', (field, first, second, line) => {
  const index = indexOf(field);
  index.add([first], 1);
  expect(index.add([second], 2)).toBe(line);
});

test('the parts of a key do not run together', () => {
  const index = indexOf('exact', 'name');
  index.add(['ab', 'c'], 1);
  expect(index.findLine(['a', 'bc'])).toBeNull();
  index.add(['a\0b', 'c'], 2);
  expect(index.findLine(['a', 'b\0c'])).toBeNull();
});
