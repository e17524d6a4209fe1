-- Gives a large space new indexes or a stricter format while clients write to it, on Tarantool 3. Tarantool's own way, a "direct build",
-- reads all rows in one transaction, which any write aborts. A rebuild fills a copy that has the changes, and replaces the space with it.
--
--   ordered    Each pass of schema/schema.lua collects the changes that would read all rows (orders.lua), and then calls settle().
--   copying    The copy exists (copy.lua). copier.lua fills it in short transactions, and mirror.lua repeats each write in it.
--   complete   The copy has all rows. The next pass drops the space and renames the copy, in one transaction (swap.lua).
--   canceled   A pass has not ordered the same changes, or the copy can have missed a write. The copy is dropped.
--   failed     The copy is dropped, and the changes are refused until the next release (failures.lua).
--
-- The copy and its state are replicated, so the next leader continues. There is one copy at a time. When a large copy is
-- swapped or dropped, each node writes a snapshot (checkpoint.lua).
--
-- No bucket moves during a rebuild. If a new unique key has duplicates, their correction starts another rebuild.
local buckets = require('records.catalog.buckets')
local copier = require('records.rebuild.copier')
local copy = require('records.rebuild.copy')
local entries = require('records.declaration.entries')
local failures = require('records.rebuild.failures')
local leadership = require('replicaset.leadership')
local log = require('log')
local mirror = require('records.rebuild.mirror')
local obstacles = require('records.rebuild.obstacles')
local orders = require('records.rebuild.orders')
local swap = require('records.rebuild.swap')
local target = require('records.rebuild.target')
local write_pause = require('records.storage.write_pause')

local rebuild = {}

local swap_count = 0

---@param order RebuildOrder
local function start(order)
    log.info('Rebuilding %s', order.space_name)
    copy.begin()
    target.create_copy(order)
    mirror.attach()
    leadership.commit()
end

---@param order RebuildOrder
local function finish(order)
    write_pause.drain(order.space_name)
    -- Another program can have set a trigger since the start.
    local obstacle = obstacles.find_loss(box.space[order.space_name])
    if obstacle ~= nil then
        error(obstacle, 0)
    end

    copy.begin()
    if not copier.is_complete() then
        box.rollback()
        return
    end
    swap_count = swap_count + 1
    swap(order)
    leadership.commit()
    mirror.detach()
    orders.mark_done(order.space_name)
    log.info('Rebuilt %s', order.space_name)
end

-- A checkpoint holds the memory of the space or copy that was dropped last.
local function should_postpone_start()
    return box.info.gc().checkpoint_is_in_progress
end

---@param order RebuildOrder
---@param ensure_again fun() Requests another pass.
local function advance(order, ensure_again)
    if order.source_digest ~= copy.digest_source(order.space_name) then
        -- A later step of this pass has changed the space.
        ensure_again()
    elseif copy.find() == nil then
        if not should_postpone_start() then
            copier.attempt(order.space_name, function() start(order) end)
        end
    -- vshard would take the end of the dropped space for the end of the bucket that it sends. No further move begins meanwhile.
    elseif copier.is_complete() and not buckets.are_moving() then
        copier.attempt(order.space_name, function() finish(order) end)
        ensure_again()
    end
end

--- Starts, cancels or completes a rebuild, according to the orders of this pass. Returns the stored names of the spaces with orders.
---@param pass {is_complete: boolean, ensure_again: fun()} An incomplete pass has skipped a space that waits for the home shard.
---@return string[]
function rebuild.settle(pass)
    local ordered = orders.list()
    local running = copy.find()
    local order = running and ordered[running.space_name]
    if running ~= nil then
        local can_still_be_ordered = order == nil and not pass.is_complete
        if can_still_be_ordered then
            return {running.space_name}
        end
        local has_same_target = order ~= nil and target.describe(order) == running.target
        if not has_same_target or not copier.is_valid() then
            log.info('The rebuild of %s is canceled', running.space_name)
            copier.drop_copy()
        end
    end

    local names = entries.sorted_keys(ordered)
    order = order or ordered[names[1]]
    if order ~= nil then
        advance(order, pass.ensure_again)
    end
    return names
end

--- Returns the result of a function that scans spaces and yields. Repeats it after a swap, at which a scan ends early or fails.
---@param scan fun(...): any
function rebuild.scan_between_swaps(scan, ...)
    local succeeded, result
    repeat
        local count_before = swap_count
        succeeded, result = pcall(scan, ...)
    until swap_count == count_before
    if not succeeded then
        error(result, 0)
    end
    return result
end

--- Called with each configuration, on every node.
---@param options {min_rows: integer?, ensure_again: fun()}
function rebuild.configure(options)
    local is_tarantool_3 = leadership.has_synchronous_spaces()
    if not is_tarantool_3 then
        return
    end
    orders.configure(options.min_rows)
    copier.configure(options.ensure_again)
    mirror.start()
    obstacles.announce()
    failures.note_activation()
end

return rebuild
