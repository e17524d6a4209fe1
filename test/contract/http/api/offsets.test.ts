import { afterAll, beforeAll, expect, test } from 'vitest';
import { fieldsOf } from '../../../support/existing-spaces.js';
import { FakeRecords } from '../../../support/fakes/fake-records.js';
import { declare } from '../../../support/spaces.js';
import { startGateway, type GatewayUnderTest } from '../gateway-under-test.js';

/* The fake nodes skip no rows, like Tarantool 2.6. */

const fields = fieldsOf('id:unsigned shop:unsigned desk:unsigned total:unsigned till:unsigned', {
  shop: { index: true },
});
const spaces = declare({
  sales: { fields, indexes: [['total', 'shop']] },
  refunds: { fields, read: { shop: { claim: 'shop' } } },
});
const identity = { subject: 'ann', permissions: { has: () => true }, claims: { shop: 1 }, expiresAt: null };

let gateway: GatewayUnderTest;
beforeAll(async () => {
  gateway = await startGateway({
    spaces,
    rows: new FakeRecords(spaces),
    authenticator: { identify: () => identity },
  });
});
afterAll(() => gateway.stop());

const noAdvice = /narrow the filter$/;

test.each([
  ['sales', 'filter: { desk: { eq: 1 } }', /declare index: true for desk in the space sales of config.yaml$/],
  ['sales', 'orderBy: { field: TILL }', 'declare index: true for till'],
  [
    'sales',
    'filter: { desk: { eq: 1 }, shop: { gt: 1 } }, orderBy: { field: SHOP }',
    'indexes: [[desk, shop]]',
  ],
  ['sales', 'filter: { desk: { lt: 9 } }', /index: true for desk .*, and sort by desk$/],
  ['sales', 'filter: { shop: { in: [1, 2] } }', /rows: sort by shop$/],
  ['refunds', 'filter: { desk: { eq: 1 } }', 'indexes: [[shop, desk]]'],
  ['sales', '', noAdvice],
  ['sales', 'filter: { shop: { eq: 1 }, total: { eq: 1 } }', noAdvice],
  ['sales', 'filter: { desk: { ne: 1 } }', noAdvice],
  ['sales', 'filter: { desk: { gt: 1 }, total: { gt: 1 } }', noAdvice],
  ['sales', 'filter: { desk: { eq: 1 }, not: { total: { gt: 1 } } }', noAdvice],
])('a large offset of %s(%s) gets the advice %s', async (list, args, advice) => {
  const earlierLog = gateway.logged();
  const { body } = await gateway.post(`{ ${list}(offset: 10001, ${args}) { nodes { id } } }`);
  const message = body.errors?.[0]?.message;
  expect(message).not.toContain('config.yaml');

  // The declaration of an index is for the operator.
  const logged = /"A request has failed: (.*)"/.exec(gateway.logged().slice(earlierLog.length))?.[1];
  expect(logged ?? message).toMatch(advice);
});
