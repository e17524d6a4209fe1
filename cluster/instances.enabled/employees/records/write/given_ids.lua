-- Tracks the integer ids that a client has chosen for the new rows of a write. The ids that the same write generates avoid them,
-- and an import by an operator moves the sequence of the space past them.
local ids = require('records.write.ids')

local given_ids = {}

---@alias GivenIds table<table, table<number, true>> the set of ids, by space

local function has_integer_id(space)
    return #space.key == 1 and space.key[1].type.number_kind == 'integer'
end

-- Returns the given ids. Also sets `write.given_ids` of each new row to the set of its space, for the generator of ids.
---@param targets table[] the rows of the write, as write/targets.lua describes them
---@return GivenIds
function given_ids.collect(targets)
    local by_space = {}
    for _, target in ipairs(targets) do
        local space = target.space
        if target.is_new and has_integer_id(space) then
            by_space[space] = by_space[space] or {}
            target.write.given_ids = by_space[space]
            local id = target.values[space.key[1].number]
            -- Tarantool decodes integers above 10^14 as cdata, which a table would compare by identity.
            if id ~= nil then
                by_space[space][tonumber(id)] = true
            end
        end
    end
    return by_space
end

-- Makes later generated ids higher than the given ones. Must run in the transaction of the write.
---@param by_space GivenIds
function given_ids.advance_sequences(by_space)
    for space, given in pairs(by_space) do
        -- A sharded space has no sequence: its ids are generated for each bucket (write/ids.lua).
        if space.has_serial_ids and space.sharding_key == nil then
            ids.advance_past(space, given)
        end
    end
end

return given_ids
