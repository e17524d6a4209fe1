-- Finds rows that violate a constraint that was declared later: dangling references, and duplicates in a unique field.
-- New writes must satisfy the constraint; these rows stay unchanged, and are reported until they are corrected.
local binary = require('records.binary')
local fiber = require('fiber')
local garbage = require('records.garbage')
local indexes = require('records.indexes')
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
        local key = binary.pack({value == nil and box.NULL or values.for_index(field, value)})
        if value ~= nil and target:get(key) == nil then
            for _, found in ipairs(index:select(key, {limit = problems.MAX_IDS - #dangling})) do
                table.insert(dangling, found)
            end
            count = count + index:count(key)
        end
        examined = examined + 1
        if examined % CHUNK == 0 then
            collect_and_yield()
        end
        -- Skips all other rows with the same value.
        row = index:select(key, {iterator = 'GT', limit = 1})[1]
    end
    return count > 0
        and ('%s of %s refers to no row of %s'):format(field.name, name_rows(space, dangling, count), field.references) or nil
end

-- Returns a message that names the first groups of rows with equal values, or nil. `index` has the fields and the key.
function contradictions.in_unique(space, fields, index)
    local definition, named, groups = indexes.definition_of(index), {}, 0
    local of_fields, key, previous, group, count = indexes.definition_of(index, #fields), nil, nil, {}, 0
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
            -- With a collation, values with different keys can be equal.
            if not own or not key or (own ~= key and of_fields:compare(row, previous) ~= 0) then
                end_group()
            end
            key, previous, count = own, row, count + 1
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
