-- Derives the space that a rebuild makes from its order, and creates the empty copy. See rebuild.lua.
local copy = require('records.rebuild.copy')
local formats = require('records.catalog.formats')
local leadership = require('replicaset.leadership')
local msgpack = require('msgpack')
local vshard = require('records.catalog.vshard')

local target = {
    -- The name of the index of buckets in the copy. vshard would move the rows of every space that has the real name.
    BUCKET_INDEX = 'future bucket index',
}

-- The keys of an entry that make Tarantool check or store rows. The copy gets the other keys at the swap: Tarantool's `default` would
-- change values, and with those of this project it would pass for its source.
local STORAGE_KEYS = {'name', 'type', 'is_nullable', 'nullable_action', 'collation', 'constraint', 'compression', 'scale'}

--- Returns the format of the rebuilt space. Checked fields (catalog/formats.lua) get their real types.
---@param order RebuildOrder
---@return table[]
function target.build_format(order)
    local format = formats.read(order.space_name)
    for number, entry in pairs(order.entries) do
        format[number] = entry
    end
    return format
end

--- Returns a string that is equal for orders with the same copy of the same source.
---@param order RebuildOrder
function target.describe(order)
    local parts = {}
    for _, index in ipairs(order.indexes) do
        table.insert(parts, index.name)
    end
    for number, entry in pairs(order.entries) do
        table.insert(parts, ('%d %s %s'):format(number, entry.type, entry.is_nullable and 'nullable' or 'required'))
    end
    table.sort(parts)
    return table.concat(parts, ', ')
end

---@param order RebuildOrder
---@return CopyDefinition
local function define(order)
    local optional_indexes = {}
    local defaults = {}
    for _, index in ipairs(order.indexes) do
        if index.is_optional then
            table.insert(optional_indexes, index.name)
        end
        for number, value in pairs(index.defaults or {}) do
            table.insert(defaults, {number, string.hex(msgpack.encode(value))})
        end
    end
    return {
        space_name = order.space_name,
        source_digest = assert(order.source_digest),
        target = target.describe(order),
        changes = order.changes,
        optional_indexes = optional_indexes,
        defaults = defaults,
    }
end

---@param order RebuildOrder
local function build_format_of_copy(order)
    local format = {}
    for number, entry in ipairs(target.build_format(order)) do
        format[number] = {}
        for _, key in ipairs(STORAGE_KEYS) do
            format[number][key] = entry[key]
        end
    end
    format[1].rebuild = define(order)
    return format
end

local function name_in_copy(index_name)
    return index_name == vshard.index_name() and target.BUCKET_INDEX or index_name
end

--- Creates the copy and its state, in the open transaction. The indexes of the source keep their ids.
---@param order RebuildOrder
function target.create_copy(order)
    local source = box.space._space.index.name:get(order.space_name)
    local space = box.schema.space.create(copy.NAME, {user = source.owner, field_count = source.field_count})
    box.space._space:update(space.id, {{'=', 'flags', source.flags}, {'=', 'format', build_format_of_copy(order)}})
    for _, index in ipairs(box.space._index:select(source.id)) do
        box.space._index:insert(index:update({{'=', 'id', space.id}, {'=', 'name', name_in_copy(index.name)}}))
    end
    for _, index in ipairs(order.indexes) do
        space:create_index(name_in_copy(index.name), index.options)
    end
    copy.create_state((leadership.led_terms()))
end

return target
