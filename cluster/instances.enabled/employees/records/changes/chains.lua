-- Tells whether the change log (changes/log.lua) still has all spaces of a transaction. Each space is trimmed on its own, so the log can
-- keep one part of a transaction long after it has lost another, and `undo` must not revert only that part.
--
-- The first entries of a transaction in its spaces form a chain: each names the one before. If the earlier of two neighbors is lost, the
-- later one shows that by itself. If the later one is removed, the earlier one gets a mark. So a transaction that has lost a space has an
-- entry for which is_broken() holds, and a write pays for no further statement.
--
-- The head of a chain has `false` in place of a name. That tells it from the entries that were stored without chains, which cannot show
-- such a loss.
local tuple_fields = require('records.values.tuple_fields')

local chains = {}

-- Positions in an entry of the log.
local SPACE = 1
local NUMBER = 2
local KIND = 4
local SUBJECT = 8
local OPERATION = 9
local DEPTH = 10
local EARLIER_SPACE = 11
local EARLIER_NUMBER = 12
local HAS_LOST_LATER = 13

-- The chain of the open transaction: the names of its spaces in order, and the number of the first entry of each space.
---@type string[], table<string, integer>
local names, first_numbers = {}, {}

--- Begins the chain of the next transaction.
function chains.begin()
    for i = #names, 1, -1 do
        first_numbers[names[i]] = nil
        names[i] = nil
    end
end

--- Adds a change of the open transaction to the chain, if it is the first in its space.
---@param entry any[] The entry, before it is stored.
function chains.extend(entry)
    local name = entry[SPACE]
    if first_numbers[name] ~= nil then
        return
    end
    -- A list has no holes. The depth of a change that no task has made is 0.
    entry[SUBJECT] = entry[SUBJECT] or box.NULL
    entry[OPERATION] = entry[OPERATION] or box.NULL
    entry[DEPTH] = entry[DEPTH] or 0
    local earlier_name = names[#names]
    if earlier_name == nil then
        entry[EARLIER_SPACE] = false
    else
        entry[EARLIER_SPACE], entry[EARLIER_NUMBER] = earlier_name, first_numbers[earlier_name]
    end
    table.insert(names, name)
    first_numbers[name] = entry[NUMBER]
end

--- Takes the entries out of the chain that the open transaction has rolled back.
---@param index table The primary index of the log.
function chains.forget_rolled_back(index)
    while #names > 0 and index:get({names[#names], first_numbers[names[#names]]}) == nil do
        first_numbers[table.remove(names)] = nil
    end
end

--- Sets a field of a stored change, in the open transaction, and fills the optional fields before it. Returns the new entry.
---@param index table The primary index of the log.
---@param entry table A tuple.
function chains.set_field(index, entry, position, value)
    local operations = {}
    for missing = tuple_fields.count(entry) + 1, position - 1 do
        table.insert(operations, {'=', missing, missing == DEPTH and 0 or box.NULL})
    end
    table.insert(operations, {'=', position, value})
    return index:update({entry[SPACE], entry[NUMBER]}, operations)
end

--- Marks the entry that a removed entry names, in the open transaction. Returns that entry and the bytes by which it has grown, or nil.
---@param index table The primary index of the log.
---@param removed table A tuple.
---@return table? marked
---@return integer? added_bytes
function chains.note_removal(index, removed)
    local count = tuple_fields.count(removed)
    local earlier_name = count >= EARLIER_NUMBER and removed[EARLIER_SPACE] or nil
    local earlier = earlier_name ~= nil and index:get({earlier_name, removed[EARLIER_NUMBER]}) or nil
    if earlier == nil or earlier[KIND] ~= 'change' then
        return nil
    end

    local marked = chains.set_field(index, earlier, HAS_LOST_LATER, true)
    return marked, marked:bsize() - earlier:bsize()
end

--- True if an entry shows that its transaction has changed another space, whose log no longer has that change.
---@param entry table A tuple or a list.
---@param has_entry fun(name: string, number: integer): boolean
---@return boolean
function chains.is_broken(entry, has_entry)
    if entry[HAS_LOST_LATER] == true then
        return true
    end
    local earlier_name = entry[EARLIER_SPACE]
    -- Nothing can be reverted in a dropped space.
    return type(earlier_name) == 'string' and box.space[earlier_name] ~= nil and not has_entry(earlier_name, entry[EARLIER_NUMBER])
end

return chains
