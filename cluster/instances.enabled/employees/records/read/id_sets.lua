-- A set of integer ids with one bit for each id. It lists the matches of a relation (read/relations.lua) whose space is too large for a
-- list of values (read/related_values.lua), but can only tell whether it has a value.
local bit = require('bit')
local columns = require('records.blocks.columns')
local ffi = require('ffi')
local hot_loops = require('records.values.hot_loops')
local related_values = require('records.read.related_values')
local verdicts = require('records.blocks.verdicts')

hot_loops.add_module()

-- A set with such an id would take 16 MiB.
local MAX_ID = 2 ^ 27
local FIRST_CAPACITY = 2 ^ 20
local BYTES = ffi.typeof('uint8_t[?]')

local id_sets = {}

---@class IdSet
---@field bits ffi.cdata*
---@field capacity integer All ids of the set are below this number.

---@return IdSet
function id_sets.new()
    return {bits = BYTES(FIRST_CAPACITY / 8), capacity = FIRST_CAPACITY}
end

---@param set IdSet
local function double_capacity(set)
    local bits = BYTES(2 * set.capacity / 8)
    ffi.copy(bits, set.bits, set.capacity / 8)
    set.bits = bits
    set.capacity = 2 * set.capacity
end

--- Adds the values that the selected rows of a block have in an integer field. Returns false if the set cannot have one of them.
---@param set IdSet
---@param block Block
function id_sets.add_block(set, block, field)
    local selection = block.selection
    local values = related_values.read(block, selection, field)
    for i = 1, selection.count do
        local id = values[selection.positions[i]]
        if id ~= nil then
            if type(id) ~= 'number' or id < 0 or id >= MAX_ID then
                return false
            end
            while id >= set.capacity do
                double_capacity(set)
            end
            local byte = bit.rshift(id, 3)
            set.bits[byte] = bit.bor(set.bits[byte], bit.lshift(1, bit.band(id, 7)))
        end
    end
    return true
end

--- Returns the precheck for an integer field that has an id of the set. It leaves null and values of other types undecided.
---@param set IdSet
---@return BlockTest
function id_sets.build_precheck(set, field)
    return function(block, selection)
        columns.read_numbers(selection, field)
        local bits = set.bits
        local capacity = set.capacity
        for i = 1, selection.count do
            local position = selection.positions[i]
            local id = columns.numbers[position]
            if id >= 0 and id < capacity then
                local is_member = bit.band(bits[bit.rshift(id, 3)], bit.lshift(1, bit.band(id, 7))) ~= 0
                block.verdicts[position] = verdicts.of(is_member)
            else
                block.verdicts[position] = id >= capacity and verdicts.NO or verdicts.UNDECIDED
            end
        end
    end
end

return id_sets
