import { expect, test } from 'vitest';
import { callerOf } from '../../support/callers.js';
import { fieldsOf } from '../../support/existing-spaces.js';
import { useShardedCluster, useShardedGateway } from '../../support/sharded-cluster.js';
import { csvOf, download, linesOf, upload } from './imports.js';

const cluster = useShardedCluster({
  spaces: {
    folders: {
      sharding_key: ['id'],
      fields: fieldsOf('id:unsigned parent_id:unsigned?', { parent_id: { references: 'folders' } }),
    },
    clerks: {
      sharding_key: ['id'],
      fields: fieldsOf('id:unsigned role:string boss_id:unsigned?', { boss_id: { references: 'clerks' } }),
      checks: { has_boss: { or: [{ role: { eq: 'head' } }, { boss_id: { is_null: false } }] } },
    },
    shops: { fields: fieldsOf('id:unsigned code:string', { code: { unique: true } }) },
    visits: {
      sharding_key: ['id'],
      fields: fieldsOf('id:unsigned shop_id:unsigned', { shop_id: { references: 'shops' } }),
    },
    notes: {
      sharding_key: ['tenant'],
      key: ['tenant', 'id'],
      fields: fieldsOf('tenant:string id:uuid text:string'),
    },
  },
});
const gateway = useShardedGateway(cluster, { REQUEST_TIMEOUT_MS: '30000' });

test('rows go to their shards, and can refer to earlier and later rows of the other', async () => {
  const caller = callerOf(gateway().url);
  const file = csvOf('id,parentId', 600, (id) => `${id},${((id * 7) % 600) + 1}`);
  const send = (search = '') =>
    upload(caller, `folders.csv${search}`, file, { 'idempotency-key': `folders${search}` });
  expect(await send()).toMatchObject({ added: 600, problems: [] });
  expect(await send()).toMatchObject({ added: 600, problems: [] });
  expect(await send('?upsert')).toMatchObject({ updated: 600, problems: [] });
  expect(linesOf(await download(caller, 'folders.csv'))).toEqual(file.split('\n').slice(1));
  for (const shard of cluster().shards)
    expect(await cluster().evaluate(shard, 'return box.space.folders:len()')).toBe(300);
});

test('the check finds keys on all shards', async () => {
  const caller = callerOf(gateway().url);
  const file = csvOf('tenant,id,text', 40, (at) => `t${at},${crypto.randomUUID()},note`);
  expect(await upload(caller, 'notes.csv', file)).toMatchObject({ added: 40, problems: [] });
  expect(await upload(caller, 'notes.csv', file)).toMatchObject({ outcome: 'refused', problemCount: 40 });
});

test('a label finds its row on any shard', async () => {
  const caller = callerOf(gateway().url);
  await upload(
    caller,
    'shops.csv',
    csvOf('id,code', 20, (id) => `${id},s${id}`),
  );
  const visits = csvOf('id,shop.code', 20, (id) => `${id},s${21 - id}`);
  expect(await upload(caller, 'visits.csv', visits)).toMatchObject({ added: 20, problems: [] });
  expect(linesOf(await download(caller, 'visits.csv'))[0]).toBe('1,20');
});

test('parents are written first, also on another shard', async () => {
  const caller = callerOf(gateway().url);
  const file = csvOf('id,role,bossId', 40, (id) =>
    id === 20 ? '20,head,' : `${id},clerk,${id < 20 ? id + 1 : id - 1}`,
  );
  expect(await upload(caller, 'clerks.csv', file)).toMatchObject({ added: 40, problems: [] });
  const withTakenId = await upload(caller, 'clerks.csv', 'id,role,bossId\n5,clerk,50\n50,head,');
  expect(withTakenId).toMatchObject({ outcome: 'refused', problems: [{ line: 2, column: 'id' }] });
});
