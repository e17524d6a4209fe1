-- Compares stored rows with the `values` of their fields, on the leader. The database knows nothing of these values, so a new
-- one changes no schema.
local attempts = require('records.schema.attempts')
local contradictions = require('records.schema.contradictions')
local leadership = require('replicaset.leadership')
local slices = require('records.storage.slices')
local spaces = require('records.catalog.spaces')
local verified_fields = require('records.schema.verified_fields')

local enums = {}

local function is_stored(space)
    local existing = box.space[space.name]
    return existing ~= nil and existing.index[0] ~= nil and spaces.differences()[space.name] == nil
end

-- Returns a message, or nil.
local function check_field(space, field)
    if verified_fields.has(space, field) then
        return nil
    end
    local message = contradictions.in_values(space, field)
    if message == nil then
        verified_fields.add(space, field)
    end
    return message
end

-- Adds a problem to `found` for each field in which rows have a value that is not declared. Checks a field once in each term, because
-- a leader of another term can have had other values.
function enums.check_rows(declared, found)
    local term, pause = leadership.info().term, slices.new_pause()
    for _, space in pairs(declared) do
        pause()
        local valid_in = space.memo.values_valid_in
        for number, field in ipairs(space.fields) do
            if field.values ~= nil and valid_in[field.origin] ~= term and is_stored(space) then
                valid_in[field.origin] = attempts.run(found, space, number, 'values', function()
                    return check_field(space, field)
                end) and term
            end
        end
    end
end

-- For when the last gateway with other values has gone. Takes a set of parsed spaces.
function enums.check_again(changed_spaces)
    for declared in pairs(changed_spaces) do
        for _, field in ipairs(declared.fields) do
            declared.memo.values_valid_in[field] = nil
        end
    end
end

return enums
