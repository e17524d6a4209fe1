-- Preloaded on a node of Tarantool 3: freezes the leader just before it logs a write, to force a failover at that point.
--
-- Only the first write of each transaction counts. By default, a replica set freezes once for each system space that is written. With
-- FULL_SIZE, it freezes once for each row that is written, in any space.
--
-- STALL_MARKS is a folder that all nodes share. Each freeze leaves a mark there: a symbolic link that is named after the write, and
-- points to the name of the node. Without that folder, no node freezes.
local digest = require('digest')
local ffi = require('ffi')
local fio = require('fio')
local json = require('json')
local trigger = require('trigger')

local SIGSTOP = 19
-- The term of the first leader of a replica set.
local FIRST_TERM = 2
local MARKS_FOLDER = os.getenv('STALL_MARKS')
local STALLS_AT_EVERY_WRITE = os.getenv('FULL_SIZE') ~= nil

-- fio.symlink() would yield, which a commit trigger must not do.
ffi.cdef([[
    int raise(int signal);
    int symlink(const char *target, const char *path);
]])

-- The position in this node's log of the last registration of a member.
local registered_at = 0

-- True if the other nodes can elect a new leader. The first leader needs two followers for that, which know each other. A later
-- leader can always be replaced, because the test then resumes its frozen predecessor.
local function can_be_replaced()
    if box.info.synchro.queue.term > FIRST_TERM then
        return true
    end
    local follower_count = 0
    for _, replica in pairs(box.info.replication) do
        local downstream = replica.downstream
        -- The status is already 'follow' while a node copies the data and cannot vote. Its vclock is empty until it has subscribed.
        local is_following = downstream ~= nil and downstream.status == 'follow' and next(downstream.vclock) ~= nil
        if is_following and (downstream.vclock[box.info.id] or 0) >= registered_at then
            follower_count = follower_count + 1
        end
    end
    return follower_count >= 2
end

local function build_mark_name(space, row)
    local name = ('%s %s'):format(box.info.replicaset.name, space.name)
    if not STALLS_AT_EVERY_WRITE then
        return name
    end
    local key = {}
    for i, part in ipairs(space.index[0].parts) do
        key[i] = row[part.fieldno]
    end
    return ('%s %s'):format(name, digest.md5_hex(json.encode(key)))
end

local function is_replicated(space)
    return space ~= nil and not space.temporary and not space.is_local
end

-- Freezes this process, unless a node has already frozen at the same write: symlink() then fails, because the mark exists.
local function freeze_once(space, row)
    local mark_path = fio.pathjoin(MARKS_FOLDER, build_mark_name(space, row))
    if ffi.C.symlink(box.info.name, mark_path) == 0 then
        ffi.C.raise(SIGSTOP)
    end
end

local function note_registration(statements)
    for _, _, _, space_id in statements() do
        if space_id == box.schema.CLUSTER_ID then
            registered_at = box.info.lsn + 1
        end
    end
end

trigger.set('box.before_commit', 'stall', function(statements)
    local is_write_of_leader = not box.info.ro and box.session.type() ~= 'applier'
    if is_write_of_leader then
        note_registration(statements)
    end
    if not is_write_of_leader or not can_be_replaced() then
        return
    end
    -- Only the first replicated statement of the transaction counts.
    for _, old, new, space_id in statements() do
        local space = box.space[space_id]
        local row = new or old
        if is_replicated(space) and row ~= nil then
            if STALLS_AT_EVERY_WRITE or space_id <= box.schema.SYSTEM_ID_MAX then
                freeze_once(space, row)
            end
            return
        end
    end
end)
