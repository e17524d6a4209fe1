-- The secret with which all gateways sign the cursors of changes (src/records/store/changes/cursor-keys.ts). It is a row of _schema, so
-- followers and backups have it.
local digest = require('digest')
local leadership = require('replicaset.leadership')
local log = require('records.changes.log')
local trusted_clock = require('replicaset.trusted_clock')

local cursor_key = {}

-- {NAME, secret, the time until which unsigned cursors are accepted}
local NAME = 'records_cursor_key'
local SECRET_BYTES = 32
-- A log that is older than its key has unsigned cursors. They must outlast the upgrade of all gateways, and then the usual age of the log.
local UPGRADE_SECONDS = 7 * 86400

--- On the leader, before it creates the log: a log without a key stems from an earlier version. Idempotent.
function cursor_key.ensure()
    if box.space._schema:get(NAME) ~= nil then
        return
    end
    local unsigned_until = log.index() ~= nil and math.floor(trusted_clock.now()) + UPGRADE_SECONDS or 0
    box.begin({is_sync = leadership.has_synchronous_spaces() or nil, txn_isolation = 'read-committed'})
    if box.space._schema:get(NAME) == nil then
        box.space._schema:insert({NAME, string.hex(digest.urandom(SECRET_BYTES)), unsigned_until})
    end
    leadership.commit()
end

---@return {secret: string, accepts_unsigned: boolean}? key Nil until a leader has created it.
function cursor_key.get()
    local row = box.space._schema:get(NAME)
    return row and {secret = row[2], accepts_unsigned = trusted_clock.now() < row[3]}
end

return cursor_key
