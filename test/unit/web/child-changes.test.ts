import { parse, validate } from 'graphql';
import { expect, test } from 'vitest';
import { ApiError } from '../../../web/console/graphql/response.js';
import { buildChildrenQuery } from '../../../web/console/graphql/row-queries.js';
import {
  type ChildChange,
  type ChildChanges,
  listConflictingNames,
  rebaseChildChanges,
  selectShownChildren,
  withChildChange,
} from '../../../web/console/state/child-changes.js';
import { assignErrorToFamily, findChildLists, parseFamily } from '../../../web/console/state/child-forms.js';
import { describeOrders, schema } from './order-spaces.js';

function buildFamily(changes: ChildChanges, ...missing: readonly string[]) {
  const { orders, described } = describeOrders(...missing);
  const lists = findChildLists(orders, described, 'update');
  return { space: orders, form: { row: { id: '1' }, edits: {} }, lists, children: {}, changes };
}

const { space: orders, lists } = buildFamily({}, 'margins:read');
const [items] = lists;
if (items === undefined) throw new Error('Orders have no items');

const item = (product: string, quantity = 1) => ({ id: `1:${product}`, product, quantity });
const removal = (product: string): ChildChange => ({ row: item(product), edits: {}, isRemoved: true });
const update = (product: string): ChildChange => ({
  row: item(product),
  edits: { quantity: { text: '5', seen: 1 } },
  isRemoved: false,
});

test('the lists of a form follow the keys and the permissions', () => {
  expect(lists).toMatchObject([
    { name: 'items', isOwned: true, can: { add: true, update: true, remove: true } },
    { name: 'tags', isOwned: false, can: { add: true, update: false, remove: true } },
  ]);
  expect(buildFamily({}, 'items:write').lists.map(({ name }) => name)).toEqual(['tags']);
  expect(lists.flatMap((list) => validate(schema, parse(buildChildrenQuery(orders, list).text)))).toEqual([]);
});

test('an update expects the edited values, and a removal all values that the user may read', () => {
  const tags = [{ row: { id: 'new:1', name: 'new' }, edits: {}, isRemoved: true }];
  const family = buildFamily({ items: [update('a'), removal('b')], tags }, 'margins:read');
  expect(parseFamily(family).input).toEqual({
    id: '1',
    expected: {},
    items: {
      update: [{ id: '1:a', quantity: 5, expected: { quantity: 1 } }],
      remove: [{ id: '1:b', expected: { quantity: 1 } }],
    },
    tags: { remove: [{ id: 'new:1' }] },
  });
});

test('more removals than a mutation takes are refused with the limit', () => {
  const removals = Array.from({ length: 101 }, (_, index) => removal(String(index)));
  expect(parseFamily(buildFamily({ items: removals })).problems['']).toContain('remove at most 100 items');
  expect(parseFamily(buildFamily({ items: removals.slice(1) })).problems).toEqual({});
});

test.each([
  ['BAD_USER_INPUT', 'update[1].quantity', 'is too large', { 'items[#1%3Ac].quantity': 'Is too large.' }],
  ['ITEM_IN_USE', 'remove[0].id', 'is still in use', { 'items[#1%3Ab]': 'This item is still in use.' }],
  [
    'ITEM_FORBIDDEN',
    'update[0]',
    'is not allowed',
    { 'items[#1%3Aa]': 'You are not allowed to make this change. Nothing was changed.' },
  ],
  [
    'ITEM_NOT_FOUND',
    'update[0].id',
    'does not exist',
    {
      '': 'Nothing was saved, because a row was changed in the meantime.',
      'items[#1%3Aa]': 'This item does not exist.',
    },
  ],
])('%s of %s is shown at its child', (code, path, reason, expected) => {
  const family = buildFamily({ items: [update('a'), removal('b'), update('c')] });
  const error = new ApiError('Refused', { code, field: `input.items.${path}`, reason, retryable: false });
  expect(assignErrorToFamily(family, error)).toEqual(expected);
});

test('taking back a removal keeps the edits of the child, or leaves no change', () => {
  expect(withChildChange([{ ...update('a'), isRemoved: true }], update('a'))).toEqual([update('a')]);
  expect(withChildChange([removal('a')], { ...removal('a'), isRemoved: false })).toEqual([]);
});

test('a changed child stays in sight, whatever the search and the limit', () => {
  const rows = ['lamp', 'desk', 'red desk', 'old desk'].map((product) => item(product));
  const changes = [removal('gone'), update('lamp')];
  const { shown, hiddenCount } = selectShownChildren(items.space, {
    rows,
    changes,
    search: 'DESK',
    limit: 1,
  });
  expect([shown.map(({ row }) => row.id), hiddenCount]).toEqual([['1:lamp', '1:desk', '1:gone'], 2]);
});

test('after a conflict, changes expect the current values, and an edited child that is gone is added again', () => {
  const changes = [update('changed'), update('same'), update('gone'), removal('removed')];
  const rows = [item('changed', 9), item('same')];
  expect(rebaseChildChanges(items, changes, { rows, isComplete: true })).toMatchObject({
    changes: [
      { edits: { quantity: { text: '5', seen: 9 } }, conflict: 'Changed in the meantime. Quantity: 9.' },
      update('same'),
    ],
    readded: [{ product: { text: 'gone' }, quantity: { text: '5' } }],
  });
});

test('a child beyond the loaded children is not added again', () => {
  expect(rebaseChildChanges(items, [update('far')], { rows: [], isComplete: false }).readded).toEqual([]);
});

test('a child that was moved to another parent is not added again', () => {
  const current = { rows: [], isComplete: true, outsideRows: [item('moved')] };
  expect(rebaseChildChanges(items, [update('moved')], current)).toMatchObject({
    changes: [{ conflict: 'This item was moved elsewhere.' }],
    readded: [],
  });
});

test('only an edit whose stored value has changed is a conflict', () => {
  const edits = { a: { text: 'x', seen: 1 }, b: { text: 'y', seen: 1 } };
  expect(listConflictingNames(edits, { ...edits, b: { text: 'y', seen: 2 } })).toEqual(['b']);
});
