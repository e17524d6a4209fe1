-- Tells whether a task can still use the id of a row. No function yields.
local buckets = require('records.catalog.buckets')
local change_tasks = require('records.tasks.change_tasks')
local log = require('records.changes.log')
local storage = require('records.tasks.storage')
local values = require('records.values.values')

local named_ids = {}

-- What one write examines: a few milliseconds of work.
local MAX_TASKS = 1000
local MAX_BYTES = 2 ^ 20

local UUID_PATTERN = '%f[%x]%x+%-%x+%-%x+%-%x+%-%x+'

-- Arguments do not say to which space an id belongs, so each number or UUID in them counts.
local function collect_from_arguments(keys, space, json)
    local field = space.key[1]
    local is_uuid = field.type_name == 'uuid'
    for text in json:gmatch(is_uuid and UUID_PATTERN or '%d+') do
        local id = field.type.parse(is_uuid and text:lower() or tonumber(text))
        keys[values.key_of(space.key, {[field.number] = id}) or ''] = true
    end
end

local function collect_from_references(keys, space, change)
    local changed_space = space.catalog.declared[change.space]
    for _, field in ipairs(changed_space and changed_space.fields or {}) do
        for _, side in ipairs({'before', 'after'}) do
            if field.references == space.name and change[side] ~= nil then
                keys[values.key_of({field}, change[side]) or ''] = true
            end
        end
    end
end

-- The rows without a kind do not count: they name no ids, and those of tracked tasks stay for a day.
local function has_too_many_tasks()
    local rows = 0
    local bytes = 0
    for _, kind in box.space[storage.KINDS]:pairs() do
        rows = rows + kind.rows
        bytes = bytes + kind.bytes
    end
    return rows > MAX_TASKS or bytes > MAX_BYTES
end

-- Returns the set of the ids of a space that stored tasks have in their arguments, or in the references of their rows. Its keys are
-- those of values.key_of(). Returns nil if that is unknown, because there are too many tasks, or other shards.
---@return table<string, true>?
function named_ids.collect(space)
    if buckets.is_on() or has_too_many_tasks() then
        return nil
    end
    local keys = {}
    for _, task in storage.tasks().index.queue:pairs({''}, {iterator = 'GT'}) do
        local payload = task.payload
        if payload.args ~= nil then
            collect_from_arguments(keys, space, payload.args)
        elseif payload.each ~= nil then
            collect_from_arguments(keys, space, payload.each.args)
            collect_from_arguments(keys, space, payload.each.row and payload.each.row.id or '')
        elseif payload.change ~= nil then
            collect_from_references(keys, space, payload.change)
        end
    end
    return keys
end

-- True if the task of a change of this row is stored.
function named_ids.has_change_task(space, key)
    return storage.tasks().index.lane:min(change_tasks.get_lane(space.name, key)) ~= nil
end

-- True if changes of a space, or of the spaces that refer to it, have yet to get their tasks.
function named_ids.has_backlog(space)
    local is_related = {[space.name] = true}
    for _, referrer in ipairs(space.referrers) do
        if referrer.served ~= nil then
            is_related[referrer.served.name] = true
        end
    end
    for _, kind in box.space[storage.KINDS]:pairs() do
        for space_name, cursor in pairs(kind.cursors) do
            local last = is_related[space_name] and log.last(space_name)
            if last and last.number > cursor and not storage.get_extras(kind).starts_anew then
                return true
            end
        end
    end
    return false
end

return named_ids
