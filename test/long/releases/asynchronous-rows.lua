-- Lists the asynchronous transactions in the write-ahead logs of a node of Tarantool 3. The module `xlog` hides the flags of a row,
-- so this script decodes the files itself (Tarantool's src/box/xlog.c has the format).
local ffi = require('ffi')
local fio = require('fio')
local msgpack = require('msgpack')

local BLOCK_HEADER_SIZE = 19
local MARKER_SIZE = 4
local COMPRESSED_MARKER = '\xd5\xba\x0b\xba'
local MAX_BLOCK_SIZE = 4 * 1024 * 1024
local COMMIT_FLAG = 1
local WAIT_SYNC_FLAG = 2
-- Stands for one or more synchronous transactions in a row.
local SYNCHRONOUS = 'synchronous'
local KEY = box.iproto.key
local IS_CHANGE = {}
for _, name in ipairs({'INSERT', 'REPLACE', 'UPDATE', 'UPSERT', 'DELETE'}) do
    IS_CHANGE[box.iproto.type[name]] = true
end

-- apt needs this library, so every Debian and Ubuntu has it.
local zstd = ffi.load('libzstd.so.1')
ffi.cdef('size_t ZSTD_decompress(void *to, size_t capacity, const void *from, size_t size);')
local buffer = ffi.new('char[?]', MAX_BLOCK_SIZE)

local function decompress(block)
    local size = zstd.ZSTD_decompress(buffer, MAX_BLOCK_SIZE, block, #block)
    assert(size <= MAX_BLOCK_SIZE, 'A block cannot be decompressed')
    return ffi.string(buffer, size)
end

-- Returns the uncompressed data of each complete block of a log file. The blocks follow a text header, which ends with an empty
-- line. The header of a block begins with a marker and the size of its data.
local function read_blocks(path)
    local file = assert(fio.open(path))
    local text = file:read()
    file:close()

    local blocks = {}
    local position = text:find('\n\n', 1, true) + 2
    while position + BLOCK_HEADER_SIZE <= #text do
        local size = msgpack.decode(text, position + MARKER_SIZE)
        local data_start = position + BLOCK_HEADER_SIZE
        local block = text:sub(data_start, data_start + size - 1)
        if #block < size then
            -- The node is writing this block.
            break
        elseif text:sub(position, position + MARKER_SIZE - 1) == COMPRESSED_MARKER then
            block = decompress(block)
        end
        table.insert(blocks, block)
        position = data_start + size
    end
    return blocks
end

local function describe_change(header, body)
    local space = box.space[body[KEY.SPACE_ID]] or {name = 'a dropped space'}
    local kind = header[KEY.REQUEST_TYPE] == box.iproto.type.DELETE and 'delete from' or 'write to'
    return ('%s %s'):format(kind, space.name)
end

-- Calls visit(header, body) for each row of a block. A NOP has no body.
local function visit_rows(block, visit)
    local position = 1
    while position <= #block do
        local header, body
        header, position = msgpack.decode(block, position)
        if header[KEY.REQUEST_TYPE] ~= box.iproto.type.NOP then
            body, position = msgpack.decode(block, position)
        end
        visit(header, body)
    end
end

local function has_flag(header, flag)
    return bit.band(header[KEY.FLAGS] or 0, flag) ~= 0
end

---@return string[] descriptions the first replicated change of each transaction without WAIT_SYNC, in the order of the log.
---SYNCHRONOUS separates them.
local function find_asynchronous_transactions()
    local descriptions = setmetatable({}, {__serialize = 'seq'})
    local first_change

    local function note_row(header, body)
        -- Only the rows of local spaces have a group id.
        local is_replicated_change = IS_CHANGE[header[KEY.REQUEST_TYPE]] and header[KEY.GROUP_ID] == nil
        if is_replicated_change and first_change == nil then
            first_change = describe_change(header, body)
        end

        -- A transaction of a single row has no transaction id (TSN).
        local ends_transaction = header[KEY.TSN] == nil or has_flag(header, COMMIT_FLAG)
        if ends_transaction then
            local is_synchronous = has_flag(header, WAIT_SYNC_FLAG)
            if first_change ~= nil and not is_synchronous then
                table.insert(descriptions, first_change)
            elseif first_change ~= nil and descriptions[#descriptions] ~= SYNCHRONOUS then
                table.insert(descriptions, SYNCHRONOUS)
            end
            first_change = nil
        end
    end

    for _, path in ipairs(fio.glob(fio.pathjoin(box.cfg.wal_dir, '*.xlog'))) do
        for _, block in ipairs(read_blocks(path)) do
            visit_rows(block, note_row)
        end
    end
    return descriptions
end

return find_asynchronous_transactions()
