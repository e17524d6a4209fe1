/* The project of writes.test.ts. */

const id = { name: 'id', type: 'unsigned' };
const note = { name: 'note', type: 'string', is_nullable: true, max: 100_000 };
const referenceTo = (singular: string, name = singular) => ({
  name: `${name}_id`,
  type: 'unsigned',
  references: `${singular}s`,
  is_nullable: true,
});

export const spaces = {
  shops: { fields: [id, note] },
  orders: { sharding_key: ['id'], fields: [id, note, referenceTo('shop'), referenceTo('order', 'parent')] },
  tickets: { sharding_key: ['id'], fields: [{ name: 'id', type: 'uuid' }, note] },
  visits: {
    existing: true,
    sharding_key: ['tenant'],
    fields: [id, { name: 'bucket_id', type: 'unsigned' }, { name: 'tenant', type: 'string' }, note],
  },
};

/** As another program would: in vinyl, with ids that lack the sharding key. */
export const createVisits = `
  local is_sync = require('replicaset.leadership').has_synchronous_spaces() or nil
  local visits = box.schema.space.create('visits', {engine = 'vinyl', is_sync = is_sync})
  visits:create_index('id')
  visits:create_index('bucket_id', {parts = {{2, 'unsigned'}}, unique = false})
  require('records.write.vinyl_writes').ensure(require('records.catalog.spaces').declared())
`;

export const operations = `
  import { mutation, t } from 'employee-gateway';

  const declaration = { returns: t.list(t.row('orders')), writes: ['orders'] };

  export const takeNext = mutation(declaration, async (_, db) => {
    const [order] = await db.orders.find({ filter: { note: { eq: 'open' } }, first: 1 });
    db.orders.update(order.id, { note: 'taken' });
  }, (written) => written.orders);

  export const addApart = mutation(declaration, (_, db) => {
    for (const id of [70, 80]) db.orders.add({ id });
  }, (written) => written.orders);

  export const addChain = mutation(declaration, (_, db) => {
    const ids = Array.from({ length: 20 }, () => db.orders.newId());
    ids.forEach((id, index) => db.orders.add({ id, parentId: ids[index - 1] ?? null }));
  }, (written) => written.orders);
`;
