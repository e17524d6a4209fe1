-- Finds the stored strings and numbers that are outside a new `min` or `max`, for operator/constraint_plan.lua. The command itself
-- tests the limits of bytes, together with patterns (src/admin/release/stored-values.ts).
local contradictions = require('records.schema.contradictions')
local released_rows = require('records.schema.released_rows')
local utf8 = require('utf8')

local limit_plan = {}

-- A limit can be a decimal or a 64-bit integer. A rounded number is good enough to tell whether the limit has become narrower.
local function to_number(limit, default)
    return limit ~= nil and tonumber((tostring(limit):gsub('U?LL$', ''))) or default
end

local function is_narrower(field, running_field)
    local raises_min = to_number(field.min, -math.huge) > to_number(running_field.min, -math.huge)
    local lowers_max = to_number(field.max, math.huge) < to_number(running_field.max, math.huge)
    return raises_min or lowers_max
end

local function is_outside_limits(field, value)
    if not field.type.has(value) then
        return false
    elseif field.type_name == 'string' then
        local length = utf8.len(value)
        return length < (field.min or 0) or length > (field.max or math.huge)
    end
    local is_too_small = field.min ~= nil and field.type.less(value, field.min)
    local is_too_large = field.max ~= nil and field.type.less(field.max, value)
    return is_too_small or is_too_large
end

--- True if the stored values of a declared field must be compared with its limits.
---@param running BoundSpace? The same space in the running declaration.
---@param tests_all boolean? True to test a declared limit even if it is not new.
function limit_plan.needs_test(field, running, tests_all)
    if not field.type.has_limits or field.type_name == 'varbinary' then
        return false
    end
    if tests_all then
        return field.has_declared_limit
    end
    local running_field = running and running.fields[field.number]
    if field.has_declared_limit and running_field ~= nil and released_rows.changes_field(running, field) then
        return true
    end
    return running_field ~= nil and running_field.type_name == field.type_name and is_narrower(field, running_field)
end

--- Returns a text that names the rows whose value is outside the limits of a field, or nil.
function limit_plan.find_rows(space, field)
    return contradictions.find_rows(space, function(row)
        return is_outside_limits(field, released_rows.get(row, field))
    end)
end

return limit_plan
