-- Finds out when a logged transaction ran, by the clock of the leader. The times in the log itself are useless for that: they say when
-- the rows arrived in the archive. So a transaction is dated by its rows: an entry of the change log, a mark, or an outcome.
local archive_mark = require('records.storage.archive_mark')
local change_log = require('records.changes.log')
local ownership = require('records.catalog.ownership')

local dating = {}

-- Positions in an entry of the change log (records/changes/log.lua), and in an outcome (records/storage/outcomes.lua).
local CHANGE_AT = 3
local CHANGE_KIND = 4
local CHANGE_TRANSACTION = 7
local OUTCOME_APPLIED_AT = 4

---@class TransactionDate Times are microseconds since 1970. All fields are nil for a transaction that cannot be dated.
---@field at integer? A time between its beginning and its commit.
---@field number integer? With `at`, the id that `history` shows.
---@field latest integer? It began at this time or earlier. The time of an outcome runs ahead of the clock under load.
---@field declaration string? Of a mark: the hash of the spaces that the leader served.

-- `space` is nil if it has not been created yet.
local function is_insert_into(row, space)
    return space ~= nil and row.HEADER.type == 'INSERT' and row.BODY.space_id == space.id
end

local function is_mark(row)
    return row.HEADER.type == 'REPLACE' and row.BODY.space_id == box.schema.SCHEMA_ID and row.BODY.tuple[1] == archive_mark.KEY
end

---@param transaction LoggedTransaction
---@return TransactionDate
function dating.of(transaction)
    local changes = box.space[change_log.NAME]
    local outcomes = ownership.requests()
    local date = {}
    for _, row in ipairs(transaction.rows) do
        local tuple = row.BODY.tuple
        if is_insert_into(row, changes) and tuple[CHANGE_KIND] == 'change' then
            return {at = tonumber(tuple[CHANGE_AT]), number = tonumber(tuple[CHANGE_TRANSACTION])}
        elseif is_insert_into(row, changes) and tuple[CHANGE_KIND] == 'link' then
            -- A bucket has left or arrived.
            return {at = tonumber(tuple[CHANGE_AT])}
        elseif is_mark(row) then
            local mark = tuple[2]
            return {at = tonumber(mark.at), declaration = mark.declaration}
        elseif is_insert_into(row, outcomes) then
            date.latest = 1000 * tonumber(tuple[OUTCOME_APPLIED_AT])
        end
    end
    return date
end

return dating
