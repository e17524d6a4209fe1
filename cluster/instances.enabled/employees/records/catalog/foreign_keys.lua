-- Finds Tarantool's own foreign keys, which only other programs create. With such a key, a batch of removals must list the
-- referring rows first.
local foreign_keys = {}

--- Returns the set of the ids of the spaces to which the foreign keys of a space lead.
---@param row table A row of `_space`.
---@return table<integer, boolean>
function foreign_keys.find_targets(row)
    local is_target = {}
    for _, owner in ipairs({row.flags, unpack(row.format)}) do
        for _, key in pairs(owner.foreign_key or {}) do
            is_target[key.space or row.id] = true
        end
    end
    -- Tarantool 2.6 stores its foreign keys here.
    for _, key in box.space._fk_constraint:pairs() do
        if key.child_id == row.id then
            is_target[key.parent_id] = true
        end
    end
    return is_target
end

return foreign_keys
