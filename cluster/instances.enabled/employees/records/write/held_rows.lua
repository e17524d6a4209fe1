-- The rows that a turn holds (write/turns.lua, write/task_turns.lua). Tells whether a write changes the held fields of such a row, however
-- it finds the row.
local fiber = require('fiber')
local fibers = require('replicaset.fibers')
local field_values = require('records.constraints.field_values')
local validation = require('records.values.validation')
local values = require('records.values.values')

local held_rows = {}

---@class WantedRows The rows of one read.
---@field read string As in TurnClaim.
---@field space string
---@field ids any[][] The parts of each id.
---@field fields string[] The fields that the call has used.

---@alias HeldRows table<string, table<string, table[]>> The held fields, by the stored name of the space and by the key of the row.

---@class RowHolder
---@field rows HeldRows

---@alias RowWatch {holders: RowHolder[], disturbed: table<RowHolder, boolean>, outer: RowWatch?}

---@type table<integer, RowWatch> By the id of the fiber that applies a write.
local watches = {}
local watch_count = 0

---@return string?
local function to_key(space, id)
    local row = {}
    for i, field in ipairs(space.key) do
        row[field.number] = field.type.parse(id[i])
    end
    return values.key_of(space.key, row)
end

---@param held HeldRows
---@param wanted WantedRows
local function add_rows(held, space, wanted)
    local fields_by_key = held[space.name] or {}
    held[space.name] = fields_by_key
    for _, id in ipairs(wanted.ids) do
        local key = to_key(space, id)
        if key ~= nil then
            local fields = fields_by_key[key] or {}
            fields_by_key[key] = fields
            for _, name in ipairs(wanted.fields) do
                fields[#fields + 1] = space.by_name[name]
            end
        end
    end
end

--- Leaves out what the catalog lacks, because a commit could not verify that either.
---@param list WantedRows[]
---@return HeldRows
function held_rows.parse(list, catalog)
    local held = {}
    for _, wanted in ipairs(list) do
        local space = validation.parse(catalog.find, catalog, wanted.space)
        if space ~= nil then
            add_rows(held, space, wanted)
        end
    end
    return held
end

---@param holder RowHolder
local function is_disturbed(holder, space, row, changed)
    local fields_by_key = holder.rows[space.name]
    local fields = fields_by_key and fields_by_key[values.key_of(space.key, row)]
    if fields == nil then
        return false
    end
    return changed == nil or field_values.has_any_changed(fields, changed, row)
end

---@param first HeldRows
---@param second HeldRows
function held_rows.have_common_row(first, second)
    for space_name, fields_by_key in pairs(first) do
        for key in pairs(second[space_name] and fields_by_key or {}) do
            if second[space_name][key] ~= nil then
                return true
            end
        end
    end
    return false
end

--- Must be called for each stored row that a write updates or removes. `changed` is nil for a removal.
function held_rows.note_change(space, row, changed)
    local watch = watch_count > 0 and watches[fiber.id()]
    while watch do
        for _, holder in ipairs(watch.holders) do
            watch.disturbed[holder] = watch.disturbed[holder] or is_disturbed(holder, space, row, changed)
        end
        watch = watch.outer
    end
end

--- Returns the result of `apply(write)`, and for each holder whether that has changed its rows. `apply` can watch further holders.
---@param holders RowHolder[]
---@return table, table<RowHolder, boolean>
function held_rows.watch(holders, apply, write)
    local watch = {holders = holders, disturbed = {}, outer = watches[fiber.id()]}
    local function end_watch()
        watches[fiber.id()] = watch.outer
        watch_count = watch_count - 1
    end
    watches[fiber.id()] = watch
    watch_count = watch_count + 1
    local reply = fibers.finally(end_watch, apply, write)
    return reply, watch.disturbed
end

return held_rows
