-- Runs a write on the shard that has its rows, and keeps their buckets from moving meanwhile.
--
-- Every attempt at a write begins in the same bucket, which stores the outcome: that of its first row if the request alone
-- tells it, else that of its idempotency key. If the rows are on another shard than the key, that outcome is FORWARDED and
-- names their bucket. Every retry then follows it there, even if it would now write other rows. The write of a task begins in the
-- bucket of that task instead.
local announcements = require('records.write.announcements')
local buckets = require('records.catalog.buckets')
local clock = require('clock')
local fiber = require('fiber')
local outcomes = require('records.storage.outcomes')
local repeated_reads = require('records.write.repeated_reads')
local targets = require('records.write.targets')
local internal_spaces = require('records.storage.internal_spaces')

local placement = {}

local NO_FINDING = {}
local RUNNING = {status = 'unknown', code = 'QUORUM_UNCONFIRMED', message = 'An earlier attempt at this request is not confirmed yet'}
local UNPREPARED = {status = 'not_applied', code = 'TRY_AGAIN', message = 'The leader has not created the spaces for sharding yet'}
-- No rejection, which would be final: an earlier attempt can have been applied.
local UNMARKED = {
    status = 'not_applied', code = 'UNSUPPORTED', message = 'Other shards have a part of the rows: restart the gateway with this config.yaml',
}

-- {id -> condition} of the requests in progress. Two attempts can store their outcomes in different spaces, where no index compares them.
local running = {}

local function any(list, matches)
    for _, item in ipairs(list) do
        if matches(item) then
            return true
        end
    end
    return false
end

local function is_sharded(target)
    return target.space.sharding_key ~= nil
end

-- For a gateway without sharding: the bucket that src/records/store/sharded/sharded-writes.ts would send.
local function first_bucket(request, rows)
    if not any(rows, is_sharded) then
        return buckets.HOME
    end
    return request.operation ~= 'batch' and targets.given_bucket(rows[1]) or buckets.of_text(request.request_id)
end

local function finding_of(request, place)
    return request.findings ~= nil and request.findings[place] or NO_FINDING
end

-- Returns the outcome of a write with rows on other shards, or nil. `located` has a bucket or null for each row, then for each read.
local function rejection_of(write, located, held)
    local first, is_any_here = nil, false
    for _, bucket in ipairs(located) do
        if bucket ~= nil then
            first, is_any_here = first or not held[bucket] and bucket, is_any_here or held[bucket]
        end
    end
    if not first then
        return nil
    elseif not is_any_here and (write.bucket == buckets.of_text(write.id) or write.can_be_forwarded) then
        return {status = 'rejected', code = outcomes.FORWARDED, bucket = first}
    end
    return {status = 'rejected', code = 'SEVERAL_SHARDS', row_buckets = located}
end

local function list_awaiting_children(write)
    local children = {}
    for _, target in ipairs(write.targets) do
        if targets.awaits_distant_parent(target) then
            table.insert(children, target)
        end
    end
    return children
end

-- Adds the checks of write/announcements.lua to a write whose references can cross buckets.
---@param write Write
local function respect_announcements(write, held)
    local announced, children = write.step.claim, list_awaiting_children(write)
    if announced == nil and #children == 0 then
        return
    end
    local claim, apply = announced or announcements.new_claim(), write.apply
    local function verify()
        if announced ~= nil then
            announcements.verify(announced, held)
        end
    end

    write.claim = claim
    function write.apply()
        -- Before the steps, so that a refused write uses up no ids.
        verify()
        local reply = apply()
        if reply.status ~= 'ok' then
            return reply
        end
        -- A child can have added its bucket to `held`.
        verify()
        for _, child in ipairs(children) do
            local reference = child.write.reference
            announcements.add_unannounced(claim, child.space.catalog.declared[reference.references], child.values[reference.number])
        end
        announcements.announce_here(claim)
        return reply
    end
end

-- Holds the buckets of a write, and adds them to the set `held`. Returns false if it must wait for a move, or go to another shard.
local function place(request, write, held)
    local function hold(bucket)
        held[bucket] = held[bucket] or buckets.hold(bucket) or nil
        return held[bucket]
    end
    local located = {}
    if not hold(write.bucket) then
        return false
    end
    for i, target in ipairs(write.targets) do
        located[i] = targets.locate(target, finding_of(request, i)) or box.NULL
    end
    for _, read in ipairs(request.reads or {}) do
        table.insert(located, read.bucket or box.NULL)
    end
    for _, bucket in ipairs(located) do
        if bucket ~= nil and not hold(bucket) and buckets.readable().has[bucket] then
            return false
        end
    end
    local rejection = rejection_of(write, located, held)
    if rejection ~= nil then
        function write.apply()
            if rejection.code ~= outcomes.FORWARDED then
                repeated_reads.refuse_predictions(request.reads or {})
            end
            return rejection
        end
        return true
    end
    for i, target in ipairs(write.targets) do
        target.write.bucket, target.write.held, target.write.hold = write.bucket, held, hold
        targets.prepare(target, finding_of(request, i), hold)
    end
    local can_commit = request.dry_run == nil and not request.is_trial and not request.is_probe
    if can_commit then
        respect_announcements(write, held)
    end
    return true
end

local function run_placed(request, write, held, run)
    if not place(request, write, held) then
        return request.bucket ~= nil and buckets.wrong_bucket() or UNMARKED
    end
    -- Stays in `requests`, where other shards look if the space is sharded later.
    if write.bucket == buckets.HOME and not any(write.targets, is_sharded) then
        write.bucket = nil
    end
    return run(write)
end

-- Returns the reply of `run(write)`, or why this shard does not run the write. `replay(write)` returns a stored reply, or nil.
function placement.run(request, write, run, replay)
    if running[write.id] ~= nil then
        running[write.id]:wait(math.max(0, write.expires_at - clock.monotonic()))
        -- Not another attempt: the deadline can have passed, and the leadership ended.
        return replay(write) or RUNNING
    elseif request.bucket == nil and not any(write.targets, targets.involves_shards) then
        return buckets.is_home() and run(write) or buckets.wrong_bucket()
    elseif internal_spaces.find(internal_spaces.OUTCOMES) == nil then
        return UNPREPARED
    elseif request.bucket == nil and not buckets.readable().has_all then
        return replay(write) or UNMARKED
    end
    local held = {}
    write.bucket = request.bucket or first_bucket(request, write.targets)
    running[write.id] = fiber.cond()
    local done, reply = pcall(run_placed, request, write, held, run)
    running[write.id]:broadcast()
    running[write.id] = nil
    if write.claim ~= nil then
        announcements.finish(write.claim, {is_decided = done and reply.status ~= 'unknown'})
    end
    for bucket in pairs(held) do
        buckets.release(bucket)
    end
    return done and reply or error(reply, 0)
end

return placement
