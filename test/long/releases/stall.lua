-- Preloaded on a node of Tarantool 3: freezes the leader just before it logs a write, to force a failover at that point.
--
-- Only the first write of each transaction counts. By default, a replica set freezes once for each system space that is written. With
-- FULL_SIZE, it freezes once for each row that is written, in any space.
--
-- STALL_MARKS is a folder that all nodes share. Each freeze leaves a mark there: a symbolic link that is named after the write, and
-- points to the name of the node. Without that folder, no node freezes.
local digest = require('digest')
local ffi = require('ffi')
local fiber = require('fiber')
local fio = require('fio')
local json = require('json')
local trigger = require('trigger')

local SIGSTOP = 19
-- The term of the first leader of a replica set.
local FIRST_TERM = 2
local FOLLOWERS_TIMEOUT_SECONDS = 30
local MARKS_FOLDER = os.getenv('STALL_MARKS')
local STALLS_AT_EVERY_WRITE = os.getenv('FULL_SIZE') ~= nil

-- fio.symlink() would yield, which a commit trigger must not do.
ffi.cdef([[
    int raise(int signal);
    int symlink(const char *target, const char *path);
]])

-- The position in this node's log of the last registration of a member.
local registered_at = 0
-- By the id of a follower: the last position that it has acknowledged. It is kept while a busy follower is disconnected.
local acknowledged = {}

-- True if the other nodes can elect a new leader. The first leader needs two followers for that, which know each other. A later
-- leader can always be replaced, because the test then resumes its frozen predecessor.
local function can_be_replaced()
    if box.info.synchro.queue.term > FIRST_TERM then
        return true
    end
    local follower_count = 0
    for id, replica in pairs(box.info.replication) do
        -- The vclock is empty while a node copies the data and cannot vote.
        local vclock = replica.downstream and replica.downstream.vclock or {}
        acknowledged[id] = vclock[box.info.id] or acknowledged[id]
        if acknowledged[id] ~= nil and acknowledged[id] >= registered_at then
            follower_count = follower_count + 1
        end
    end
    return follower_count >= 2
end

local is_schema_held_back = false

-- The first leader would create the schema with one follower while the other is busy, and so never freeze. A trigger cannot wait, but
-- upgrades.run(), with which the schema begins, can.
local function hold_back_schema()
    local upgrades = package.loaded['records.upgrades.upgrades']
    if is_schema_held_back or type(upgrades) ~= 'table' then
        return
    end
    is_schema_held_back = true
    local run = upgrades.run
    upgrades.run = function()
        local deadline = fiber.clock() + FOLLOWERS_TIMEOUT_SECONDS
        while not can_be_replaced() and fiber.clock() < deadline do
            fiber.sleep(0.01)
        end
        return run()
    end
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

trigger.set('box.before_commit', 'stall', function(statements)
    local is_write_of_leader = not box.info.ro and box.session.type() ~= 'applier'
    if not is_write_of_leader then
        return
    end
    hold_back_schema()
    local is_replaceable = can_be_replaced()
    -- Only the first replicated statement of the transaction counts.
    for _, old, new, space_id in statements() do
        local space = box.space[space_id]
        local row = new or old
        if is_replicated(space) and row ~= nil then
            if space_id == box.schema.CLUSTER_ID and not is_replaceable then
                registered_at = math.max(registered_at, box.info.lsn) + 1
            elseif is_replaceable and (STALLS_AT_EVERY_WRITE or space_id <= box.schema.SYSTEM_ID_MAX) then
                freeze_once(space, row)
            end
            return
        end
    end
end)
