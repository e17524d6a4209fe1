import { expect, test } from 'vitest';
import { buildGatewaySchema } from '../../../src/graphql/build-schema.js';
import { describeSpaces } from '../../../src/records/api/description.js';
import { formatConsoleAddress, parseConsoleAddress } from '../../../web/console/state/address.js';
import { updateAddress } from '../../../web/console/state/outdated-address.js';
import { declare } from '../../support/spaces.js';

const id = { name: 'id', type: 'unsigned' };
const declared = declare({
  orders: {
    fields: [
      id,
      { name: 'total', type: 'decimal', renamed_from: 'amount' },
      { name: 'placed_on', type: 'date', renamed_from: 'day' },
      { name: 'margin', type: 'decimal', permission: 'margins:read' },
      { name: 'customer_id', type: 'unsigned', references: 'customers', renamed_from: 'client_id' },
    ],
  },
  customers: { fields: [id, { name: 'name', type: 'string', renamed_from: 'title' }] },
});
const api = { spaces: declared, schema: buildGatewaySchema(declared) };
const spaces = describeSpaces(api, { has: (permission) => permission !== 'margins:read' });

function update(link: string) {
  const space = spaces.find(({ many }) => many === 'orders');
  if (space === undefined) throw new Error('orders cannot be read');
  const { address, dropped } = updateAddress({ spaces, space, address: parseConsoleAddress(`#${link}`) });
  return { link: decodeURIComponent(formatConsoleAddress(address).slice(1)), dropped };
}

test.each([
  'order=TOTAL&direction=DESC&thenBy=PLACED_ON-DESC&page=3&columns=id,total&customer.name-contains=',
  'groups=*&measure=sum-TOTAL&after=cursor&total-gte=invalid',
])('the current link %s stays as it is', (link) => {
  expect(update(link)).toEqual({ link, dropped: [] });
});

test.each([
  ['order=AMOUNT&thenBy=DAY-DESC&page=2', 'order=TOTAL&thenBy=PLACED_ON-DESC&page=2'],
  ['columns=day,amount', 'columns=placedOn,total'],
  ['groups=DAY_MONTH&measure=sum-AMOUNT', 'groups=PLACED_ON_MONTH&measure=sum-TOTAL'],
  ['amount-gte=5&clientId-eq=1&client.title-eq=Ada', 'total-gte=5&customerId-eq=1&customer.name-eq=Ada'],
])('the former names in %s are replaced without a notice', (old, link) => {
  expect(update(old)).toEqual({ link, dropped: [] });
});

test.each([
  ['order=LONG_GONE&direction=DESC&thenBy=TOTAL&after=cursor&page=4', '', 'sort order by “Long gone”'],
  ['order=MARGIN&total-gte=5', 'total-gte=5', 'sort order by “Margin”'],
  ['order=TOTAL&direction=UP', '', 'direction UP'],
  ['order=TOTAL&thenBy=GONE-DESC', 'order=TOTAL', 'second order by “Gone”'],
  ['margin-gte=1&total-gte=5&page=2', 'total-gte=5', 'filter on “Margin”'],
  ['customer.gone-eq=1', '', 'filter on “Customer gone”'],
  ['page=2&columns=total,gone', 'page=2&columns=total', 'column “Gone”'],
  ['groups=MARGIN', 'groups=*', 'grouping by “Margin”'],
  ['groups=*&measure=sum-GONE', 'groups=*', 'measure of “Gone”'],
])('%s loses only what is gone or forbidden', (old, link, choice) => {
  expect(update(old)).toEqual({ link, dropped: [choice] });
});
