-- Filters, as the gateway sends them: {field = {operator = operand}}. All conditions must match.
local conditions = require('records.conditions')
local validation = require('records.validation')

local filter = {}

-- conditions.ranges() for the column at a position of an index.
function filter.ranges(compiled, index, position)
    local column = position <= index.width and index.columns[position]
    local one = column and compiled.by_number[column.number]
    if not one then
        return nil
    end
    compiled.ranges[column] = compiled.ranges[column] or conditions.ranges(one, index, column)
    return compiled.ranges[column]
end

-- True if the row matches all conditions.
function filter.matches(compiled, row)
    for _, one in ipairs(compiled.fields) do
        if not conditions.matches(one, row[one.field.number]) then
            return false
        end
    end
    return true
end

-- Returns a filter for the functions above. `fields` is empty if it has no conditions.
function filter.compile(space, given)
    validation.check_keys(given, space.by_name, 'a filter')
    local compiled = {fields = {}, by_number = {}, ranges = {}}
    for name, operands in pairs(given ~= nil and given or {}) do
        local one = conditions.compile(space, space.by_name[name], operands)
        table.insert(compiled.fields, one)
        compiled.by_number[one.field.number] = one
    end
    return compiled
end

return filter
