// @module-tag tarantool-2: both versions must pass these tests.
import { describe, expect, test } from 'vitest';
import { existing, fieldsOf, useExistingSpaces } from '../../support/existing-spaces.js';

/* A read that yields must not use a row that was written after its caller has lost access. These spaces have no change log. */

const itemFields = fieldsOf('id:unsigned owner_id:unsigned size:unsigned', {
  owner_id: { references: 'owners', index: true },
});
const { run } = useExistingSpaces(
  {
    owners: existing(fieldsOf('id:unsigned is_open:boolean')),
    disk_items: existing(itemFields),
    memory_items: existing(itemFields),
  },
  `box.schema.space.create('owners'):create_index('id')
  for name, engine in pairs({disk_items = 'vinyl', memory_items = 'memtx'}) do
    local space = box.schema.space.create(name, {engine = engine, is_local = engine == 'memtx'})
    space:create_index('id')
    space:create_index('owner_id', {parts = {2, 'unsigned'}, unique = false})
    for id = 1, 6 do space:insert({id, 1 + id % 2, 1}) end
  end
  -- A short read would else stop early on a slow machine, and leave the rest to a further call.
  local meters = require('records.read.meters')
  local short = meters.short
  meters.short = function(options)
    local meter = short(options)
    meter.slice = require('records.storage.slices').start(math.huge)
    return meter
  end`,
);

const ownedBy = (isOpen: boolean) => ({
  $related: [{ space: 'owners', by: 'owner_id', filter: { is_open: { eq: isOpen } } }],
});
const rules = { 'a relation': ownedBy(true), 'a negated relation': { $not: ownedBy(false) } };

const page = { kind: 'page', order: 'id', limit: 10 };
const sum = { kind: 'count', groups: { by: [], sum: ['size'] } };

/**
 * Runs a read, and returns its results. When the read has accepted its first row, it waits as for the disk. Meanwhile an owner
 * is closed, and the last item of owner 1 is changed.
 */
const readWhileClosing = (ownerId: number, read: object, options: object) =>
  run(
    `local owner_id, read, options = ...
    local collectors = require('records.read.collectors')
    local collector = read.groups and require('records.read.groups') or collectors[read.kind]
    for id = 1, 3 do box.space.owners:replace({id, true}) end
    box.space[read.space]:replace({6, 1, 1})
    local add, has_waited = collector.add, false
    collector.add = function(collection, row, ...)
      if row[2] == 1 and not has_waited then
        has_waited = true
        box.space.owners:replace({owner_id, false})
        box.space[read.space]:update(6, {{'+', 3, 1}})
      end
      return add(collection, row, ...)
    end
    options.op, options.reads = 'read', {read}
    local reply = records.pages(options)
    collector.add = add
    assert(has_waited, require('json').encode(reply))
    return reply.answers[1].results`,
    ownerId,
    read,
    options,
  );

describe.each([
  ['a short page of vinyl', { ...page, space: 'disk_items' }, {}],
  ['a short count of vinyl', { kind: 'count', space: 'disk_items' }, {}],
  ['a long sum of vinyl', { ...sum, space: 'disk_items' }, { timeout: 30 }],
  ['a long sum of memtx', { ...sum, space: 'memory_items' }, { timeout: 30 }],
])('%s', (_, read, options) => {
  test.each(Object.entries(rules))(
    'has the rows as they were before access through %s is lost',
    async (__, access) => {
      const results = await readWhileClosing(1, { ...read, access }, options);
      await run('box.space.owners:replace({1, true}) box.space[...]:replace({6, 1, 1})', read.space);
      expect(results).toEqual(
        await run('return records.pages(...).answers[1].results', {
          op: 'read',
          reads: [{ ...read, access }],
          ...options,
        }),
      );
    },
  );
});
