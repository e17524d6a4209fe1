import { describe, expect, onTestFinished, test } from 'vitest';
import { waitFor } from '../../../../tools/testkit/wait-for.js';
import { follow } from '../../../support/changes.js';
import { needs } from '../../../support/needs.js';
import { patience } from '../project.js';
import { books, holdCopiers, rowCount, useRebuiltProject } from './rebuilt-project.js';

/* Each test continues the one before. */

const copyName = 'records.rebuild';
const isMemoryShort = `require('records.rebuild.memory').is_short()`;

describe('a rebuild', needs('Tarantool 3'), () => {
  const project = useRebuiltProject({ names: ['a1'] });
  const { beginRelease, cluster, command, listIndexes, lua, plan, readId, readRows, release, save, send } =
    project;
  const update = (input: string) => send(`mutation { updateBook(input: { ${input} }) { bookmark } }`);
  const add = `mutation { addBook(input: { title: "Atlas", code: "CODE", pages: 1 }) { book { id } } }`;

  test('makes several changes in one pass, with the writes meanwhile, and changes nothing else', async () => {
    const changes = await follow([project.gateway()], { one: 'book', fields: 'id title' });
    await lua(
      `box.schema.user.create('other') box.schema.user.grant('other', 'read,write', 'space', 'books')`,
    );
    const { complete } = await beginRelease(
      books({
        title: { index: true, collation: 'unicode_ci' },
        code: { unique: true },
        pages: { is_nullable: false },
      }),
    );
    const copyId = await readId(copyName);
    await update('id: 1, title: "Copied before"');
    await update(`id: ${rowCount}, title: "Copied later"`);
    await send(add.replace('CODE', 'N1'));
    await lua(
      `box.session.su('other', box.atomic, function() box.space.books:delete(2) box.space.books:delete(2400) end)`,
    );
    await lua('box.begin() box.space.books:delete(3) box.rollback()');
    const { output: findings } = await command('check');
    expect(findings).toMatch(/ok +rebuild +a1 is rebuilding books: \d\d? %/);
    expect(findings).toMatch(/ok +release +the nodes are preparing a release/);
    const readBookkeeping = () =>
      lua(`local words = require('records.catalog.word_indexes').all().books[1]
        return {words.space.id, words.name, require('records.changes.recorder').last_number('books')}`);
    const before = [await readRows(), await readBookkeeping()];

    expect(await complete()).toMatch(/rebuild the space +writes go on: 2,500 rows/);

    expect(await readId()).toBe(copyId);
    expect([await readRows(), await readBookkeeping()]).toEqual(before);
    expect(await listIndexes()).toEqual(['id', 'title:ci', 'code', 'code_unique']);
    expect(await lua(`return (pcall(box.space.books.replace, box.space.books, {1, 'A', 'B'}))`)).toBe(false);
    expect(await lua(`return box.session.su('other', box.space.books.get, box.space.books, 3) ~= nil`)).toBe(
      true,
    );
    expect(await send(add.replace('CODE', 'N2'))).toEqual({
      addBook: { book: { id: String(rowCount + 2) } },
    });
    expect(await changes.expectComplete()).toHaveLength(6);
    expect(await send('{ books(filter: { search: "atlas" }) { totalCount } }')).toEqual({
      books: { totalCount: 2 },
    });
  });

  test('lets clients write duplicates of a new unique key, which then stop the release', async () => {
    for (const id of [rowCount + 1, rowCount + 2]) await update(`id: ${id}, pages: ${id}`);
    const { resume } = await beginRelease(books({ pages: { unique: true } }));
    await lua(
      `box.atomic(function() for id = 1001, 1300 do box.space.books:update(id, {{'=', 'pages', 9000 + id % 20}}) end end)`,
    );
    const rows = await readRows();

    expect(await resume()).toEqual({
      code: 1,
      output: expect.stringMatching(/cannot apply it.*pages is unique, but .* \(20 groups in all\)$/ms),
    });

    expect(await readRows()).toBe(rows);
    expect(await lua(`return box.space._schema:count('records_failed_builds')`)).toBe(0);
    expect(await listIndexes()).toEqual(['id', 'title:ci', 'code', 'code_unique', 'pages']);
  });

  test('stores the default of a new indexed field, also in rows that are written meanwhile', async () => {
    const { complete } = await beginRelease(
      books({ weight: { default: 1, index: true } }, 'note:string? weight:double'),
    );
    await lua(`box.space.books:replace({1, 'Short', 'C1'})`);
    expect(await lua('return box.space[...].index.weight:min().weight', copyName)).toBe(1);
    await complete();
    expect(await lua('return box.space.books.index.weight:count(1)')).toBe(rowCount);
  });

  test('keeps an update of a program that has turned the triggers of the space off', async () => {
    const { complete } = await beginRelease(
      books({ weight: { default: 1, index: true }, code: { index: true } }, 'note:string? weight:double'),
    );
    await lua(`local books = box.space.books
      books:run_triggers(false)
      books:update(1, {{'=', 'code', 'Unobserved'}})
      books:run_triggers(true)`);
    await complete();
    expect(await lua('return box.space.books:get(1).code')).toBe('Unobserved');
  });

  test('gives an empty field another type', async () => {
    const formerId = await readId();
    await release(books({ code: { unique: true } }, 'note:boolean?'));
    await update('id: 1, note: true, pages: 1');
    expect(await readId()).not.toBe(formerId);
  });

  test('does not postpone its snapshot for as long as clients free memory', async () => {
    const checkpoint = `require('records.rebuild.checkpoint')`;
    await lua(`local checkpoint, info = ${checkpoint}, box.slab.info
      local limits = {checkpoint.MIN_ROWS, checkpoint.MAX_FREEING_SECONDS}
      rawset(_G, 'stop_freeing', function()
        box.slab.info = info
        checkpoint.MIN_ROWS, checkpoint.MAX_FREEING_SECONDS = unpack(limits)
      end)
      checkpoint.MIN_ROWS, checkpoint.MAX_FREEING_SECONDS = 1, 1
      local extra_bytes = 2 ^ 40
      function box.slab.info()
        local result = info()
        if require('fiber').name():find('rebuild_checkpoint') then
          extra_bytes = extra_bytes - 2 ^ 24
          result.items_used = extra_bytes
        end
        return result
      end`);
    onTestFinished(async () => void (await lua('stop_freeing()')));
    const { complete } = await beginRelease(books({ code: { unique: true }, title: { index: true } }));
    await waitFor('the node has noticed the copy', () => lua(`return ${checkpoint}.is_due()`), patience);

    await complete();

    expect(await lua(`return ${checkpoint}.is_due()`)).toBe(false);
  });

  test('ends with a snapshot if it is large, so that a restart does not repeat it', async () => {
    const checkpoint = `require('records.rebuild.checkpoint')`;
    const minRows = await lua(`return ${checkpoint}.MIN_ROWS`);
    await lua(`${checkpoint}.MIN_ROWS = 1`);
    const { complete } = await beginRelease(books({ code: { unique: true }, pages: { index: true } }));
    await waitFor('the node has noticed the copy', () => lua(`return ${checkpoint}.is_due()`), patience);
    await lua(`${checkpoint}.MIN_ROWS = ...`, minRows);
    const lastCopiedAt = await lua(
      `return box.info.signature + box.space.books:len() - box.space[...]:len()`,
      copyName,
    );

    await complete();

    const snapshotAt = await lua('return table.remove(box.info.gc().checkpoints).signature');
    expect(snapshotAt).toBeGreaterThan(Number(lastCopiedAt));
  });

  test('does not fail a write that has waited since before the swap', async () => {
    const { complete } = await beginRelease(books({ code: { unique: true }, title: { index: true } }));
    await lua(`local write_gate, id = require('records.storage.write_gate'), box.space.books.id
      local pass = write_gate.pass
      function write_gate.pass(options)
        if box.session.type() ~= 'binary' or (options or {}).deadline == nil then return pass(options) end
        write_gate.pass = pass
        rawset(_G, 'is_write_waiting', true)
        while box.space.books.id == id do require('fiber').sleep(0.01) end
        return pass(options)
      end`);
    const updated = update('id: 1, code: "Late"');
    await waitFor('the write waits', () => lua(`return rawget(_G, 'is_write_waiting')`));
    await Promise.all([updated, complete()]);
    expect(await lua(`return box.space.books.index.code_unique:get('Late').id`)).toBe(1);
  });

  test('keeps the former indexes meanwhile, and is canceled by a file without its index', async () => {
    const formerId = await readId();
    await holdCopiers(cluster());
    await save(books({ pages: { index: true } }));
    await cluster().storeDeclaration();
    await waitFor('the copy exists', () => readId(copyName), patience);
    project.gateway().signal('SIGHUP');
    const isLastStage = `return require('records.schema.agreement').stage() == 2`;
    await waitFor('the gateway has the file', () => lua(isLastStage), patience);
    await command('check');
    expect(await listIndexes()).toContain('code_unique');

    await release(books());

    expect([await readId(), await readId(copyName)]).toEqual([formerId, false]);
  });

  test('gives way when the memory fills, and only a release repeats it', async () => {
    const { resume } = await beginRelease(books({ code: { index: true } }));
    await lua(`local ballast = box.schema.space.create('ballast', {type = 'temporary'})
      ballast:create_index('id')
      local filling = ('x'):rep(500000)
      require('fiber').new(function()
        while not ${isMemoryShort} do
          ballast:insert({ballast:len(), filling})
          require('fiber').yield()
        end
        -- The leader can free a little meanwhile.
        for _ = 1, 10 do ballast:insert({ballast:len(), filling}) end
      end)`);
    await waitFor('the memory is nearly full', () => lua(`return ${isMemoryShort}`), patience);
    const { code, output } = await resume();
    expect([code, await readId(copyName)]).toEqual([1, false]);
    expect(output).toContain('its rebuild has stopped: memtx.memory is nearly full');
    await update('id: 1, title: "Still writable"');
    expect((await command('plan')).output).toMatch(/a copy of 1 MB does not fit; raise memtx.memory to \d+/);

    // The ballast is temporary.
    await cluster().kill('a1');
    await cluster().restart('a1');
    await waitFor(
      'the schema is checked',
      () => lua(`return require('records.schema.schema').is_ensured()`),
      patience,
    );
    expect(await listIndexes()).toEqual(['id']);
    await release(books({ code: { index: true } }));
    expect(await listIndexes()).toEqual(['id', 'code']);
  });

  test('stops at a row without a newly required value, whose write succeeds', async () => {
    const { resume } = await beginRelease(books({ pages: { is_nullable: false } }));
    await update('id: 1, pages: null');
    const { code, output } = await resume();
    expect(code).toBe(1);
    expect(output).toContain('pages');
    expect(await send('{ book(id: 1) { pages } }')).toEqual({ book: { pages: null } });
    await release(books());
  });

  test('is left out, with the reason, if it would lose a foreign key or a trigger', async () => {
    const indexed = books({ title: { index: true } });
    await lua(
      `box.schema.space.create('loans', {format = {{'book', 'unsigned', foreign_key = {space = 'books', field = 'id'}}}})`,
    );
    expect((await plan(indexed)).output).toContain('a copy would lose a foreign key of loans');
    await lua(`box.space.loans:drop() box.space.books:on_replace(function() end, nil, 'other')`);
    const formerId = await readId();

    expect(await release(indexed)).toContain('a copy would lose a trigger of another program');

    expect([await readId(), await listIndexes()]).toEqual([formerId, ['id', 'title']]);
    await lua(`box.space.books:on_replace(nil, nil, 'other')`);
  });

  test('brings no row back after a truncation', async () => {
    const { complete } = await beginRelease(books({ code: { index: true } }));
    await lua(`box.atomic(function()
      box.space.books:truncate()
      for id = 2001, 3000 do box.space.books:insert({id, '', 'C'}) end
    end)`);
    await complete();
    expect(await lua('return box.space.books.index.code:len()')).toBe(1_000);
  });
});
