/* The project of references.test.ts. */
import { fieldsOf } from '../../support/existing-spaces.js';

export const spaces = {
  customers: { sharding_key: ['id'], fields: fieldsOf('id:unsigned name:string?') },
  orders: {
    sharding_key: ['id'],
    fields: fieldsOf('id:unsigned customer_id:unsigned?', { customer_id: { references: 'customers' } }),
  },
  // In the bucket of their order.
  items: {
    key: ['order_id', 'line'],
    sharding_key: ['order_id'],
    fields: fieldsOf('order_id:unsigned line:unsigned', { order_id: { references: 'orders' } }),
  },
  // On the home shard.
  shops: { fields: fieldsOf('id:uuid name:string?') },
  // All rows of a shop are in one bucket, so its removal asks only one shard.
  shelves: {
    key: ['shop_id', 'number'],
    sharding_key: ['shop_id'],
    fields: fieldsOf('shop_id:uuid number:unsigned', { shop_id: { references: 'shops' } }),
  },
};

export const operations = `
  import { mutation, t, task } from 'employee-gateway';

  const args = { order: t.id, customer: t.id };
  const options = { args, returns: t.boolean, writes: ['orders', 'customers'] };

  export const place = mutation(options, async ({ order, customer }, db) => {
    await db.orders.add({ id: order, customerId: customer });
    return (await db.orders.get(order)) !== null;
  });

  export const dismiss = mutation(options, async ({ customer }, db) => {
    await db.customers.remove(customer);
    return true;
  });

  export const placeAndDismiss = mutation(options, async ({ order, customer }, db) => {
    await db.orders.add({ id: order, customerId: customer });
    await db.orders.update(order, { customerId: null });
    await db.customers.remove(customer);
    return true;
  });

  export const placeTask = task({ args, as: 'task', writes: ['orders'], retryForMs: 0 }, ({ order, customer }, db) => {
    db.orders.add({ id: order, customerId: customer });
  });

  export const dismissTask = task(
    {
      args,
      as: 'task',
      each: { space: 'customers', filter: ({ customer }) => ({ id: { eq: customer } }) },
      writes: ['customers'],
      retryForMs: 0,
    },
    ({ row }, db) => {
      db.customers.remove(row.id);
    },
  );

  export const placeLater = mutation({ ...options, writes: [] }, (given, db) => {
    placeTask.enqueue(db, given);
    return true;
  });

  export const dismissLater = mutation({ ...options, writes: [] }, (given, db) => {
    dismissTask.enqueue(db, given);
    return true;
  });
`;

/**
 * Lets a test delay a write or an undo on its node, after its sender has read the other shards. While `gate.is_armed`, the next
 * such request waits until `gate.is_holding` is false. `gate.outcome` is the final code of the last write of a task, or 'ok'.
 */
export const installGate = `
  local fiber = require('fiber')
  local undo = require('records.operator.undo')
  local write = require('records.write.write')
  local IS_REPEATED = {FINDINGS_OUTDATED = true, FORWARDED = true, WRONG_BUCKET = true}
  local gate = {calls = 0, announced_calls = 0}
  rawset(_G, 'gate', gate)

  local function pass(request)
      -- A request without a token is refused in any case.
      local lacks_token = request.announced ~= nil and request.announced.token == nil
      if gate.is_armed and not lacks_token and not request.is_trial then
          gate.is_armed, gate.is_holding = false, true
          while gate.is_holding do fiber.sleep(0.001) end
      end
  end

  local serve, apply = write.write, undo.apply
  function write.write(request)
      if gate.drops_announced then
          request.announced = nil
      end
      if request.findings ~= nil and request.dry_run == nil then
          gate.calls = gate.calls + 1
          gate.announced_calls = gate.announced_calls + (request.announced ~= nil and 1 or 0)
          pass(request)
      end
      local reply = serve(request)
      if request.findings ~= nil and request.tasks ~= nil and not IS_REPEATED[reply.code] then
          gate.outcome = reply.code or reply.status
      end
      return reply
  end
  function undo.apply(request)
      pass(request)
      return apply(request)
  end
`;
