import { execFileSync } from 'node:child_process';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { describe, expect, onTestFinished, test } from 'vitest';
import { bundledApplicationDir } from '../../../../src/node-setup/node-command.js';
import { isTarantoolAtLeast, needs } from '../../../support/needs.js';
import {
  bulkRemovals,
  declareNotes,
  fillNotes,
  rangeDeletions,
  statementKinds,
} from '../../../support/statement-kinds.js';
import { findTestTarantool } from '../../../support/tarantool.js';

/* archive/confirmed.lua: a restore has only the transactions that the cluster has committed. */

const tarantool = await findTestTarantool();

/** Runs Lua in a new process, and returns what it has printed as JSON. */
function runScript(script: string): unknown {
  const cwd = mkdtempSync(join(tmpdir(), 'confirmed-'));
  onTestFinished(() => rmSync(cwd, { recursive: true }));
  const env = { ...process.env, LUA_PATH: `${bundledApplicationDir}/?.lua` };
  return JSON.parse(execFileSync(tarantool.path, ['-e', script], { cwd, env, encoding: 'utf8' }));
}

/** Runs Lua that writes rows to the spaces `sync` and `async`. Returns the keys of the committed transactions in the log. */
function findCommittedKeys(writes: string): unknown {
  return runScript(`
    box.cfg({log_level = 'fatal', replication_synchro_quorum = 1})
    box.ctl.promote()
    local sync, async = box.schema.space.create('sync', {is_sync = true}), box.schema.space.create('async')
    sync:create_index('primary')
    async:create_index('primary')
    box.snapshot()
    local log = ('%020d.xlog'):format(box.info.signature)
    ${writes}
    local keys = {}
    for transaction in require('archive.confirmed').transactions({log}, function() end) do
      table.insert(keys, transaction.rows[1].BODY.tuple[1])
    end
    io.write(require('json').encode(keys))
    os.exit(0)`);
}

const writeWithoutQuorum = `
  box.cfg({replication_synchro_quorum = 2})
  box.begin() sync:insert({3}) box.commit({wait = 'submit'})
  box.begin() async:insert({4}) box.commit({wait = 'submit'})
  box.ctl.wal_sync()`;

test('a transaction without a quorum is left out, with those behind it', needs('Tarantool 3'), () => {
  expect(findCommittedKeys(`async:insert({1}) sync:insert({2}) ${writeWithoutQuorum}`)).toEqual([1, 2]);
});

test('a rolled back transaction is left out, although a later one is confirmed', needs('Tarantool 3'), () => {
  const writes = `async:insert({1})
    box.cfg({replication_synchro_quorum = 2, replication_synchro_timeout = 0.001})
    pcall(sync.insert, sync, {2})
    box.cfg({replication_synchro_quorum = 1, replication_synchro_timeout = 60})
    sync:insert({3})`;
  expect(findCommittedKeys(writes)).toEqual([1, 3]);
});

test(
  'a new leader keeps the asynchronous writes before the first write that it lacks',
  needs('Tarantool 3'),
  () => {
    // One process cannot elect another leader, so the entries of that leader are added to those of the log.
    const writes = `sync:insert({1}) async:insert({2}) ${writeWithoutQuorum}
    local xlog, key = require('xlog'), box.iproto.key
    local rows = {}
    for _, row in xlog.pairs(log) do table.insert(rows, row) end
    local confirmed_lsn = rows[1].HEADER.lsn
    table.insert(rows, {HEADER = {type = 'RAFT_PROMOTE'}, BODY = {[key.REPLICA_ID] = 1, [key.LSN] = confirmed_lsn, [key.TERM] = 9}})
    table.insert(rows, {HEADER = {type = 'INSERT', replica_id = 2, lsn = 2}, BODY = {space_id = sync.id, tuple = {5}}})
    table.insert(rows, {HEADER = {type = 'RAFT_CONFIRM'}, BODY = {[key.REPLICA_ID] = 2, [key.LSN] = 2}})
    xlog.pairs = function() return ipairs(rows) end`;
    expect(findCommittedKeys(writes)).toEqual([1, 2, 5]);
  },
);

test('nothing after a missing row is committed', needs('Tarantool 3'), () => {
  const writes = `sync:insert({1}) async:insert({2}) sync:insert({3})
    local xlog, rows = require('xlog'), {}
    for _, row in xlog.pairs(log) do
      if row.BODY.space_id ~= async.id then table.insert(rows, row) end
    end
    xlog.pairs = function() return ipairs(rows) end`;
  expect(findCommittedKeys(writes)).toEqual([1]);
});

test('a transaction over memtx and vinyl is replayed', needs('Tarantool 3'), () => {
  const writes = `local vinyl = box.schema.space.create('vinyl', {engine = 'vinyl'})
    vinyl:create_index('primary')
    box.snapshot()
    log = ('%020d.xlog'):format(box.info.signature)
    local function insert(space, id) return {HEADER = {type = 'INSERT'}, BODY = {space_id = space.id, tuple = {id}}} end
    require('archive.statements').run({rows = {insert(async, 1), insert(vinyl, 2), insert(sync, 3)}})`;
  expect(findCommittedKeys(writes)).toEqual([1, 2, 3]);
});

const replay = (engine: string, statement: string) =>
  runScript(`
    box.cfg({log_level = 'fatal', replication_synchro_quorum = 1, listen = 'unix/:./socket'})
    box.ctl.promote()
    box.schema.user.grant('guest', 'super')
    box.schema.space.create('mark', {is_sync = true}):create_index('id')
    local format = {{'id', 'unsigned'}, {'code', 'unsigned'}, {'text', 'string'}}
    box.schema.space.create('notes', {engine = '${engine}', format = format}):create_index('id')
    box.space.notes:create_index('code', {parts = {'code'}})
    ${declareNotes}
    ${fillNotes}
    box.snapshot()
    local log = ('%020d.xlog'):format(box.info.signature)
    ${statement}
    box.space.mark:replace({1})
    local written = notes:select()
    box.snapshot()

    ${fillNotes}
    local damage = box.NULL
    for transaction in require('archive.confirmed').transactions({log}, function(found) damage = found or damage end) do
      require('archive.statements').run(transaction)
    end
    require('archive.statements').commit()
    local json = require('json')
    io.write(json.encode({damage = damage, isEqual = json.encode(notes:select()) == json.encode(written)}))
    os.exit(0)`);

const overIproto = `
  local remote = require('net.box').connect('unix/:./socket').space.notes
  remote:insert({6, 60, 'new'})
  remote:update(1, {{'=', 3, 'new'}})
  remote:upsert({2, 3, 'other'}, {{'=', 3, 'new'}})
  remote.index.code:delete(4)
  remote.index.code:delete(1)`;
const ofBothEngines = { ...statementKinds, ...bulkRemovals, 'requests of iproto': overIproto };

describe.each([
  ['memtx', { ...ofBothEngines, ...(isTarantoolAtLeast('3.9') ? rangeDeletions : {}) }],
  ['vinyl', ofBothEngines],
])('in %s', (engine, kinds) => {
  test.for(Object.entries(kinds))('%s is replayed', needs('Tarantool 3'), ([, statement]) => {
    expect(replay(engine, statement)).toEqual({ damage: null, isEqual: true });
  });
});

test.for(["'INSERT_ARROW'", '99'])(
  'an entry of the type %s ends the replay',
  needs('Tarantool 3'),
  (type) => {
    const statement = `
    notes:delete(1)
    local xlog = require('xlog')
    local read = xlog.pairs
    xlog.pairs = function(path)
      local rows = read(path):totable()
      rows[1].HEADER.type = ${type}
      return ipairs(rows)
    end`;
    expect(replay('memtx', statement)).toEqual({
      damage: expect.stringContaining(
        `has an entry of the type ${type.replaceAll("'", '')}, which this version`,
      ),
      isEqual: false,
    });
  },
);
