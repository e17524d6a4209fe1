-- A meter counts and limits the work of one read. A step is a row or a lookup. A node serves all requests in one thread, so there
-- are three ways to keep a read from blocking it:
--
--   short    never yields. After 2 ms it should stop at a key from which the gateway continues; if it cannot, it is deferred
--   long     yields each millisecond, and alternates with the other long reads
--   bounded  must end in this call, as in a transaction, and fails at its limits
--
-- A meter ends a read by raising a table: {is_deferred}, {is_timed_out}, {exceeded}, {too_expensive}, or a reply with a `status`.
local blocks = require('records.blocks.blocks')
local clock = require('clock')
local cursors = require('records.read.cursors')
local fiber = require('fiber')
local garbage = require('records.storage.garbage')
local hot_loops = require('records.values.hot_loops')
local long_read_queue = require('records.read.long_read_queue')
local long_reads = require('records.storage.long_reads')
local rule_memory = require('records.read.rule_memory')
local slices = require('records.storage.slices')
local yield_points = require('records.values.yield_points')

local meters = {}

-- Seconds of CPU time after which a short read should stop, and further seconds after which it is deferred.
local SHORT_SECONDS = 2e-3
local GRACE_SECONDS = 3e-3
-- A short read also stops after this many steps. Without borrowing, each step leaves garbage, or waits for the disk.
local SHORT_STEPS = 500
local SHORT_BORROWING_STEPS = 5000
-- Seconds between two yields of a long read.
local LONG_SLICE_SECONDS = 1e-3
-- A long read should stop after this many slices, so that it ends soon after its client has gone.
local LONG_SLICES = 50
-- The last scan of a long read gets at least this many slices for each slice that the read has used before that scan.
local SCAN_SLICES_PER_PLANNING_SLICE = 8
-- A long read forgets the results of relations after this many steps, which limits its memory to a few megabytes.
local STEPS_PER_CACHE = 200000
-- The memory in which a read may remember the verdicts for values (blocks/field_tests.lua).
local MAX_RESERVED_BYTES = 8 * 2 ^ 20
local STEPS_PER_CHECK = 16

---@class Meter
---@field kind 'short'|'long'|'bounded'
---@field is_whole boolean? True if no further call can continue the read.
---@field steps integer
---@field max_steps number
---@field garbage integer The rows that were left to the garbage collector since it last ran.
---@field yield_count integer
---@field waits_first boolean? See meters.long().
---@field moment Moment? The rows that the read sees. Nil for the present rows.
---@field mark ReadMark? The mark of those rows, if the request has one.
---@field memory RuleMemory? Only for the rules of a write.
---@field keeping_up Slice? See keep_up().
---@field should_stop boolean True if the read should end at the next key from which it can be continued.
---@field can_borrow boolean See read/cursors.lua.
---@field is_slowed boolean? True if row versions have kept the read from counting by ranks (read/ranks.lua).
---@field blocks table<Block, true>? The blocks that the read has taken.
---@field listed_count integer? The values that scans have listed in place of lookups (read/sources.lua).
---@field budget Budget?
---@field list_if_cheaper (fun(relation: table, rows_read: integer, meter: Meter): boolean)|false See read/rules.lua.
---@field has_no_planner boolean? True if single rows are tested, so that no plan has considered listing a relation.
---@field query Query? The last single list that the read has begun, for the report of slow requests.
---@field plan Plan? The last plan of that list.
---@field totals TotalState[]? The derived fields that have read related rows, for the same report.
local Meter = {}
Meter.__index = Meter

local function new_meter(kind, seconds)
    return setmetatable({
        kind = kind,
        steps = 0,
        check_at_step = STEPS_PER_CHECK,
        max_steps = math.huge,
        garbage = 0,
        yield_count = 0,
        should_stop = false,
        can_borrow = false,
        slice = slices.start(seconds),
        caches = {},
        cached_at_step = 0,
        reserved_bytes = 0,
        list_if_cheaper = false,
    }, Meter)
end

---@param options {can_borrow: boolean}
---@return Meter
function meters.short(options)
    local meter = new_meter('short', SHORT_SECONDS)
    meter.can_borrow = options.can_borrow
    return meter
end

--- The read must run inside long_read_queue.run().
--- With `waits_first`, it waits in that queue before its first work, as it must after a short attempt.
---@param limits {deadline_at: number?, steps: integer?, waits_first: boolean?} `deadline_at` is on the monotonic clock.
---@return Meter
function meters.long(limits)
    hot_loops.retry()
    local meter = new_meter('long', LONG_SLICE_SECONDS)
    meter.deadline_at = limits.deadline_at or math.huge
    meter.max_steps = limits.steps or math.huge
    meter.stop_at_yield = LONG_SLICES
    meter.waits_first = limits.waits_first
    return meter
end

--- Like long(), for a read that no further call can continue.
---@param deadline_at number
---@return Meter
function meters.whole(deadline_at)
    local meter = meters.long({deadline_at = deadline_at})
    meter.is_whole = true
    meter.stop_at_yield = math.huge
    return meter
end

--- The read yields only at yield points (values/yield_points.lua), and passes them only with `limits.can_yield`.
---@param limits {rows: integer, seconds: number, can_yield: boolean?}
---@return Meter
function meters.bounded(limits)
    local meter = new_meter('bounded', limits.seconds)
    meter.is_whole = true
    meter.max_steps = limits.rows
    meter.check_at_step = 1
    meter.seconds = limits.seconds
    meter.can_yield = limits.can_yield
    return meter
end

--- Ends a short read, which must then be repeated as a long one.
function meters.defer()
    error({is_deferred = true}, 0)
end

--- Returns a table for results about `subject` that are valid during this read. The copies of a rule's relation share it.
function Meter:cache(subject)
    local key = subject.rule_key or subject
    local cache = self.caches[key]
    if cache == nil then
        cache = {}
        self.caches[key] = cache
    end
    return cache
end

---@class RelationState What a read has found out about all matches of a relation. Unlike a cache, it lasts until the read ends.
---@field list RelatedValues?
---@field findings Findings? The part that other meters can use.
---@field id_set IdSet|false|nil Replaces the list of a large space. False if its ids do not fit into a set.
---@field exceeded_max integer? The list needs more related rows than this.
---@field lookup_steps integer The steps that blocks have spent on lookups for lack of the list.
---@field rows_read integer The rows of a one-to-many relation that were read for single values.
---@field next_listing_at integer? The `lookup_steps` at which a scan tries to make the list.
---@field awaits_listing boolean? True if more lookups will lead to the list or the set, so that the call should not stop yet.
---@field walk TreeWalk? The unfinished list of a recursive relation.
---@field tree_test function? See read/relations.lua.
---@field path Path|false|nil The path to the matching rows of one value, once it is chosen.

---@return RelationState
function Meter:state_of(relation)
    self.relation_states = self.relation_states or {}
    local key = relation.rule_key or relation
    local state = self.relation_states[key]
    if state == nil then
        local findings = rule_memory.open(relation, self)
        state = {lookup_steps = 0, rows_read = 0, findings = findings, list = findings and findings.list}
        self.relation_states[key] = state
    end
    return state
end

--- Returns the view of the space of an index, if its rows have changed since the moment of the read.
---@param handle table An index of Tarantool.
---@return View?
function Meter:find_changed(handle)
    return self.moment and self.moment:find_changed(handle.space_id) or nil
end

--- Counts memory for a cache. Returns false if the read has none left.
function Meter:reserve(bytes)
    self.reserved_bytes = self.reserved_bytes + bytes
    return self.reserved_bytes <= MAX_RESERVED_BYTES
end

--- True if the read counts each row that it examines against a limit.
function Meter:has_limits()
    return self.kind == 'bounded' or self.budget ~= nil
end

--- True if the read may examine more rows of a space than it needs, as a scan in blocks does. A bounded read and a budget count each row,
--- and a row of vinyl can cost a read from the disk.
---@param source {is_vinyl: boolean} A space or an index.
function Meter:can_read_ahead(source)
    return not self:has_limits() and not source.is_vinyl
end

--- Returns an empty block (blocks/blocks.lua), which the read has until give_back() or close().
---@return Block
function Meter:take_block()
    local block = blocks.acquire()
    self.blocks = self.blocks or {}
    self.blocks[block] = true
    return block
end

---@param block Block
function Meter:give_back(block)
    self.blocks[block] = nil
    blocks.release(block)
end

--- Lets other requests run. Only for a long read.
function Meter:yield()
    garbage.collect_after(self.garbage)
    self.garbage = 0
    long_reads.pause(long_read_queue.wait)
    if clock.monotonic() >= self.deadline_at then
        error({is_timed_out = true}, 0)
    end

    if self.steps >= self.cached_at_step + STEPS_PER_CACHE then
        self.caches = {}
        self.reserved_bytes = 0
        self.cached_at_step = self.steps
    end
    self.yield_count = self.yield_count + 1
    self.should_stop = self.yield_count >= self.stop_at_yield
    self.slice = slices.start(LONG_SLICE_SECONDS)
    self.keeping_up = nil
end

local function begin_grace(meter)
    meter.should_stop = true
    meter.slice = slices.start(GRACE_SECONDS)
end

--- Keeps work that the limits of a bounded read do not count from blocking the node.
function Meter:pause()
    if self.kind == 'bounded' then
        if self.can_yield then
            yield_points.pass()
        end
    elseif self.slice:is_over() then
        if self.kind == 'long' then
            self:yield()
        elseif self.should_stop then
            meters.defer()
        else
            begin_grace(self)
        end
    end
end

--- Like pause(), for the work that writes cause a read with a moment. A long read gets extra time for that. With only its usual slices,
--- it would fall ever further behind a bulk load.
function Meter:keep_up()
    self.keeping_up = self.keeping_up or slices.start()
    if self.kind == 'long' and not self.keeping_up:is_over() then
        self.slice = slices.start(LONG_SLICE_SECONDS)
    else
        self:pause()
    end
end

--- Returns the step at which `should_stop` turns true at the latest. That is infinite if it is true already, or depends only on time.
function Meter:get_stop_step()
    if self.kind ~= 'short' or self.should_stop then
        return math.huge
    end
    return self.can_borrow and SHORT_BORROWING_STEPS or SHORT_STEPS
end

--- Applies the limits now. Call it after work that can have taken long.
function Meter:check()
    if self.steps > self.max_steps or (self.kind == 'bounded' and self.slice:is_over()) then
        error({exceeded = 'rows'}, 0)
    end
    self:pause()

    if self.steps >= self:get_stop_step() then
        begin_grace(self)
    end
    -- The steps of a bounded read can be slow in a transaction, and its limit is exact.
    self.check_at_step = self.steps + (self.kind == 'bounded' and 1 or STEPS_PER_CHECK)
end

--- Counts a row or a lookup.
---@param garbage_rows integer? The rows that it leaves to the garbage collector. The default is 1, or 0 if rows are borrowed.
function Meter:step(garbage_rows)
    self.steps = self.steps + 1
    if not self.can_borrow then
        self.garbage = self.garbage + (garbage_rows or 1)
    end
    if self.steps >= self.check_at_step then
        self:check()
    end
end

--- Counts rows that were read directly into a block. They leave no garbage, and add nothing to the caches.
function Meter:step_in_block(count)
    self.steps = self.steps + count
    self.cached_at_step = self.cached_at_step + count
    self:check()
end

--- Gives a continued read its full time from now on. Finding the key where it had stopped can take longer than a whole call.
function Meter:renew()
    self.should_stop = false
    if self.kind == 'short' then
        self.slice = slices.start(SHORT_SECONDS)
    elseif not self.is_whole then
        self.stop_at_yield = 2 * self.yield_count + LONG_SLICES
    end
end

--- Lets a long read go on until it has had at least this many slices.
function Meter:allow_slices(count)
    if self.kind == 'long' then
        self.stop_at_yield = math.max(self.stop_at_yield, count)
        self.should_stop = self.yield_count >= self.stop_at_yield
    end
end

--- Gives a long read time for the scan with which it ends. The call that continues a scan is planned again, and planning a rule over
--- several large spaces can use up all slices of a call. Without more time, each call would advance by only a few rows.
function Meter:allow_last_scan()
    self:allow_slices((1 + SCAN_SLICES_PER_PLANNING_SLICE) * self.yield_count)
end

---@class Budget The rows that a read may examine for lack of an index. A request asks for one with its key `budget`.
---@field rows number For each space of the filter, so that a relation between two small spaces needs no index.
---@field advice {filter: table?, order: table?} What the refusal says (read/advice.lua). A cause without advice is free.
---@field spent_by_space table<table, number>
---@field spent number The largest of these amounts.

--- Charges rows of a space to the budget, if the read has one.
---@param cause 'filter'|'order'
function Meter:charge(cause, count, space)
    local budget = self.budget
    if budget == nil or budget.advice[cause] == nil then
        return
    end
    local spent = (budget.spent_by_space[space] or 0) + count
    budget.spent_by_space[space] = spent
    budget.spent = math.max(budget.spent, spent)
    if spent > budget.rows then
        error({too_expensive = budget.advice[cause]}, 0)
    end
end

--- Must be called at the end of a read, also after an error.
function Meter:close()
    if self.blocks ~= nil then
        for block in pairs(self.blocks) do
            self:give_back(block)
        end
    end
    if self.can_borrow then
        cursors.close_all()
    end
    garbage.collect_after(self.garbage)
end

return meters
