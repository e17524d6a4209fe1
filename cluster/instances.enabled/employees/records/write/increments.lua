-- The `increment` of an update: {name of a field -> amount}. The sums are made in the transaction, so simultaneous ones all count.
local rejections = require('records.write.rejections')
local values = require('records.values.values')

local increments = {}

-- Nil if the field cannot have it. Decimals raise an error if they overflow.
local function sum_of(field, value, amount)
    if value == nil then
        value = field.default or field.type.parse(0)
    end
    local done, sum = pcall(field.type.sum, value, amount)
    if not field.type.has(value) or not done or sum == nil then
        return nil
    end
    local problem, stored = values.check(field, sum)
    return problem == nil and stored or nil
end

-- Returns the changes of an update with the sums, and one rejection for all that their fields cannot have. Null counts as 0.
function increments.apply(space, row, write)
    if write.increment == nil then
        return write.changes, nil
    end
    local changes, rejection = table.copy(write.changes), nil
    for number, field in ipairs(space.fields) do
        local amount = write.increment[field.name]
        if amount ~= nil then
            changes[number] = sum_of(field, row[number], amount)
            if changes[number] == nil then
                rejection = rejections.join(rejection, rejections.of_row(space, '_OUT_OF_RANGE', {id = write.id, field = field.name}))
            end
        end
    end
    return changes, rejection
end

return increments
