-- Gives the shift of a space to one gateway at a time, in the order of their requests: src/extensions/contention/shifts.ts. No write looks
-- at shifts. They only save runs of custom code, so they need not survive a failover.
local clock = require('clock')
local fiber = require('fiber')
local validation = require('records.values.validation')

local shifts = {}

---@class ShiftCall
---@field action 'take'|'keep'|'end'
---@field space string
---@field gateway string

---@class Shift
---@field holder string? A gateway.
---@field expires_at number On the monotonic clock.
---@field waiting ShiftCall[]
---@field changed table A condition variable.

local CALL_KEYS = validation.set({'op', 'action', 'space', 'gateway'})
-- Seconds for which a gateway holds a shift without a call. A gateway that has died delays the others for that long.
local LEASE_SECONDS = 0.4
-- Seconds after which `keep` replies, although no other gateway wants the shift.
local KEEP_SECONDS = 0.1
-- Seconds after which `take` replies without the shift.
local MAX_WAIT_SECONDS = 0.8

---@type table<string, Shift> By the name of the space.
local by_space = {}

---@param shift Shift
local function is_free(shift)
    return shift.holder == nil or shift.expires_at <= clock.monotonic()
end

---@param shift Shift
---@param gateway string
local function give_to(shift, gateway)
    shift.holder = gateway
    shift.expires_at = clock.monotonic() + LEASE_SECONDS
end

---@param shift Shift
---@param call ShiftCall
local function leave_queue(shift, call)
    for position, other in ipairs(shift.waiting) do
        if other == call then
            table.remove(shift.waiting, position)
            break
        end
    end
    shift.changed:broadcast()
end

---@type table<string, fun(shift: Shift, call: ShiftCall)>
local ACTIONS = {}

ACTIONS['end'] = function(shift, call)
    if shift.holder == call.gateway then
        shift.holder = nil
    end
    shift.changed:broadcast()
end

-- Ends the shift of the gateway, and waits for its next one.
function ACTIONS.take(shift, call)
    ACTIONS['end'](shift, call)
    table.insert(shift.waiting, call)
    local gives_up_at = clock.monotonic() + MAX_WAIT_SECONDS
    while clock.monotonic() < gives_up_at do
        if is_free(shift) and shift.waiting[1] == call then
            give_to(shift, call.gateway)
            break
        end
        local wakes_at = is_free(shift) and gives_up_at or math.min(gives_up_at, shift.expires_at)
        shift.changed:wait(math.max(0, wakes_at - clock.monotonic()))
    end
    leave_queue(shift, call)
end

-- Prolongs the shift, and waits until another gateway wants it.
function ACTIONS.keep(shift, call)
    if shift.holder == call.gateway and shift.waiting[1] == nil then
        give_to(shift, call.gateway)
        shift.changed:wait(KEEP_SECONDS)
    end
end

---@return ShiftCall
local function parse(call)
    validation.check_keys(call, CALL_KEYS, 'a shift')
    if ACTIONS[call.action] == nil or type(call.space) ~= 'string' or type(call.gateway) ~= 'string' then
        validation.refuse('a shift without a space, a gateway, and the action take, keep or end')
    end
    return call
end

--- Replies with `may_keep` if the gateway holds the shift, and no other gateway wants it.
---@param request ShiftCall
function shifts.serve(request)
    local call, refusal = validation.parse(parse, request)
    if call == nil then
        return refusal
    end
    local shift = by_space[call.space] or {expires_at = 0, waiting = {}, changed = fiber.cond()}
    by_space[call.space] = shift
    ACTIONS[call.action](shift, call)
    return {status = 'ok', may_keep = shift.holder == call.gateway and shift.waiting[1] == nil}
end

return shifts
