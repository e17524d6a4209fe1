-- Reads the logs of a node of Tarantool 3. The module `xlog` hides the flags of a row, so this decodes the files (src/box/xlog.c).
local ffi = require('ffi')
local fio = require('fio')
local msgpack = require('msgpack')

local BLOCK_HEADER_SIZE = 19
local COMPRESSED = '\xd5\xba\x0b\xba'
local MAX_BLOCK_SIZE = 4 * 1024 * 1024
local COMMIT_FLAG = 1
local WAIT_SYNC_FLAG = 2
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

local function read_blocks(path)
    local file = assert(fio.open(path))
    local text = file:read()
    file:close()
    local blocks = {}
    local at = text:find('\n\n', 1, true) + 2
    while at + BLOCK_HEADER_SIZE <= #text do
        local size = msgpack.decode(text, at + #COMPRESSED)
        local first = at + BLOCK_HEADER_SIZE
        local block = text:sub(first, first + size - 1)
        if #block < size then
            -- The node is writing this block.
            break
        elseif text:sub(at, at + #COMPRESSED - 1) == COMPRESSED then
            block = decompress(block)
        end
        table.insert(blocks, block)
        at = first + size
    end
    return blocks
end

local function describe(header, body)
    local space = box.space[body[KEY.SPACE_ID]] or {name = 'a dropped space'}
    local kind = header[KEY.REQUEST_TYPE] == box.iproto.type.DELETE and 'delete from' or 'write to'
    return ('%s %s'):format(kind, space.name)
end

---@return string[] rows the first replicated row of each transaction without the flag WAIT_SYNC, in the order of the log
local function find_asynchronous()
    local found = setmetatable({}, {__serialize = 'seq'})
    local first_row
    local function note(header, body)
        if IS_CHANGE[header[KEY.REQUEST_TYPE]] and header[KEY.GROUP_ID] == nil then
            first_row = first_row or describe(header, body)
        end
        local flags = header[KEY.FLAGS] or 0
        if header[KEY.TSN] == nil or bit.band(flags, COMMIT_FLAG) ~= 0 then
            if bit.band(flags, WAIT_SYNC_FLAG) == 0 then
                found[#found + 1] = first_row
            end
            first_row = nil
        end
    end
    for _, path in ipairs(fio.glob(fio.pathjoin(box.cfg.wal_dir, '*.xlog'))) do
        for _, block in ipairs(read_blocks(path)) do
            local at = 1
            while at <= #block do
                local header, body
                header, at = msgpack.decode(block, at)
                if header[KEY.REQUEST_TYPE] ~= box.iproto.type.NOP then
                    body, at = msgpack.decode(block, at)
                end
                note(header, body)
            end
        end
    end
    return found
end

return find_asynchronous()
