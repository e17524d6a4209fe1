-- The steps of `employee-gateway erase`: removes the copies of removed rows from the change log, stored outcomes and tasks.
-- An outcome is the reply to a write, kept so that a retry gets the same reply. In all functions, `is_erased` is the set of the rows
-- to erase, keyed by history.encode_id().
--
-- Waiting is no substitute for an erasure: outcomes do not age while all nodes are down.
local batches = require('records.storage.batches')
local buckets = require('records.catalog.buckets')
local carried_rows = require('records.tasks.carried_rows')
local history = require('records.changes.history')
local log = require('records.changes.log')
local outcomes = require('records.storage.outcomes')
local quoted_rows = require('records.write.quoted_rows')
local spaces = require('records.catalog.spaces')
local steps = require('records.operator.steps')
local vinyl_writes = require('records.write.vinyl_writes')

local erasure = {}

-- The field of a log entry that has its kind. Only the kind 'change' stands for a changed row.
local ENTRY_KIND = 4

-- Erases the logged changes of the rows. Returns the number of erased changes.
local function erase_changes(space, is_erased)
    local log_index = log.index()
    if not log_index then
        return 0
    end

    local count = batches.change_rows(log_index, space.name, function(entry)
        if entry[ENTRY_KIND] ~= 'change' then
            return false
        end
        -- A large change is stored in parts. If the log has dropped some parts, `change` is nil, and its row is unknown. The
        -- remaining parts are then erased, to be safe.
        local change = log.joined(entry)
        if change == nil or is_erased[history.encode_changed_key(space, change)] then
            log.erase(entry)
            return true
        end
        return false
    end)
    log.announce_erasure()
    return count
end

-- True if `list`, or a list at any depth in it, is an erased row. A reply encodes a row as a list of values, and can nest lists of rows.
local function contains_erased_row(space, list, is_erased)
    local id = quoted_rows.extract_id(space, list)
    if is_erased[history.encode_id(space, id)] then
        return true
    end
    for _, item in ipairs(list) do
        if type(item) == 'table' and contains_erased_row(space, item, is_erased) then
            return true
        end
    end
    return false
end

-- True if the rows of a stored reply include an erased row. An outcome of version 0.5 does not say which space each row is from, so
-- its rows are matched by id alone.
local function has_erased_row(space, outcome, rows, is_erased)
    local row_spaces = outcomes.row_spaces(outcome)
    if row_spaces ~= nil then
        rows = outcomes.collect_rows(rows, row_spaces, space.name, {})
    end
    return contains_erased_row(space, rows, is_erased)
end

-- Replaces the stored replies that have an erased row, and removes an erased id from other replies. Returns the number of the
-- replies that were changed in either way.
local function erase_outcomes(space, is_erased)
    local quotes_erased_row = quoted_rows.new_matcher(space, is_erased)
    local function erase_outcome(outcome)
        local reply = outcomes.reply_about(outcome, space.name) or {}
        if quotes_erased_row(reply) or (reply.rows ~= nil and has_erased_row(space, outcome, reply.rows, is_erased)) then
            return outcomes.replace_reply(outcome, {status = 'rejected', code = 'RESULT_ERASED'})
        elseif reply.id ~= nil and is_erased[history.encode_id(space, reply.id)] then
            reply.id = nil
            return outcomes.replace_reply(outcome, reply)
        end
        return false
    end

    -- A write to vinyl first stores its outcome in a journal. The sweep moves such outcomes to the spaces that are searched below.
    vinyl_writes.sweep()

    local count = 0
    for _, outcome_space in ipairs(outcomes.spaces()) do
        count = count + batches.change_rows(outcome_space.index[0], nil, erase_outcome)
    end
    return count
end

-- Returns the buckets of this shard as ranges, or '' without sharding. Outcomes move with their buckets, so the command checks that
-- the result is the same before and after an erasure.
erasure.buckets = steps.on_leader(function()
    if not buckets.is_on() then
        return ''
    end

    local readable = buckets.readable()
    if readable.counts.sending or readable.counts.receiving then
        error('buckets are moving: repeat the command when none are left to move', 0)
    end
    return readable.text
end)

-- Erases the copies of rows, and returns how many were erased in the log (`changes`), in outcomes (`results`) and in `tasks`.
-- `request` is {hash, space, ids}, where `hash` selects the version of config.yaml that the command has. Idempotent.
erasure.erase = steps.writing_on_leader(function(request)
    local catalog = spaces.catalog(request.hash)
    local stored_name = catalog.stored_names[request.space]
    -- Only one shard serves a space without a sharding key, but the other shards can have outcomes with its rows.
    local space = catalog.served[stored_name] or catalog.declared[stored_name]

    local is_erased = {}
    for _, id in ipairs(request.ids) do
        local key = history.encode_id(space, id)
        if not key then
            error(('no row can have the id %s'):format(id), 0)
        end
        is_erased[key] = true
    end

    local changes = erase_changes(space, is_erased)
    local results = erase_outcomes(space, is_erased)
    local tasks = carried_rows.erase_rows(space, is_erased)
    return {changes = changes, results = results, tasks = tasks}
end)

return erasure
