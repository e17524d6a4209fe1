import { afterAll, beforeAll, expect, test } from 'vitest';
import { writeOperations } from '../../../../tools/testkit/private-config.js';
import { waitFor } from '../../../../tools/testkit/wait-for.js';
import { startWithTokens, type GatewayWithTokens } from '../../../support/callers.js';
import { fieldsOf } from '../../../support/existing-spaces.js';
import { useShardedCluster } from '../../../support/sharded-cluster.js';

const own = { claim: 'sub' };
const owners = ['ann', 'bob', 'cem', 'dan'];
const read = { owner_id: own };
const spaces = {
  owners: { read: { id: own }, write: true, fields: fieldsOf('id:string'), rows: owners.map((id) => [id]) },
  cards: {
    read,
    remove: { size: { lt: 3 } },
    sharding_key: ['id'],
    write: true,
    fields: fieldsOf('id:unsigned owner_id:string size:integer', {
      owner_id: { references: 'owners', immutable: true },
    }),
  },
  tags: {
    read,
    key: ['card_id', 'name'],
    sharding_key: ['card_id'],
    write: true,
    fields: fieldsOf('card_id:unsigned name:string owner_id:string', {
      card_id: { references: 'cards', same: ['owner_id'], on_remove: 'cascade' },
      owner_id: { references: 'owners' },
    }),
  },
  notices: {
    read,
    sharding_key: ['id'],
    write: true,
    fields: fieldsOf('id:unsigned owner_id:string text:string', { owner_id: { default: own } }),
  },
};
const operations = `
import { mutation, t, task } from 'employee-gateway';
const args = { filter: t.filter('cards') };
const onDone = ({ done, failed }, db) => db.notices.add({ text: done + ' ' + failed });
const each = { space: 'cards', filter: ({ filter }) => filter };
export const removeEach = task({ args, as: 'caller', each, writes: ['cards', 'notices'], onDone }, ({ row }, db) => db.cards.remove(row.id));
export const removeCardsBy = mutation({ args, returns: t.boolean, writes: [] }, (given, db) => {
  removeEach.enqueue(db, given);
  return true;
});`;

const cluster = useShardedCluster({ spaces });
let gateway: GatewayWithTokens;

beforeAll(async () => {
  await writeOperations(cluster().nodes.definition.path, operations);
  gateway = await startWithTokens(cluster().nodes);
});
afterAll(() => gateway?.stop());

test.each(owners)('a task of %s keeps the rules, and reports once, on whichever shard', async (sub) => {
  const user = await gateway.as({ sub });
  for (const size of [1, 2, 3]) {
    const card = `{ ownerId: "${sub}", size: ${size}, tags: [{ name: "a" }] }`;
    const { data, errors } = await user.post<{ addCard: { card: { id: string } } }>(
      `mutation { addCard(input: ${card}) { card { id } } }`,
    );
    expect(errors).toBeUndefined();
    const secondTag = `{ id: ${data?.addCard.card.id}, tags: { add: [{ name: "b" }] } }`;
    expect(await user.codesOf(`mutation { updateCard(input: ${secondTag}) { bookmark } }`)).toEqual([]);
  }
  expect(await user.codesOf('mutation { removeCardsBy(filter: { tags: {} }) }')).toEqual([]);

  const readResult = async () =>
    (await user.post('{ notices { nodes { text } } tags { nodes { ownerId card { size } } } }')).data;
  await waitFor('the task has reported', async () => JSON.stringify(await readResult()).includes('text'), {
    timeoutMs: 30_000,
  });
  const kept = { ownerId: sub, card: { size: 3 } };
  expect(await readResult()).toEqual({
    notices: { nodes: [{ text: '2 1' }] },
    tags: { nodes: [kept, kept] },
  });
});
