import { expect, test } from 'vitest';
import { buildGatewaySchema } from '../../../src/graphql/build-schema.js';
import { describeSpaces } from '../../../src/records/api/description.js';
import { findChildLists } from '../../../web/console/state/child-forms.js';
import { listOrphanedInput } from '../../../web/console/state/orphaned-input.js';
import { renameDrafts } from '../../../web/console/state/outdated-drafts.js';
import { declare } from '../../support/spaces.js';

const id = { name: 'id', type: 'unsigned' };
const declared = declare({
  orders: { renamed_from: 'sales', fields: [id, { name: 'total', type: 'decimal', renamed_from: 'amount' }] },
  items: {
    renamed_from: 'lines',
    fields: [
      id,
      { name: 'order_id', type: 'unsigned', references: 'orders' },
      { name: 'price', type: 'decimal', renamed_from: 'unit_price' },
    ],
  },
});
const spaces = describeSpaces(
  { spaces: declared, schema: buildGatewaySchema(declared) },
  { has: () => true },
);
const edit = { text: '12', seen: '10' };

const buildDraft = (total: string, items: string, price: string) => ({
  edits: { [total]: edit, gone: edit },
  children: { [items]: [{ [price]: edit }] },
  changes: { [items]: [{ row: { id: '1', [price]: '10' }, edits: { [price]: edit }, isRemoved: false }] },
});

test('a form and its children follow the renames of spaces and fields', () => {
  const renamed = renameDrafts({ 'sales edit 7': buildDraft('amount', 'lines', 'unitPrice') }, spaces);
  expect(renamed).toEqual({ 'orders edit 7': buildDraft('total', 'items', 'price') });
  expect(renameDrafts(renamed, spaces)).toEqual(renamed);
});

test('unsaved cells under the former and the present name of a space are joined', () => {
  const drafts = {
    'orders cells': { edits: { 'orders total 1': edit } },
    'sales cells': { edits: { 'sales amount a b': edit } },
  };
  expect(renameDrafts(drafts, spaces)).toEqual({
    'orders cells': { edits: { 'orders total 1': edit, 'orders total a b': edit } },
  });
});

test('input for a field or a list that is gone is listed', () => {
  const space = spaces.find(({ many }) => many === 'orders');
  if (space === undefined) throw new Error('orders cannot be read');
  const orphans = listOrphanedInput({
    space,
    form: { row: null, edits: { total: edit, shipFee: edit } },
    lists: findChildLists(space, spaces, 'add'),
    children: { items: [{ price: edit, discount: edit }], notes: [{ text: edit }] },
    changes: { tags: [] },
  });
  expect(orphans).toEqual(['Ship fee “12”', 'Discount “12”', 'Notes']);
});
