import { afterAll, beforeAll, expect, test } from 'vitest';
import { startWithTokens, type GatewayWithTokens } from '../../support/callers.js';
import { fieldsOf } from '../../support/existing-spaces.js';
import { useShardedCluster } from '../../support/sharded-cluster.js';

/* Only the gateway can evaluate this rule, because the accounts are on one shard. Order 1 belongs to Eve, and its total overflows. */

const spaces = {
  accounts: { fields: fieldsOf('id:unsigned owner:string') },
  orders: {
    sharding_key: ['id'],
    read: { or: [{ account: { owner: { claim: 'sub' } } }, { price: { eq: 0 } }] },
    write: true,
    fields: fieldsOf('id:unsigned account_id:unsigned price:unsigned', {
      account_id: { references: 'accounts' },
    }),
    derived: { total: { multiply: ['price', 'price', 'price'] } },
    rows: [
      [1, 1, 2_000_000_000],
      [2, 2, 2],
      [3, 3, 2],
    ],
  },
};
const cluster = useShardedCluster({ spaces });
let gateway: GatewayWithTokens;

beforeAll(async () => {
  const addAccounts = `for id = 1, 5000 do box.space.accounts:insert({id, ({'eve', 'ann'})[id] or 'bob'}) end`;
  await cluster().evaluate('shard-a', `box.atomic(function() ${addAccounts} end)`);
  gateway = await startWithTokens(cluster().nodes);
});
afterAll(() => gateway?.stop());

const query = `{
  selected: orders { nodes { total } }
  sorted: orders(orderBy: { field: TOTAL }) { nodes { total } }
  filtered: orders(filter: { total: { gt: 0 } }) { totalCount }
  grouped: orders { groups { sum { total } } }
  hidden: order(id: 1) { total }
}`;

test.each([
  { sub: 'ann', accounts: 'one account' },
  { sub: 'bob', accounts: 'thousands of accounts' },
])('the overflow in a hidden row fails no read of a user with $accounts', async ({ sub }) => {
  const caller = await gateway.as({ sub });
  const { data, errors } = await caller.post(query);
  expect(errors).toBeUndefined();
  expect(data).toEqual({
    selected: { nodes: [{ total: '8' }] },
    sorted: { nodes: [{ total: '8' }] },
    filtered: { totalCount: 1 },
    grouped: { groups: [{ sum: { total: '8' } }] },
    hidden: null,
  });
});

test('the overflow in a visible row fails the read', async () => {
  const eve = await gateway.as({ sub: 'eve' });
  expect(await eve.codesOf('{ orders { nodes { total } } }')).toEqual(['LIMIT_EXCEEDED']);
});
