-- Preloaded on a node of Tarantool 3: freezes the process just before it logs a write, at which no node has been frozen before.
--
-- STALL_MARKS is a folder that all nodes share. While it exists, each stall leaves a link there, to the name of the node.
-- A node stalls once for each system space; with STALL_AT_EVERY_WRITE, once for each key of any space that a transaction begins with.
local digest = require('digest')
local ffi = require('ffi')
local fio = require('fio')
local json = require('json')
local trigger = require('trigger')

local SIGSTOP = 19
local FIRST_TERM = 2
local MARKS = os.getenv('STALL_MARKS')
local IS_EVERY_WRITE = os.getenv('STALL_AT_EVERY_WRITE') ~= nil

-- The module fio would yield.
ffi.cdef([[
    int raise(int signal);
    int symlink(const char *target, const char *path);
]])

-- False until two other nodes have joined. A successor need not wait for its frozen predecessor, which the test thaws then.
local function can_be_replaced()
    if box.info.synchro.queue.term > FIRST_TERM then
        return true
    end
    local count = 0
    for _, replica in pairs(box.info.replication) do
        if replica.downstream ~= nil and replica.downstream.status == 'follow' then
            count = count + 1
        end
    end
    return count >= 2
end

local function name_write(space, row)
    local name = ('%s %s'):format(box.info.replicaset.name, space.name)
    if not IS_EVERY_WRITE then
        return name
    end
    local key = {}
    for i, part in ipairs(space.index[0].parts) do
        key[i] = row[part.fieldno]
    end
    return ('%s %s'):format(name, digest.md5_hex(json.encode(key)))
end

trigger.set('box.before_commit', 'stall', function(statements)
    if box.info.ro or box.session.type() == 'applier' or not can_be_replaced() then
        return
    end
    for _, old, new, space_id in statements() do
        local space = box.space[space_id]
        if space ~= nil and not space.temporary and not space.is_local and (new or old) ~= nil then
            local is_wanted = IS_EVERY_WRITE or space_id <= box.schema.SYSTEM_ID_MAX
            if is_wanted and ffi.C.symlink(box.info.name, fio.pathjoin(MARKS, name_write(space, new or old))) == 0 then
                ffi.C.raise(SIGSTOP)
            end
            return
        end
    end
end)
