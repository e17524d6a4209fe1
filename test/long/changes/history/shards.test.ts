import { expect, test } from 'vitest';
import { fieldsOf } from '../../../support/existing-spaces.js';
import { useShardedCluster } from '../../../support/sharded-cluster.js';
import { useShop } from './shop.js';

const cluster = useShardedCluster({
  spaces: {
    owners: { fields: fieldsOf('id:unsigned name:string') },
    folders: {
      sharding_key: ['id'],
      fields: fieldsOf('id:unsigned parent_id:unsigned? owner_id:unsigned?', {
        parent_id: { references: 'folders' },
        owner_id: { references: 'owners' },
      }),
    },
  },
});
const { as, send, command } = useShop(() => cluster().nodes, '{ folderHistory { nextCursor } }');
const write = (sub: string, name: string, input: string) =>
  send(sub, `mutation { ${name}(input: { ${input} }) { bookmark } }`);
const folders = async () =>
  (await send('ann', '{ folders { nodes { id parentId ownerId } } }')).folders.nodes;
/** On both shards in turn. Each is the parent of the next. */
const ids = [1, 28, 2, 29];

async function moveAway(id: number): Promise<void> {
  const owner = await cluster().ownerOf(id + 1);
  await cluster().moveBucket(id + 1, cluster().shards.find((shard) => shard !== owner) ?? '');
}

test('the pages of a history have the changes of all shards in order', async () => {
  expect(await cluster().ownerOf(2)).not.toBe(await cluster().ownerOf(29));
  await write('ann', 'addOwner', 'id: 1, name: "Ada"');
  for (const [place, id] of ids.entries())
    await write('ann', 'addFolder', `id: ${id}, parentId: ${ids[place - 1] ?? null}, ownerId: 1`);
  const query =
    'query ($after: String) { page: folderHistory(first: 3, after: $after) { nodes { id } nextCursor } }';
  const { page: first } = await send('ann', query);
  const { page: second } = await send('ann', query, { after: first.nextCursor });
  expect([...first.nodes, ...second.nodes].map(({ id }) => Number(id))).toEqual(ids.toReversed());
  expect(second.nextCursor).toBeNull();
});

test('undo keeps references across shards, and names a row whose bucket has moved', async () => {
  const before = await folders();
  for (const id of ids.toReversed()) await write('bob', 'removeFolder', `id: ${id}`);
  expect((await command('undo folders 28 --since 1h --subject bob --apply')).output).toContain(
    'its parent_id would refer to no row',
  );
  await moveAway(29);
  expect((await command('undo folders --since 1h --subject bob --apply')).output).toContain(
    'folders 29 stays: its bucket has moved',
  );
  expect(await folders()).toEqual(before.slice(0, 3));
  expect((await command('undo folders 1 --since 1h --subject ann --apply')).output).toContain(
    'other rows refer to it: see folders',
  );
});

test('erase finds the stored result that has moved with its bucket', async () => {
  const add = 'mutation { addFolder(input: { id: 5, idempotencyKey: "five" }) { bookmark } }';
  await send('ann', add);
  await moveAway(5);
  await write('ann', 'removeFolder', 'id: 5');
  expect((await command('erase folders 5')).output).toContain('Erased 2 changes');
  expect(await (await as('ann', 'salaries:read')).codesOf(add)).toEqual(['RESULT_ERASED']);
  expect(await command('erase owners 7')).toMatchObject({ code: 0 });
});
