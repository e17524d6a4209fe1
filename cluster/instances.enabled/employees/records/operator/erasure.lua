-- The steps of `employee-gateway erase`: removes the copies of removed rows from the change log, stored outcomes and tasks.
-- An outcome is the reply to a write, kept so that a retry gets the same reply. In all functions, `erased_until` has the rows to
-- erase, keyed by history.encode_id(). Its values are times in milliseconds: later changes are those of another row with the same id.
--
-- Waiting is no substitute for an erasure: outcomes do not age while all nodes are down.
local batches = require('records.storage.batches')
local buckets = require('records.catalog.buckets')
local carried_rows = require('records.tasks.carried_rows')
local chains = require('records.changes.chains')
local fun = require('fun')
local history = require('records.changes.history')
local log = require('records.changes.log')
local outcomes = require('records.storage.outcomes')
local quoted_rows = require('records.write.quoted_rows')
local removed_referrers = require('records.operator.removed_referrers')
local spaces = require('records.catalog.spaces')
local steps = require('records.operator.steps')
local vinyl_writes = require('records.write.vinyl_writes')
local wire = require('records.values.wire')

local erasure = {}

-- The field of a log entry that has its time, in microseconds.
local ENTRY_AT = 3
-- The field of a log entry that has its kind. Only the kind 'change' stands for a changed row.
local ENTRY_KIND = 4
-- The fields of a change that have the row before and after it.
local ENTRY_PREVIOUS_ROW = 5
local ENTRY_NEW_ROW = 6
-- The name of a field that an update has changed, and that has lost a value. The history shows the update even if no difference is left.
local ENTRY_ERASED_FIELD = 14

-- Erases the logged changes of the rows. Returns the number of erased changes.
local function erase_changes(space, erased_until)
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
        local until_ms = change ~= nil and erased_until[history.encode_changed_key(space, change)]
        if change == nil or (until_ms and math.floor(tonumber(entry[ENTRY_AT]) / 1000) <= until_ms) then
            log.erase(entry)
            return true
        end
        return false
    end)
    log.announce_erasure()
    return count
end

-- True if `list`, or a list at any depth in it, is an erased row. A reply encodes a row as a list of values, and can nest lists of rows.
local function contains_erased_row(space, list, erased_until)
    local id = quoted_rows.extract_id(space, list)
    if erased_until[history.encode_id(space, id)] then
        return true
    end
    for _, item in ipairs(list) do
        if type(item) == 'table' and contains_erased_row(space, item, erased_until) then
            return true
        end
    end
    return false
end

-- True if the rows of a stored reply include an erased row. If an outcome does not say which space each row is from, its
-- rows are matched by id alone.
local function has_erased_row(space, outcome, rows, erased_until)
    local row_spaces = outcomes.row_spaces(outcome)
    if row_spaces ~= nil then
        rows = outcomes.collect_rows(rows, row_spaces, space.name, {})
    end
    return contains_erased_row(space, rows, erased_until)
end

-- Replaces the stored replies that have an erased row, and removes an erased id from other replies. Returns the number of the
-- replies that were changed in either way.
local function erase_outcomes(space, erased_until)
    local quotes_erased_row = quoted_rows.new_matcher(space, erased_until)
    local function erase_outcome(outcome)
        local reply = outcomes.reply_about(outcome, space.name) or {}
        if quotes_erased_row(reply) or (reply.rows ~= nil and has_erased_row(space, outcome, reply.rows, erased_until)) then
            return outcomes.replace_reply(outcome, {status = 'rejected', code = 'RESULT_ERASED'})
        elseif reply.id ~= nil and erased_until[history.encode_id(space, reply.id)] then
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

local function find_space(hash, name)
    local catalog = spaces.catalog(hash)
    local stored_name = catalog.stored_names[name]
    -- Only one shard serves a space without a sharding key, but the other shards can have outcomes with its rows.
    return catalog.served[stored_name] or catalog.declared[stored_name]
end

-- Returns `erased_until` for a request.
local function parse_rows(space, request)
    local erased_until = {}
    local function add(id, until_ms)
        local key = history.encode_id(space, id)
        if not key then
            error(('no row can have the id %s'):format(id), 0)
        end
        erased_until[key] = until_ms
    end

    for _, id in ipairs(request.ids) do
        add(id, math.huge)
    end
    for _, reused in ipairs(request.reused_ids or {}) do
        add(reused.id, reused.until_ms)
    end
    return erased_until
end

-- Returns the space and the field of `request.referrer`.
local function find_referrer(request)
    local space = find_space(request.hash, request.referrer.space)
    return space, assert(fun.iter(space.listed):grep(function(each) return each.name == request.referrer.field end):nth(1))
end

-- Returns the rows of `request.referrer` that have a copy which refers to one of the rows: operator/removed_referrers.lua.
erasure.find_referrers = steps.writing_on_leader(function(request)
    local target = find_space(request.hash, request.space)
    local space, field = find_referrer(request)
    vinyl_writes.sweep()
    return removed_referrers.find({space = space, field = field, target = target, is_target = parse_rows(target, request)})
end)

-- Erases the copies of rows, and returns how many were erased in the log (`changes`), in outcomes (`results`) and in `tasks`.
-- `request` is {hash, space, ids, reused_ids}, where `hash` selects the version of config.yaml that the command has. Idempotent.
erasure.erase = steps.writing_on_leader(function(request)
    local space = find_space(request.hash, request.space)
    local erased_until = parse_rows(space, request)
    local changes = erase_changes(space, erased_until)
    local results = erase_outcomes(space, erased_until)
    local tasks = carried_rows.erase_rows(space, erased_until)
    return {changes = changes, results = results, tasks = tasks}
end)

-- Sets one field to null in the logged rows that `is_erased` selects. Returns the number of these changes.
---@param is_erased fun(row: table, at_ms: number): boolean
local function erase_logged_references(space, field, is_erased)
    if log.index() == nil then
        return 0
    end
    local count = batches.change_rows(log.index(), space.name, function(entry)
        local change = entry[ENTRY_KIND] == 'change' and log.joined(entry)
        local at_ms = math.floor(tonumber(entry[ENTRY_AT]) / 1000)
        local function refers(row)
            return row ~= nil and is_erased(row, at_ms)
        end
        local previous, changed = change and change[ENTRY_PREVIOUS_ROW] or nil, change and change[ENTRY_NEW_ROW] or nil
        if not (refers(previous) or refers(changed)) then
            return false
        elseif previous ~= nil and changed ~= nil and previous[field.number] ~= changed[field.number] then
            entry = chains.set_field(log.index(), entry, ENTRY_ERASED_FIELD, field.name)
        end
        log.edit_rows(entry, function(row) return refers(row) and row:update({{'=', field.number, box.NULL}}) or row end)
        return true
    end)
    log.announce_erasure()
    return count
end

-- Removes the ids of the rows from the field `request.referrer`, in the change log and in tasks. Returns the number of these changes.
-- Must follow all searches for referring rows, which need these ids. Idempotent.
erasure.erase_references = steps.writing_on_leader(function(request)
    local target = find_space(request.hash, request.space)
    local erased_until = parse_rows(target, request)
    local space, field = find_referrer(request)
    local function is_erased(row, at_ms)
        local key = row[field.number] ~= nil and history.encode_id(target, wire.value(field.type, row[field.number]))
        return key and at_ms <= (erased_until[key] or -1) or false
    end

    local count = erase_logged_references(space, field, is_erased)
    carried_rows.erase_field(space, field.number, is_erased)
    return count
end)

return erasure
