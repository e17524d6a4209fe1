-- Decides whether groups by a reference are read in the order by id. That is about twice as fast as the index of the reference, which
-- leads to rows that are scattered over the memory. But no call can continue such a scan, so it must fit into one call and one reply.
local groups = require('records.read.groups')
local relations = require('records.read.relations')
local row_versions = require('records.storage.row_versions')

local group_scans = {}

-- Fewer rows fit into the caches of the CPU, so the order in which they are read hardly matters.
local SCATTERED_ROWS = 100000

local function count_rows(space_name)
    return row_versions.estimate_length(box.space[space_name].index[0])
end

-- True if each relation of a filter is evaluated for at most groups.MAX_VALUES values.
local function has_small_relations(compiled)
    local are_small = true
    relations.visit(compiled, function(relation)
        are_small = are_small and not relation.is_list and count_rows(relation.space.name) <= groups.MAX_VALUES
    end)
    return are_small
end

-- Returns the name of the space whose ids are the keys of the groups, or nil.
local function find_target(aggregation)
    if #aggregation.by ~= 1 then
        return nil
    end
    local name = aggregation.by[1].references
    if name == nil or box.space[name] == nil then
        return nil
    end
    return name
end

---@param query Query
---@param meter Meter
function group_scans.prefers_order_by_id(query, meter)
    local aggregation = query.groups
    local space = query.space
    local target = find_target(aggregation)
    -- In a space of another program, a reference can have more values than its target has rows.
    if target == nil or space.is_existing then
        return false
    end
    local is_whole_space = query.after == nil and query.coverage == nil
    local has_no_limit = meter.max_steps == math.huge and meter:can_read_ahead(space)
    if not is_whole_space or not has_no_limit then
        return false
    end

    local row_count = count_rows(space.name)
    local fits_call = row_count <= groups.MAX_ROWS and has_small_relations(query.filter)
    local max_groups = math.min(groups.MAX_VALUES / aggregation.width, groups.count_fitting(aggregation, #aggregation.sum))
    local fits_reply = count_rows(target) <= max_groups
    return row_count >= SCATTERED_ROWS and fits_call and fits_reply
end

return group_scans
