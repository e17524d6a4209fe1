import { beforeAll, describe, expect, test } from 'vitest';
import { waitFor } from '../../../tools/testkit/wait-for.js';
import { fieldsOf } from '../../support/existing-spaces.js';
import { needs } from '../../support/needs.js';
import { waitForLinks } from '../../support/replication.js';
import { useProject } from './project.js';

/* A space with so many rows that a check of all of them would make writes wait. Each test continues the one before. */

const rowCount = 20_000;
/** A larger transaction can delay the heartbeats until the leader is deposed. */
const rowsPerCall = 250;
const books = (added: string, more: Readonly<Record<string, object>> = {}) => ({
  books: {
    fields: fieldsOf(`id:unsigned title:string ${added}`.trim(), { shelf: { default: 'A' }, ...more }),
  },
});

const insertRows = `box.atomic(function(last)
  require('records.catalog.triggers').skip_transaction()
  for id = last - ${rowsPerCall - 1}, last do box.space.books:replace({id, 'Book ' .. id}) end
end, ...)`;
const listTypes = `return require('fun').map(function(entry)
  return entry.constraint and 'checked ' .. next(entry.constraint) or entry.type
end, box.space.books:format()):drop(2):totable()`;

/** Stores each value in a field of each type, and in one with the constraint. Returns where they differ. */
const compareWithTypes = `
  local ffi, msgpack, varbinary = require('ffi'), require('msgpack'), require('varbinary')
  local values = {
    true, false, 0.5, ffi.cast('double', 1), ffi.cast('float', 1), require('uuid').new(), require('datetime').new(),
    require('datetime').new({nsec = 1}), require('datetime').interval.new({day = 1}),
  }
  for _, bits in ipairs({0, 5, 6, 7, 8, 15, 16, 31, 32, 62}) do
    local whole = 2LL ^ bits
    for _, value in ipairs({whole, -whole, require('decimal').new(tostring(whole):sub(1, -3))}) do table.insert(values, value) end
  end
  for _, size in ipairs({0, 15, 16, 31, 32, 255, 256}) do
    local list, map = require('fun').duplicate(1):take(size):totable(), setmetatable({}, {__serialize = 'map'})
    for i = 1, size do map['k' .. i] = i end
    for _, value in ipairs({('a'):rep(size), varbinary.new(('a'):rep(size)), list, map}) do table.insert(values, value) end
  end
  -- With a length of 32 bits.
  for _, hex in ipairs({'db00000000', 'c600000000', 'dd00000000', 'df00000000'}) do
    table.insert(values, msgpack.object_from_raw(hex:fromhex()))
  end
  local differences, accepted = {}, 0
  for name, field_type in pairs(require('records.values.types')) do
    if name ~= 'any' and field_type.stored_as == nil then
      local typed = box.schema.space.create('typed', {type = 'temporary', format = {{'id', 'unsigned'}, {'value', name}}})
      local format = {{'id', 'unsigned'}, {'value', 'any', constraint = {[name] = 'records.has_type'}}}
      local checked = box.schema.space.create('checked', {type = 'temporary', format = format})
      typed:create_index('id')
      checked:create_index('id')
      for _, value in ipairs(values) do
        local is_accepted = pcall(typed.replace, typed, {1, value})
        accepted = accepted + (is_accepted and 1 or 0)
        if is_accepted ~= pcall(checked.replace, checked, {1, value}) then
          table.insert(differences, name .. ' ' .. msgpack.encode(value):sub(1, 8):hex())
        end
      end
      typed:drop()
      checked:drop()
    end
  end
  return {differences = table.concat(differences, ', '), accepts_some = accepted > 0}`;

describe('a large space that is not rebuilt', needs('Tarantool 3'), () => {
  const { cluster, lua, plan, release, send } = useProject(books(''), {
    settings: { rebuild_min_rows: 1e9 },
  });
  beforeAll(async () => {
    for (let last = rowsPerCall; last <= rowCount; last += rowsPerCall) await lua(insertRows, last);
  });
  const findFollower = async () => {
    const leader = await cluster().waitForLeader();
    return cluster().names.find((name) => name !== leader) ?? leader;
  };
  const replace = (row: string) =>
    lua(`return tostring(select(2, pcall(box.space.books.replace, box.space.books, ${row})))`);

  test('gets fields without a check of its rows, and each node keeps their types, also after a restart', async () => {
    const output = await release(books('pages:unsigned? shelf:string note:string?'));
    expect(output).not.toContain('writes wait');
    await send('mutation { updateBook(input: { id: 1, pages: 7 }) { bookmark } }');
    expect(await send('{ book(id: 1) { pages shelf } }')).toEqual({ book: { pages: 7, shelf: 'A' } });
    expect(await replace(`{2, 'Book', 'many'}`)).toMatch(/constraint 'unsigned' failed/);
    const follower = await findFollower();
    await cluster().evaluate(follower, 'box.snapshot()');
    await cluster().kill(follower);
    await cluster().restart(follower);
    await waitForLinks(cluster());
    for (const name of cluster().names)
      expect(await cluster().evaluate(name, listTypes)).toEqual([
        'checked unsigned',
        'checked string',
        'checked string',
      ]);
  });

  test('a migration can store the format that it has read', async () => {
    await lua('box.space.books:format(box.space.books:format())');
    await lua('box.space.books:alter({format = box.space.books:format()})');
    expect(await replace(`{2, 'Book', 'many'}`)).toMatch(/constraint 'unsigned' failed/);
    expect(await send('{ book(id: 1) { pages } }')).toEqual({ book: { pages: 7 } });
  });

  test('the constraint accepts the same values as each type', async () => {
    expect(await lua(compareWithTypes)).toEqual({ differences: '', accepts_some: true });
  });

  const later = 'pages:decimal? shelf:string note:string?';
  const note = { index: true, collation: 'unicode_ci' };

  test('plan estimates an index, which gives its field the real type, and the change log goes on', async () => {
    const findReset = () => lua(`return require('records.changes.log').reset_number('books')`);
    const reset = await findReset();
    const output = await release(books(later, { note }));
    expect(output).toMatch(
      /build the index note:ci +writes wait: 20,000 rows, about \d+\.\d s, 1 MB of memtx.memory, temporarily \d MB/,
    );
    expect(await lua(listTypes)).toEqual(['checked number', 'checked string', 'string']);
    expect(await send('{ book(id: 1) { pages } }')).toEqual({ book: { pages: '7' } });
    expect(await findReset()).toEqual(reset);
  });

  test('plan warns of a step that exceeds the pause of writes or the memory', async () => {
    const estimate = { seconds: 3.5, temporary_bytes: 1e13, index_bytes: 1e13 };
    const warnings = await lua(`return require('records.operator.plan_warnings').find({...})`, {
      subject: 'books',
      text: 'build the index note',
      estimate,
    });
    expect(warnings).toEqual([
      expect.stringContaining('takes about 3.5 s on the leader, and writes wait for at most 3 s'),
      expect.stringContaining('outside of memtx.memory, and the host of the leader has'),
      expect.stringContaining('MB free: raise it first'),
    ]);
  });

  test('fields with many values get their real types before an index is built', async () => {
    const fill = `box.atomic(function(last)
      for id = last - ${rowsPerCall - 1}, last do box.space.books:replace({id, 'Book ' .. id, id, 'B'}) end
    end, ...)`;
    for (let last = rowsPerCall; last <= rowCount; last += rowsPerCall) await lua(fill, last);
    const output = await release(books(later, { note, title: { index: true } }));
    expect(output).toMatch(/store the types of added fields +writes wait/);
    expect(await lua(listTypes)).toEqual(['number', 'string', 'string']);
  });

  test('changes that follow each other at once leave strict fencing on', async () => {
    await lua(`for _ = 1, 3 do
      require('records.storage.write_pause').alter('books', function() box.space.books:alter({is_sync = true}) end)
    end`);
    const hasEnded = `return not require('fun').any(function(_, info) return info.name == 'busy_followers' end, require('fiber').info())`;
    await waitFor('the leader has stopped calling its followers', () => lua(hasEnded));

    expect(await lua('return box.cfg.election_fencing_mode')).toBe('strict');
  });

  test('a failed direct build is not repeated before the next release', async () => {
    const buildTwice = `local count = 0
      local function build() count = count + 1 error('too slow', 0) end
      local orders = require('records.rebuild.orders')
      pcall(orders.build, box.space.books, {}, build)
      return {select(2, pcall(orders.build, box.space.books, {}, build)), count}`;
    expect(await lua(buildTwice)).toEqual(['too slow. The next release tries again', 1]);
  });

  test('values behind the last field are checked against a new one', async () => {
    await replace(`{2, 'Book', 1, 'B', 'Note', 5}`);
    const { output } = await plan(books(`${later} city:string?`, { note }));
    expect(output).toContain(
      'its new fields need a check of all rows, because some rows have values behind the last field',
    );
    await replace(`{2, 'Book'}`);
  });
});
