-- The steps of `employee-gateway erase`: removes the copies of removed rows from the change log and from stored outcomes.
local batches = require('records.storage.batches')
local buckets = require('records.catalog.buckets')
local history = require('records.changes.history')
local log = require('records.changes.log')
local outcomes = require('records.storage.outcomes')
local spaces = require('records.catalog.spaces')
local steps = require('records.operator.steps')
local vinyl_writes = require('records.write.vinyl_writes')
local wire = require('records.values.wire')

local erasure = {}

local function erase_changes(space, is_erased)
    return log.index() and batches.change_rows(log.index(), space.name, function(entry)
        local change = entry[4] == 'change' and log.joined(entry)
        -- A change that has lost its first parts can be that of any row.
        if change == nil or (change and is_erased[history.key_of_change(space, change)]) then
            log.erase(entry)
            return true
        end
    end) or 0
end

-- `list` is a row as it was sent, or has rows at any depth.
local function has_row(space, list, is_erased)
    local row, id = wire.parse_row(space, list), {}
    for i, field in ipairs(space.key) do
        id[i] = row[field.number]
    end
    local found = is_erased[history.key_of_id(space, #space.key > 1 and id or id[1])]
    for _, item in ipairs(list) do
        found = found or type(item) == 'table' and has_row(space, item, is_erased)
    end
    return found
end

local function erase_outcomes(space, is_erased)
    local function erase(row)
        local reply = outcomes.reply_about(row, space.name) or {}
        if reply.rows ~= nil and has_row(space, reply.rows, is_erased) then
            return outcomes.replace_reply(row, {status = 'rejected', code = 'RESULT_ERASED'})
        elseif reply.id ~= nil and is_erased[history.key_of_id(space, reply.id)] then
            reply.id = nil
            return outcomes.replace_reply(row, reply)
        end
    end
    vinyl_writes.sweep()
    local count = 0
    for _, requests in ipairs(outcomes.spaces()) do
        count = count + batches.change_rows(requests.index[0], nil, erase)
    end
    return count
end

-- The buckets of this shard. Outcomes move with them, so they must be the same before and after an erasure.
erasure.buckets = steps.on_leader(function()
    local readable = buckets.is_on() and buckets.readable() or {text = '', counts = {}}
    if readable.counts.sending or readable.counts.receiving then
        error('buckets are moving: repeat the command when none are left to move', 0)
    end
    return readable.text
end)

-- `request` is {hash, space, ids}. Idempotent.
erasure.erase = steps.writing(function(request)
    local catalog, is_erased = spaces.catalog(request.hash), {}
    -- Other shards lack the spaces of the home shard, but can have outcomes with their rows.
    local name = catalog.stored_names[request.space]
    local space = catalog.served[name] or catalog.declared[name]
    for _, id in ipairs(request.ids) do
        is_erased[history.key_of_id(space, id) or error(('no row can have the id %s'):format(id), 0)] = true
    end
    return {changes = erase_changes(space, is_erased), results = erase_outcomes(space, is_erased)}
end)

return erasure
