-- Decides whether memtx.memory has room for the copy of a space. Sizes are in bytes.
local copy = require('records.rebuild.copy')
local indexes = require('records.catalog.indexes')
local memory_limit = require('replicaset.memory_limit')

local memory = {
    -- The size of an index entry: a pointer and a hint, in blocks that are not full.
    INDEX_BYTES_PER_ROW = 23,
}

-- A rebuild stops at this share of memtx.memory, less RESERVED_BYTES. Fragmentation can fail the writes of clients beyond that.
local STOP_SHARE = 0.9
-- A rebuild starts only if it will end below this share. The difference is for what clients add meanwhile.
local START_SHARE = 0.8
-- Tarantool reserves memory in blocks of this size.
local RESERVED_BYTES = 16 * 2 ^ 20

local function measure_rows(space)
    local sizes = space:stat().tuple.memtx
    return tonumber(sizes.data_size + sizes.header_size + sizes.field_map_size + sizes.waste_size)
end

-- Unlike box.slab.info(), this leaves out the copy, and dropped spaces that Tarantool is still freeing.
local function measure_all_spaces()
    local bytes = 0
    for _, row in box.space._space:pairs() do
        local space = box.space[row.id]
        if space ~= nil and space.engine == 'memtx' and space.name ~= copy.NAME then
            bytes = bytes + measure_rows(space)
            for _, index in ipairs(indexes.handles(space)) do
                bytes = bytes + index:bsize()
            end
        end
    end
    return bytes
end

---@param space table A space of Tarantool.
---@param new_index_count integer
---@return number
function memory.estimate_copy(space, new_index_count)
    local index_count = #indexes.handles(space) + new_index_count
    return measure_rows(space) + index_count * space:len() * memory.INDEX_BYTES_PER_ROW
end

--- Returns the least memtx.memory with which a rebuild starts.
---@param copy_bytes number
---@return number
function memory.find_needed_limit(copy_bytes)
    return (measure_all_spaces() + copy_bytes + RESERVED_BYTES) / START_SHARE
end

--- True if a rebuild must give way to the clients.
function memory.is_short()
    return memory_limit.count_used(box.slab.info()) > STOP_SHARE * memory_limit.get() - RESERVED_BYTES
end

return memory
