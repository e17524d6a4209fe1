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
  end`,
);

const ownedBy = (isOpen: boolean) => ({
  $related: [{ space: 'owners', by: 'owner_id', filter: { is_open: { eq: isOpen } } }],
});
const rules = { 'a relation': ownedBy(true), 'a negated relation': { $not: ownedBy(false) } };

const page = { kind: 'page', order: 'id', limit: 10 };
const sum = { kind: 'count', groups: { by: [], sum: ['size'] } };

/**
 * Runs a read, and returns the code of its reply. When the read has accepted its first row, it waits as for the disk. Meanwhile an owner
 * is closed, and the last item of owner 1 is changed.
 */
const readWhileClosing = (ownerId: number, read: object, options: object) =>
  run(
    `local owner_id, read, options = ...
    local collectors = require('records.read.collectors')
    local collector = read.groups and require('records.read.groups') or collectors[read.kind]
    for id = 1, 3 do box.space.owners:replace({id, true}) end
    local add, has_waited = collector.add, false
    collector.add = function(collection, row, ...)
      if row[2] == 1 and not has_waited then
        has_waited = true
        box.space.owners:replace({owner_id, false})
        box.space[read.space]:update(6, {{'+', 3, 1}})
      end
      return add(collection, row, ...)
    end
    -- A read with a timeout begins as a short one, which six rows would not outlast.
    local answers = require('records.read.answers')
    local build = answers.build
    answers.build = function(query, meter, ...)
      if options.timeout and meter.kind == 'short' then return {is_deferred = true, results = {}, bytes = 0} end
      return build(query, meter, ...)
    end
    local reply = records.pages({read}, options)
    collector.add, answers.build = add, build
    assert(has_waited, require('json').encode(reply))
    return reply.code or reply.status`,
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
    'is repeated if access through %s is lost meanwhile',
    async (__, access) => {
      expect(await readWhileClosing(1, { ...read, access }, options)).toBe('TRY_AGAIN');
    },
  );

  test('goes on if the closed owner was never accepted', async () => {
    expect(await readWhileClosing(4, { ...read, access: ownedBy(true) }, options)).toBe('ok');
  });
});
