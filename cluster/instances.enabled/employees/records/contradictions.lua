-- Finds rows that violate a constraint that was declared later: dangling references, and duplicates in a unique field.
-- New writes must satisfy the constraint; these rows stay unchanged, and are reported until they are corrected.
local fiber = require('fiber')
local garbage = require('records.garbage')
local problems = require('records.problems')
local key_of = require('records.rows').key_of

local contradictions = {}

-- Rows examined between two yields: about 0.3 ms of Tarantool's thread.
local CHUNK = 300
local MAX_GROUPS = 5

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

-- Returns a message that names the first groups of rows with equal values, or nil.
function contradictions.in_unique(space, field)
    local index, named, groups = box.space[space.name].index[field.name], {}, 0
    local key, ids, count = nil, {}, 0
    local function end_group()
        if count > 1 then
            groups = groups + 1
            named[groups] = groups <= MAX_GROUPS and problems.rows(ids, count) or nil
        end
        count = 0
    end
    local rows = index:select({}, {limit = CHUNK})
    while #rows > 0 do
        for _, row in ipairs(rows) do
            local value = row[field.number]
            local own = value ~= nil and field.type.key(value)
            if not own or own ~= key then
                end_group()
            end
            key, count = own, count + 1
            ids[math.min(count, problems.MAX_IDS + 1)] = row[1]
        end
        collect_and_yield()
        rows = index:select(key_of(field, rows[#rows]), {iterator = 'GT', limit = CHUNK})
    end
    end_group()
    named[1] = named[1] and ('%s is unique, but %s have equal values'):format(field.name, named[1])
    return named[1] and table.concat(named, '; so do ') .. (groups > #named and (' (%d groups in all)'):format(groups) or '')
end

return contradictions
