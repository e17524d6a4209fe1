-- Finds rows that violate a constraint that was declared later: dangling references, and duplicates in a unique field.
-- New writes must satisfy the constraint; these rows stay unchanged, and are reported until they are corrected.
local fiber = require('fiber')
local garbage = require('records.garbage')
local problems = require('records.problems')
local key_of = require('records.rows').key_of

local contradictions = {}

-- Rows examined between two yields: about 0.3 ms of Tarantool's thread.
local CHUNK = 300

local function collect_and_yield()
    garbage.collect_after(CHUNK)
    fiber.yield()
end

-- Returns a message if rows refer to a missing row, or nil.
function contradictions.in_reference(space, field)
    local index, target = box.space[space.name].index[field.name], box.space[field.references]
    if target == nil then
        return ('%s refers to %s, which does not exist yet'):format(field.name, field.references)
    end
    local ids, count, examined = {}, 0, 0
    local row = index:min()
    while row ~= nil do
        local value = row[field.number]
        if value ~= nil and target:get(value) == nil then
            for _, found in ipairs(index:select({value}, {limit = problems.MAX_IDS - #ids})) do
                table.insert(ids, found[1])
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
        and ('%s of %s refers to no row of %s'):format(field.name, problems.rows(ids, count), field.references) or nil
end

-- Returns a message if several rows have the same value, or nil.
function contradictions.in_unique(space, field)
    local index, number = box.space[space.name].index[field.name], field.number
    local ids, count, previous, is_in_group = {}, 0, nil, false
    local function add(row)
        count = count + 1
        ids[#ids + 1] = #ids < problems.MAX_IDS and row[1] or nil
    end
    local rows = index:select({}, {limit = CHUNK})
    while #rows > 0 do
        for _, row in ipairs(rows) do
            local value = row[number]
            local is_equal = value ~= nil and previous ~= nil and previous[number] ~= nil
                and field.type.key(previous[number]) == field.type.key(value)
            if is_equal and not is_in_group then
                add(previous)
            end
            if is_equal then
                add(row)
            end
            previous, is_in_group = row, is_equal
        end
        collect_and_yield()
        rows = index:select(key_of(field, previous), {iterator = 'GT', limit = CHUNK})
    end
    return count > 0 and ('%s is unique, but %s have equal values'):format(field.name, problems.rows(ids, count)) or nil
end

return contradictions
