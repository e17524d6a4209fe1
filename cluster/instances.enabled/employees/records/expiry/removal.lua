-- Removes expired rows by the step `remove_many` of records.write, so that they are ordinary removals. No outcome is stored: no client
-- retries such a removal, and a row that is still there is simply found again.
local backlogs = require('records.tasks.backlogs')
local buckets = require('records.catalog.buckets')
local dependents = require('records.write.dependents')
local fibers = require('replicaset.fibers')
local leadership = require('replicaset.leadership')
local long_writes = require('records.storage.long_writes')
local active = require('records.releases.active')
local recorder = require('records.changes.recorder')
local steps = require('records.write.steps')
local transient_errors = require('replicaset.transient_errors')
local wire = require('records.values.wire')
local write_gate = require('records.storage.write_gate')

local removal = {}

-- The subject and the operation of the removals in the change log.
local AUTHOR = {'leader', 'expires'}
-- Of the dependents that one write may have. A batch with more is split, so that clients wait long only for a single large cascade.
local BATCH_SHARE_OF_DEPENDENTS = 1 / 20

---@class RemovalResult
---@field status 'removed'|'postponed'|'refused' 'postponed' says nothing against the rows: the next attempt can succeed.
---@field reason string? Why a row was refused.
---@field suspects integer[]? If several rows were rejected: their positions, from 1.

local REMOVED = {status = 'removed'}
local POSTPONED = {status = 'postponed'}

local function refuse(reason)
    return {status = 'refused', reason = reason}
end

---@return RemovalResult
local function classify_rejection(rejection)
    local code = rejection.code
    if code:endswith('_NOT_FOUND') or code:endswith('_CHANGED') then
        -- A client has removed the row, or changed its time, since the row was read.
        return POSTPONED
    elseif code == 'TOO_MANY_DEPENDENTS' then
        return refuse(('more than %d rows depend on it'):format(rejection.max))
    elseif code == 'DEPENDENTS_TOO_LARGE' then
        return refuse(('the rows that depend on it have more than %d bytes'):format(rejection.max))
    elseif rejection.constraint ~= nil then
        return refuse(('set_null would violate %s of %s'):format(rejection.constraint, rejection.space))
    elseif code:endswith('_IN_USE') then
        local referrer = rejection.referrer or rejection.space or 'another space'
        return refuse(('a row of %s refers to it, or to one of its dependents'):format(referrer))
    end
    return refuse(rejection.message or code)
end

-- The place of a single rejection says nothing, because a rejection of the whole write has the place 0 too.
local function list_suspects(rejection)
    if rejection.others == nil then
        return nil
    end
    local positions = {rejection.place + 1}
    for _, other in ipairs(rejection.others) do
        table.insert(positions, other.place + 1)
    end
    return positions
end

---@return RemovalResult
local function classify_error(err)
    local is_transient = type(err) == 'cdata' and transient_errors[err.code] ~= nil
    if is_transient or not leadership.may_write() then
        return POSTPONED
    end
    return refuse(type(err) == 'table' and err.message or tostring(err))
end

-- Yields while the schema of the space changes.
local function parse_step(space, rows)
    local field = space.expires
    local items = {}
    for i, row in ipairs(rows) do
        -- `expected` keeps a row whose time a client has changed meanwhile.
        items[i] = {id = wire.id(space.key, row), expected = {[field.name] = wire.value(field.type, row[field.number])}}
    end
    local step = steps.parse({space = space.declared_name, operation = 'remove_many', arguments = {items = items}}, active.hash)
    if step.problem ~= nil then
        error('its id does not fit the declaration', 0)
    end
    return step
end

local function apply_step(_, step)
    local progress = {omits_rows = true}
    if #step.parsed > 1 then
        progress.spent = dependents.leave_share(BATCH_SHARE_OF_DEPENDENTS)
    end
    return steps.apply(step, progress)
end

-- `attempts` is the state of long_writes.apply().
---@return RemovalResult
local function run_transaction(step, attempts, is_allowed)
    if not write_gate.pass({is_bulk = true}) or not is_allowed() then
        return POSTPONED
    end

    -- Like a write of a client, the transaction sees the writes that wait for their quorum, and waits for its own quorum.
    local transaction = recorder.begin(AUTHOR, {txn_isolation = 'read-committed', is_sync = leadership.has_synchronous_spaces() or nil})
    local changed_spaces = not step.space.is_vinyl and backlogs.watch_transaction() or nil
    local reply = long_writes.apply(attempts, apply_step, step)
    if reply.status ~= 'ok' then
        box.rollback()
        local result = table.copy(classify_rejection(reply))
        result.suspects = list_suspects(reply)
        return result
    end
    if backlogs.find_rejection(changed_spaces, {is_bulk = true}) or not pcall(recorder.commit, transaction) then
        box.rollback()
        return POSTPONED
    end
    return REMOVED
end

-- Keeps the buckets of the rows from moving, and adds them to the set `held`. Returns false if one of them is moving already.
local function hold_buckets(space, rows, held)
    for _, row in ipairs(space.sharding_key and rows or {}) do
        local bucket = buckets.of_row(space, row)
        if not held[bucket] and not buckets.hold(bucket) then
            return false
        end
        held[bucket] = true
    end
    return true
end

local function release_buckets(held)
    for bucket in pairs(held) do
        buckets.release(bucket)
    end
end

---@return RemovalResult
local function remove_in_buckets(space, rows, held, is_allowed)
    local step = parse_step(space, rows)
    if not hold_buckets(space, rows, held) then
        return POSTPONED
    end
    for _, target in ipairs(steps.targets(step, {})) do
        target.write.held = held
    end

    -- The loop ends, because a write no longer yields after a few disturbances.
    local attempts = {}
    while true do
        local is_done, result = pcall(run_transaction, step, attempts, is_allowed)
        if is_done then
            return result
        end
        box.rollback()
        if result ~= long_writes.DISTURBED then
            return classify_error(result)
        end
    end
end

--- Removes all of the rows in one transaction, or none of them. Yields.
---@param space table A served space with `expires`.
---@param rows table[] Up to 100 of its stored rows.
---@param is_allowed fun(): boolean Asked after the last yield before the transaction.
---@return RemovalResult
function removal.remove(space, rows, is_allowed)
    local held = {}
    local is_done, result = pcall(fibers.finally, function() release_buckets(held) end, remove_in_buckets, space, rows, held, is_allowed)
    if not is_done then
        return classify_error(result)
    end
    return result
end

return removal
