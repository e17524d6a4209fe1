-- Chooses between a rebuild and a direct build, and collects the changes that one pass of the schema leaves to rebuilds. See rebuild.lua.
local copy = require('records.rebuild.copy')
local failures = require('records.rebuild.failures')
local layout = require('records.catalog.layout')
local leadership = require('replicaset.leadership')
local memory = require('records.rebuild.memory')
local obstacles = require('records.rebuild.obstacles')
local spaces = require('records.catalog.spaces')
local write_pause = require('records.storage.write_pause')

local orders = {
    -- Raised by a step of the schema that a rebuild will complete. It is no failure.
    DEFERRED = {},
}

--- A new index.
---@class IndexChange
---@field name string
---@field options table The options of Tarantool's create_index().
---@field defaults table<integer, any>? By the position of a field: the value for the rows that have none.
---@field is_optional boolean? True for a unique index that is left out if rows have duplicates.

--- What one step of the schema changes. `entries` has new entries of the format, by their positions.
---@alias RowChange {index: IndexChange?, entries: table<integer, table>?}

--- All changes of one space.
---@class RebuildOrder
---@field space_name string
---@field source_digest string? The result of copy.digest_source() at the first change.
---@field indexes IndexChange[]
---@field entries table<integer, table>
---@field changes table<string, boolean> The set of the names of the changes.

-- The leader asks for a little less memory than a plan does, so that the rows of the seconds in between cause no direct build.
local TOLERANCE = 0.97
local INTERRUPTED = 'a change of the leader has interrupted the direct build of its index or format'

local configured_min_rows
-- True after the first swap since the last activation of a declaration.
local has_rebuilt = false
local pass_term
---@type table<string, RebuildOrder>, table<string, RebuildOrder> The orders of this pass and of the last pass, by stored name.
local current, previous = {}, {}
---@type table<string, boolean> For each space that this pass has asked about: true for a rebuild.
local choices = {}
---@type string? The stored name of the large space whose direct build is running.
local directly_built

---@param min_rows integer? The setting `rebuild_min_rows`.
function orders.configure(min_rows)
    configured_min_rows = min_rows
    has_rebuilt = false
end

function orders.begin_pass()
    -- Another leader can have carried out the orders of an earlier term.
    previous = pass_term == leadership.term() and current or {}
    pass_term = leadership.term()
    current = {}
    choices = {}
    failures.forget_after_release()
end

--- True if a space has enough rows to be rebuilt.
---@param space table A space of Tarantool.
---@param min_rows integer? The setting `rebuild_min_rows`.
function orders.is_large(space, min_rows)
    local is_tarantool_3 = leadership.has_synchronous_spaces()
    return is_tarantool_3 and space.index[0] ~= nil and space:len() >= (min_rows or write_pause.MANY_ROWS)
end

--- Like is_large(), with the setting of this node.
---@param space table A space of Tarantool.
function orders.is_large_here(space)
    return orders.is_large(space, configured_min_rows)
end

-- Returns the names of the changes that are being copied, or that have waited for a copy in the last pass; or nil.
local function find_earlier_changes(space_name)
    local running = copy.find()
    if running ~= nil and running.space_name == space_name then
        return running.changes
    end
    return previous[space_name] and previous[space_name].changes
end

local function can_rebuild(space)
    if not orders.is_large_here(space) then
        return false
    elseif find_earlier_changes(space.name) ~= nil then
        return true
    end
    local new_indexes = layout.list_missing_indexes(spaces.declared()[space.name])
    local options = {copy_bytes = TOLERANCE * memory.estimate_copy(space, #new_indexes)}
    local obstacle, short_of_memory = obstacles.find(space, options)
    if short_of_memory ~= nil and has_rebuilt then
        -- The indexes of that rebuild have taken the room, so the plan has not warned of a direct build.
        failures.record(space.name, obstacle)
        failures.raise_if_recorded(space.name)
    end
    return obstacle == nil
end

--- True if the changes of a space are left to a rebuild. Raises the failure of an earlier attempt. Yields.
---@param space table A space of Tarantool.
function orders.chooses_rebuild(space)
    failures.raise_if_recorded(space.name)
    if choices[space.name] == nil then
        choices[space.name] = can_rebuild(space)
    end
    return choices[space.name]
end

local function is_ordered(space_name, change_name)
    local changes = current[space_name] and current[space_name].changes or {}
    local earlier_changes = find_earlier_changes(space_name) or {}
    return changes[change_name] == true or earlier_changes[change_name] == true or failures.has(space_name)
end

--- True if an index is ordered already, or would be refused, so that the scans before its build need not be repeated.
---@param space_name string
---@param index_name string
function orders.has_index(space_name, index_name)
    return is_ordered(space_name, 'index ' .. index_name)
end

--- Like has_index(), for the entry of the format at a position.
---@param space_name string
---@param number integer
function orders.has_entry(space_name, number)
    return is_ordered(space_name, 'field ' .. number)
end

---@param change RowChange
local function add_to_order(space_name, change)
    local order = current[space_name]
    if order == nil then
        order = {space_name = space_name, source_digest = copy.digest_source(space_name), indexes = {}, entries = {}, changes = {}}
        current[space_name] = order
    end
    if change.index ~= nil and not order.changes['index ' .. change.index.name] then
        order.changes['index ' .. change.index.name] = true
        table.insert(order.indexes, change.index)
    end
    for number, entry in pairs(change.entries or {}) do
        order.changes['field ' .. number] = true
        order.entries[number] = entry
    end
end

-- The failure is recorded in advance, because the build can depose the leader.
local function build_once(space_name, build)
    failures.record(space_name, INTERRUPTED)
    directly_built = space_name
    local succeeded, err = pcall(build)
    directly_built = nil
    failures.record(space_name, not succeeded and failures.describe(err) or nil)
    failures.raise_if_recorded(space_name)
end

---@param space_name string
function orders.is_building_directly(space_name)
    return directly_built == space_name
end

--- Makes a change for which Tarantool reads all rows. Either calls `build_directly`, or orders a rebuild and raises DEFERRED.
---@param space table A space of Tarantool.
---@param change RowChange
---@param build_directly fun()
function orders.build(space, change, build_directly)
    if orders.chooses_rebuild(space) then
        add_to_order(space.name, change)
        error(orders.DEFERRED, 0)
    elseif orders.is_large(space, write_pause.MANY_ROWS) then
        build_once(space.name, build_directly)
    else
        build_directly()
    end
end

--- Returns the orders of this pass, by the stored names of their spaces.
---@return table<string, RebuildOrder>
function orders.list()
    return current
end

--- Called after the swap. What the space still lacks must pass its scans again.
---@param space_name string
function orders.mark_done(space_name)
    current[space_name] = nil
    has_rebuilt = true
end

return orders
