-- A copy of vshard's space `_bucket`, which every read needs. A state changes when reads see the rows of its transaction.
local fiber = require('fiber')
local triggers = require('records.catalog.triggers')

local bucket_states = {}

-- Seconds. The trigger misses a transaction that began before it was set, such as an unconfirmed one after a restart.
local RELOAD_INTERVAL = 1

-- {bucket -> state}, and the numbers of its entries and of its changes.
local states, size, version = {}, 0, 0
-- {space, is_read_only, at} of the last load().
local loaded = {}
local guard, transaction

local function set(bucket, state)
    if states[bucket] ~= state then
        size = size + (state and 1 or 0) - (states[bucket] and 1 or 0)
        states[bucket], version = state, version + 1
    end
end

local function on_commit(statements)
    for _, old, new, space_id in statements() do
        if space_id == loaded.space.id and (new or old) ~= nil then
            set((new or old)[1], new and new[2])
        end
    end
end

local function on_replace(old, new)
    local bucket, state = (new or old)[1], new and new[2]
    if guard ~= nil and box.session.type() ~= 'applier' then
        guard(old, new)
    end
    if not box.cfg.memtx_use_mvcc_engine then
        set(bucket, state)
        box.on_rollback(function() set(bucket, old and old[2]) end)
    elseif transaction ~= triggers.transaction_id() then
        -- Once: Tarantool searches all triggers of a transaction for each new one.
        transaction = triggers.transaction_id()
        box.on_commit(on_commit)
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
    if not is_current and space ~= nil and space.index[0] ~= nil then
        load(space)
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
