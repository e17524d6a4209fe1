-- A meter limits the work of one search (read/search.lua) in one call. `steps` counts the rows read and the index lookups,
-- `charged` the part of the budget that is spent. At a limit it raises {too_expensive}, {exceeded}, or a reply.
local fiber = require('fiber')
local garbage = require('records.storage.garbage')
local long_reads = require('records.storage.long_reads')
local slices = require('records.storage.slices')
local yield_points = require('records.values.yield_points')

local meters = {}

-- Seconds between two yields.
local SLICE = 1e-3
local STEPS_PER_CHECK = 16
-- Ends a search that finds no key to continue from: one row can have any number of related rows, or of equal ones.
local MAX_STEPS = 1e6
-- A search that needs more slices is long. Few of these run at once, which limits their memory and the delay for other requests.
local SHORT_SLICES, MAX_RUNNING, MAX_WAITING = 4, 4, 128
-- Seconds. The gateway retries until the deadline of its request.
local TURN_TIMEOUT = 1

local running, waiting = fiber.channel(MAX_RUNNING), 0

local Meter = {}
Meter.__index = Meter

-- With `limits`, {rows, seconds}, the search sees one snapshot: it yields only at yield points (values/yield_points.lua).
function meters.new(search, limits)
    return setmetatable({
        search = search, limits = limits, steps = 0, garbage = 0, charged = 0, slices = 0, caches = {},
        slice = slices.start(limits and limits.seconds or SLICE),
    }, Meter)
end

-- A table for results about `subject` that are valid during this call.
function Meter:cache(subject)
    self.caches[subject] = self.caches[subject] or {}
    return self.caches[subject]
end

local function try_again(message)
    error({status = 'not_applied', code = 'TRY_AGAIN', message = message}, 0)
end

local function wait_for_turn(meter)
    meter.is_waiting, waiting = true, waiting + 1
    if waiting > MAX_WAITING or not running:put(true, TURN_TIMEOUT) then
        try_again('Other long searches are running')
    end
    meter.is_waiting, meter.is_running, waiting = false, true, waiting - 1
end

-- Must be called at the end of the search, also after an error.
function Meter:close()
    waiting = waiting - (self.is_waiting and 1 or 0)
    if self.is_running then
        running:get(0)
    end
end

local function yield(meter)
    garbage.collect_after(meter.garbage)
    meter.slices = meter.slices + 1
    if meter.slices == SHORT_SLICES then
        wait_for_turn(meter)
    end
    fiber.sleep(0)
    meter.garbage, meter.slice = 0, slices.start(SLICE)
end

-- Lets other requests run if they have waited long enough.
function Meter:check()
    if self.limits ~= nil then
        if self.steps > self.limits.rows or self.slice:is_over() then
            error({exceeded = 'rows'}, 0)
        end
    elseif self.steps > MAX_STEPS then
        error({too_expensive = {space = self.search.space.declared_name, fields = {}, can_index = false}}, 0)
    elseif self.slice:is_over() then
        long_reads.pause(yield, self)
    end
end

-- `rows` is the number of those that the step leaves as garbage, if not one.
function Meter:step(rows)
    self.steps, self.garbage = self.steps + 1, self.garbage + (rows or 1)
    if self.steps % STEPS_PER_CHECK == 0 or self.slice:is_over() then
        self:check()
    end
    if self.search.is_linearizable then
        yield_points.pass()
    end
end

-- Charges rows of a space to the budget, unless the `cause`, 'filter' or 'order', has all of its indexes. Each space of a filter
-- has the whole budget, so a relation between two small ones needs no index.
function Meter:charge(cause, count, space)
    local advice = self.search.advice[cause]
    if advice ~= nil then
        local account = self:cache(space or self.search.space)
        account.charged = (account.charged or 0) + count
        self.charged = math.max(self.charged, account.charged)
        if self.charged > self.search.budget then
            error({too_expensive = advice}, 0)
        end
    end
end

return meters
