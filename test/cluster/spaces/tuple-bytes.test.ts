import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { useCluster } from '../../support/cluster.js';

/* The modules that read and write MessagePack themselves must agree with Tarantool's own codec. */

const cluster = useCluster({ names: ['instance001'] });
const lua = async (code: string, argument: unknown) =>
  cluster().evaluate(await cluster().waitForLeader(), code, argument);

const nearSizeLimits = fc
  .tuple(fc.constantFrom(1, 4, 5, 7, 8, 16, 31, 32), fc.integer({ min: -2, max: 1 }))
  .map(([bits, distance]) => 2 ** bits + distance);
const value = fc.oneof(
  nearSizeLimits,
  nearSizeLimits.map((length) => 'x'.repeat(length % 70_000)),
  fc.integer(),
  fc.string({ unit: 'grapheme' }),
  fc.constantFrom(null, true, false, 0.5),
);

test('the fields of a tuple are read, and packed, as they were given', async () => {
  const code = `
    local tuple, selection = box.tuple.new((...)), {}
    for number = 1, #tuple do selection[number] = {number = number, type = {}} end
    local values = require('records.values.tuple_fields').read_all(tuple)
    if require('msgpack').object_from_raw == nil then return {values} end
    return {values, require('records.read.packing').pack({kind = 'rows', space = {}, selection = selection}, {tuple}):decode()[1]}`;
  const property = fc.property(
    fc.array(value, { minLength: 1, maxLength: 20, size: 'max' }),
    async (values) => {
      const [read, packed = read] = Object(await lua(code, values));
      expect({ read, packed }).toEqual({ read: values, packed: values });
    },
  );
  await fc.assert(property);
});

test('an integer key has the shortest form, which is the only one that Tarantool 2.6 finds', async () => {
  const code = `
    local ffi, integer_keys, value = require('ffi'), require('records.values.integer_keys'), ...
    local bytes = ffi.new('char[?]', integer_keys.MAX_BYTES)
    return ffi.string(bytes, integer_keys.encode(bytes, value)) == require('msgpack').encode({value})`;
  const integers = fc.oneof(nearSizeLimits, fc.nat()).filter((integer) => integer < 2 ** 31);
  await fc.assert(
    fc.property(integers, async (integer) => {
      expect(await lua(code, integer)).toBe(true);
    }),
  );
});

const fits = (part: unknown) => Number.isInteger(part) && Number(part) >= 0 && Number(part) < 2 ** 31;

test('a key of several integers is either refused, or has the shortest form', async () => {
  const code = `
    local ffi, integer_keys, key = require('ffi'), require('records.values.integer_keys'), ...
    if not integer_keys.fits_parts(key) then return 'refused' end
    local bytes = ffi.new('char[?]', integer_keys.MAX_BYTES)
    local size = integer_keys.encode_parts(bytes, key)
    return size <= integer_keys.MAX_BYTES and ffi.string(bytes, size) == require('msgpack').encode(key)`;
  const part = fc.oneof(
    { weight: 20, arbitrary: nearSizeLimits },
    fc.nat(),
    fc.constantFrom(-1, 0.5, '1', null),
  );
  await fc.assert(
    fc.property(fc.array(part, { maxLength: 7 }), async (key) => {
      const isEncoded = key.length <= 6 && key.every(fits);
      expect(await lua(code, key)).toBe(isEncoded || 'refused');
    }),
  );
});

test('a borrowed row that gets a digest stays valid after its space has dropped it', async () => {
  const code = `
    local text, rows = ..., box.schema.space.create('borrowed_rows', {temporary = true})
    local primary = rows:create_index('primary')
    rows:insert({1, text})
    collectgarbage()
    local borrowed = require('records.catalog.indexes').peek(primary, 1)
    local row = require('records.read.digested_rows').convert({space = {is_sent_as_stored = true}, digested = {}}, borrowed)
    for id = 1, 10 do
        rows:replace({id, text:upper()})
        collectgarbage()
    end
    return require('records.values.tuple_fields').read(row, 2)`;
  expect(await lua(code, 'kept')).toBe('kept');
});
