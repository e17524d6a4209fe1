-- Finds rows that violate a constraint that was declared later: dangling references, and duplicates in a unique field.
-- New writes must satisfy the constraint; these rows stay unchanged, and are reported until they are corrected.
local fiber = require('fiber')
local garbage = require('records.garbage')
local indexes = require('records.indexes')
local key_def = require('key_def')
local problems = require('records.problems')
local values = require('records.values')

local contradictions = {}

-- Rows examined between two yields: about 0.3 ms of Tarantool's thread.
local CHUNK = 300
local MAX_GROUPS = 5

local function collect_and_yield()
    garbage.collect_after(CHUNK)
    fiber.yield()
end

local function name_rows(space, rows, count)
    local ids = {}
    for i, row in ipairs(rows) do
        ids[i] = values.key_of(space.key, row)
    end
    return problems.rows(ids, count)
end

-- Returns a message if rows refer to a missing row, or nil.
function contradictions.in_reference(space, field)
    local index, target = indexes.beginning_with(box.space[space.name], {field}), box.space[field.references]
    if target == nil then
        return ('%s refers to %s, which does not exist yet'):format(field.name, field.references)
    end
    local dangling, count, examined = {}, 0, 0
    local row = index:min()
    while row ~= nil do
        local value = row[field.number]
        if value ~= nil and target:get({value}) == nil then
            for _, found in ipairs(index:select({value}, {limit = problems.MAX_IDS - #dangling})) do
                table.insert(dangling, found)
            end
            count = count + index:count({value})
        end
        examined = examined + 1
        if examined % CHUNK == 0 then
            collect_and_yield()
        end
        -- Skips all other rows with the same value.
        row = index:select({value == nil and box.NULL or value}, {iterator = 'GT', limit = 1})[1]
    end
    return count > 0
        and ('%s of %s refers to no row of %s'):format(field.name, name_rows(space, dangling, count), field.references) or nil
end

-- Returns a message that names the first groups of rows with equal values, or nil. `index` has the fields and the key.
function contradictions.in_unique(space, fields, index)
    local definition, named, groups = key_def.new(index.parts), {}, 0
    local key, group, count = nil, {}, 0
    local function end_group()
        if count > 1 then
            groups = groups + 1
            named[groups] = groups <= MAX_GROUPS and name_rows(space, group, count) or nil
        end
        count = 0
    end
    local rows = index:select({}, {limit = CHUNK})
    while #rows > 0 do
        for _, row in ipairs(rows) do
            local own = values.key_of(fields, row)
            if not own or own ~= key then
                end_group()
            end
            key, count = own, count + 1
            group[math.min(count, problems.MAX_IDS + 1)] = row
        end
        collect_and_yield()
        rows = index:select(definition:extract_key(rows[#rows]), {iterator = 'GT', limit = CHUNK})
    end
    end_group()
    named[1] = named[1] and ('%s is unique, but %s have equal values'):format(indexes.names_of(fields, ' with '), named[1])
    return named[1] and table.concat(named, '; so do ') .. (groups > #named and (' (%d groups in all)'):format(groups) or '')
end

return contradictions
