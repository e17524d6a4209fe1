-- A copy of vshard's space `_bucket`, which every read needs. A state changes when reads see the rows of its transaction.
local fiber = require('fiber')
local transaction_end = require('replicaset.transaction_end')
local triggers = require('records.catalog.triggers')

local bucket_states = {}

-- Seconds. The trigger misses a transaction that began before it was set, such as an unconfirmed one after a restart.
local RELOAD_INTERVAL = 1

-- {bucket -> state}, and the numbers of its entries and of its changes.
local states, size, version = {}, 0, 0
-- {space, is_read_only, at} of the last load().
local loaded = {}
local guard
-- {id of an open transaction -> set of the buckets that it has written}
local written = {}
-- Without MVCC, reads see each statement at once, and each rollback of one. So get() reads the buckets of open transactions from
-- the space. This set has those of the transactions that have ended since.
local ended = {}

local function set(bucket, state)
    if states[bucket] ~= state then
        size = size + (state and 1 or 0) - (states[bucket] and 1 or 0)
        states[bucket], version = state, version + 1
    end
end

local function set_committed(statements)
    for _, old, new, space_id in statements() do
        if space_id == loaded.space.id and (new or old) ~= nil then
            set((new or old)[1], new and new[2])
        end
    end
end

local function end_transaction(id)
    if not box.cfg.memtx_use_mvcc_engine then
        for bucket in pairs(written[id]) do
            ended[bucket] = true
        end
    end
    written[id] = nil
end

local function note_written(bucket)
    local id = triggers.transaction_id()
    if written[id] == nil then
        written[id] = {}
        transaction_end.listen({
            on_commit = function(statements)
                if box.cfg.memtx_use_mvcc_engine then
                    set_committed(statements)
                end
                end_transaction(id)
            end,
            on_rollback = function() end_transaction(id) end,
        })
    end
    written[id][bucket] = true
end

local function on_replace(old, new)
    note_written((new or old)[1])
    if guard ~= nil and box.session.type() ~= 'applier' then
        guard(old, new)
    end
end

local function read_again(space, bucket_set)
    for bucket in pairs(bucket_set) do
        local row = space:get(bucket)
        set(bucket, row and row[2])
    end
end

local function read_written(space)
    for _, bucket_set in pairs(written) do
        read_again(space, bucket_set)
    end
    if next(ended) ~= nil then
        read_again(space, ended)
        ended = {}
    end
end

local function load(space)
    if loaded.space ~= space then
        space:on_replace(on_replace)
    end
    loaded = {space = space, is_read_only = box.info.ro, at = fiber.clock()}
    local is_stored = {}
    for _, row in space:pairs() do
        is_stored[row[1]] = true
        set(row[1], row[2])
    end
    for bucket, state in pairs(states) do
        set(bucket, is_stored[bucket] and state)
    end
end

-- Returns {bucket -> state}, and a number that changes with it.
function bucket_states.get()
    local space = box.space._bucket
    local is_current = loaded.space == space and loaded.is_read_only == box.info.ro and size > 0
        and (fiber.clock() < loaded.at + RELOAD_INTERVAL or box.is_in_txn())
    if space == nil or space.index[0] == nil then
        return states, version
    elseif not is_current then
        load(space)
    elseif not box.cfg.memtx_use_mvcc_engine then
        read_written(space)
    end
    return states, version
end

function bucket_states.invalidate()
    loaded.is_read_only = nil
end

function bucket_states.is_empty()
    bucket_states.get()
    return size == 0
end

-- Calls `check(old, new)` on the leader, in the transaction that changes a bucket. An error prevents the change.
function bucket_states.guard_with(check)
    guard = check
end

return bucket_states
