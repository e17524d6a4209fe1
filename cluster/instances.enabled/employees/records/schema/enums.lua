-- Compares stored rows with the `values` of their fields, on the leader. The database knows nothing of these values, so a new
-- one changes no schema.
local attempts = require('records.schema.attempts')
local bucket_field = require('records.catalog.bucket_field')
local contradictions = require('records.schema.contradictions')
local leadership = require('replicaset.leadership')
local problems = require('records.declaration.problems')
local spaces = require('records.catalog.spaces')
local validation = require('records.values.validation')

local enums = {}

-- {field -> the term in which all rows were valid}. A leader of another term can have had other values.
local valid_in = setmetatable({}, {__mode = 'k'})

local function is_stored(space)
    local existing = box.space[space.name]
    return existing ~= nil and existing.index[0] ~= nil and spaces.differences()[space.name] == nil
end

-- Adds a problem to `found` for each field in which rows have a value that is not declared.
function enums.check_rows(declared, found)
    local term = leadership.info().term
    for _, space in pairs(declared) do
        space = bucket_field.placed(space)
        for number, field in ipairs(space.fields) do
            if field.values ~= nil and valid_in[field] ~= term and is_stored(space) then
                valid_in[field] = attempts.run(found, space, number, 'values', function()
                    return contradictions.in_values(space, field, function(value) return not field.has_value[value] end)
                end) and term
            end
        end
    end
end

-- Adds a problem for each field in which `saved` (records/reload.lua) would make values invalid that are valid now.
function enums.check_change(saved, found)
    local space = spaces.declared[saved.name] and bucket_field.placed(spaces.declared[saved.name])
    for number, field in ipairs(space and is_stored(space) and space.fields or {}) do
        local values = (saved.format[field.declared_number or number] or {}).values
        if values ~= nil and field.type_name == 'string' then
            local is_kept = validation.set(values)
            local message = contradictions.in_values(space, field, function(value)
                return not is_kept[value] and (field.values == nil or field.has_value[value])
            end)
            found[#found + 1] = message and problems.new(space, number, message)
        end
    end
end

return enums
