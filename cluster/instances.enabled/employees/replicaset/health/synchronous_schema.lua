-- Makes the leader's changes of the schema synchronous, whichever code makes them: the roles, vshard, or Tarantool's config.
-- A deposed leader can have a row in its log that no other node has. If that row is asynchronous, the other nodes reject the log as a
-- split brain. If it is synchronous, they skip the row, and the deposed leader rejoins.
--
-- The compat option box_consider_system_spaces_synchronous cannot replace this file:
-- - each reload of the configuration resets the option before it stores the users;
-- - a follower with the option waits for the confirmation of an older leader's asynchronous rows;
-- - the option also makes the registration of new nodes synchronous.
local ffi = require('ffi')
local fiber = require('fiber')
local fibers = require('replicaset.fibers')
local readiness = require('replicaset.readiness')
local system_spaces = require('replicaset.system_spaces')

local synchronous_schema = {}

-- On Tarantool 2.6, this application does not use the synchronous queue: tarantool2/commitment.lua treats all rows alike.
local IS_SUPPORTED = not _TARANTOOL:startswith('2.')
local TRIGGER_NAME = 'replicaset.synchronous_schema'
-- The replica id of the node that has created the replica set.
local FOUNDER_ID = 1

-- The position of the options in a row of `_space`.
local SPACE_OPTIONS = 6

-- At the first start of a replica set: the number of its members, until all are registered.
---@type integer?
local expected_members
-- The id of the last transaction that has changed the schema.
local changing_transaction_id

-- True if changes are made synchronous now: an elected leader owns the synchronous queue, and the replica set is not being
-- founded.
local function is_active()
    if not IS_SUPPORTED or box.info.status ~= 'running' or not readiness.has_elections() then
        return false
    end
    local is_founding = expected_members ~= nil and box.info.id == FOUNDER_ID
    return not is_founding and box.info.synchro.queue.owner ~= 0
end

local function has_replicated_rows(space)
    return not space.is_local and not space.temporary
end

-- True if a statement is sent to the other nodes. Tarantool refuses a synchronous transaction that has only local rows.
---@param space_id integer
---@param row table a tuple that a statement has written or deleted there
function synchronous_schema.is_replicated(space_id, row)
    if space_id == system_spaces.SPACE then
        return row[SPACE_OPTIONS].type ~= 'temporary'
    elseif space_id == system_spaces.INDEX or space_id == system_spaces.TRUNCATE then
        -- The rows of these system spaces begin with the id of the space that they describe.
        local affected_space = box.space[row[1]]
        if affected_space == nil then
            -- The space was dropped. That has also written to `_space`, and that statement decides.
            return false
        elseif space_id == system_spaces.TRUNCATE then
            return has_replicated_rows(affected_space)
        end
        return affected_space.type ~= 'temporary'
    end
    local space = box.space[space_id]
    return space ~= nil and has_replicated_rows(space)
end

-- Makes the commit of the open transaction wait for a quorum. The flag is logged with it, so followers of any version obey it.
function synchronous_schema.make_transaction_synchronous()
    ffi.C.box_txn_make_sync()
end

local function make_synchronous_if_replicated(space_id, row)
    -- An applier only replays the rows of another node.
    if row == nil or box.session.type() == 'applier' then
        return
    end
    if is_active() and synchronous_schema.is_replicated(space_id, row) then
        synchronous_schema.make_transaction_synchronous()
    end
end

-- True if this statement of the leader makes its transaction synchronous, although the space has no `is_sync`.
---@param space_id integer
---@param row table? the tuple that the statement has written or deleted
function synchronous_schema.covers(space_id, row)
    local changes_schema = system_spaces.OF_SCHEMA[space_id] ~= nil and row ~= nil
    return changes_schema and is_active() and synchronous_schema.is_replicated(space_id, row)
end

-- True if the open transaction has changed the schema. A yield would then abort it.
---@return boolean
function synchronous_schema.has_changed_schema()
    return box.txn_id() == changing_transaction_id
end

local function after_change(space_id, row)
    changing_transaction_id = box.txn_id()
    make_synchronous_if_replicated(space_id, row)
end

local function set_trigger(space_id, handler)
    require('trigger').set(('box.space[%d].on_replace'):format(space_id), TRIGGER_NAME, handler)
end

-- Sets the triggers on the system spaces. Idempotent, and can be called before the first box.cfg(). `_sequence_data` gets none,
-- because other programs take ids from sequences for their asynchronous spaces.
function synchronous_schema.start()
    if not IS_SUPPORTED then
        return
    end
    for space_id in pairs(system_spaces.OF_SCHEMA) do
        set_trigger(space_id, function(old, new) after_change(space_id, new or old) end)
    end
end

-- Makes the changes of the first leader synchronous from now on: see begin_founding().
function synchronous_schema.end_founding()
    expected_members = nil
end

-- Leaves the changes of the first leader asynchronous until `member_count` nodes are registered. A joining node hangs if its copy
-- of the data ends between a synchronous row and its confirmation (tarantool/tarantool#11039). A node's copy ends when its registration
-- in `_cluster` commits, so the danger is over after the last registration.
---@param member_count integer
function synchronous_schema.begin_founding(member_count)
    expected_members = member_count
    set_trigger(system_spaces.CLUSTER, function()
        if expected_members ~= nil and box.space._cluster:len() >= expected_members then
            box.on_commit(synchronous_schema.end_founding)
        end
    end)
end

-- Calls `fn`, and makes all transactions of this fiber synchronous meanwhile: also those on sequences and asynchronous spaces.
---@param fn function
function synchronous_schema.run(fn)
    if not IS_SUPPORTED then
        fn()
        return
    end
    local trigger = require('trigger')
    local own_fiber = fiber.id()
    local name = ('%s.%d'):format(TRIGGER_NAME, own_fiber)
    trigger.set('box.before_commit', name, function(statements)
        if fiber.id() == own_fiber then
            for _, old, new, space_id in statements() do
                make_synchronous_if_replicated(space_id, new or old)
            end
        end
    end)
    fibers.finally(function() trigger.del('box.before_commit', name) end, fn)
end

return synchronous_schema
