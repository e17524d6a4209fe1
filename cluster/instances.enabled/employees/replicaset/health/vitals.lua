-- Tells whether this node is sick: its disk is slow, or it gets too little CPU time. A node that is busy with its own work
-- is not sick, because another node would be as busy.
--
-- Limits are in heartbeats (replication.timeout), so one setting makes every failure detector more patient.
local clock = require('clock')
local delays = require('replicaset.health.delays')
local fiber = require('fiber')
local fibers = require('replicaset.fibers')
local heartbeats = require('replicaset.health.heartbeats')
local log_probe = require('replicaset.health.log_probe')
local lost_time = require('replicaset.health.lost_time')

---@alias SicknessReason 'slow-disk' | 'starved'

---@class Sickness
---@field reason SicknessReason
---@field since number monotonic seconds
---@field confirmed_at number the last sample that has found the node sick

local vitals = {SLOW_DISK = 'slow-disk', STARVED = 'starved'}

local SAMPLES_PER_HEARTBEAT = 10
-- Lost time is added up over this many heartbeats. A sickness also ends this long after its last symptom.
local WINDOW = 8
-- A node that has lost this much of the window is sick. Half of a shorter window occurs without a fault.
local SICK_LOSS = 6
-- A node that has lost less of the window gets the CPU time that it needs.
local CALM_LOSS = 1
-- A slow write counts against a disk until the next fast one, or for this many heartbeats.
local SLOW_WRITE_MEMORY = 20
-- A single wait for the disk that is this long makes a node sick: a leader that is silent for as long is fenced.
local HUNG_WAIT = 2

---@type table<SicknessReason, LostTime>
local losses = {[vitals.SLOW_DISK] = lost_time.new(), [vitals.STARVED] = lost_time.new()}
---@type Sickness?
local sickness
-- The seconds for which the log had been waiting at the last sample.
local disk_wait = 0
---@type {at: number, signature: integer}? the time and the length of the log after the last write, if that was slow
local slow_write

---@param reason SicknessReason
---@return number seconds
local function recent_loss(reason)
    return losses[reason]:total_since(clock.monotonic() - heartbeats(WINDOW))
end

---@return SicknessReason?
local function diagnose()
    local disk_loss = recent_loss(vitals.SLOW_DISK)
    local cpu_loss = recent_loss(vitals.STARVED)
    if disk_wait >= heartbeats(HUNG_WAIT) or disk_loss >= heartbeats(SICK_LOSS) then
        return vitals.SLOW_DISK
    elseif cpu_loss >= heartbeats(SICK_LOSS) then
        return vitals.STARVED
    end
    return nil
end

---@param now number
local function update_sickness(now)
    local reason = diagnose()
    if reason ~= nil then
        sickness = sickness or {since = now}
        sickness.reason = reason
        sickness.confirmed_at = now
    elseif sickness ~= nil and now > sickness.confirmed_at + heartbeats(WINDOW) then
        sickness = nil
    end
end

---@param now number
---@param has_waited boolean true if the log was waiting for the disk at this sample or at the last
local function update_slow_write(now, has_waited)
    if has_waited then
        slow_write = {at = now, signature = box.info.signature}
    elseif slow_write ~= nil then
        local has_written_fast = box.info.signature > slow_write.signature
        if has_written_fast or now > slow_write.at + heartbeats(SLOW_WRITE_MEMORY) then
            slow_write = nil
        end
    end
end

local function take_sample()
    local interval = heartbeats(1 / SAMPLES_PER_HEARTBEAT)
    local slept_at = clock.monotonic()
    local cpu_time_before = clock.thread()
    fiber.sleep(interval)
    local now = clock.monotonic()
    local elapsed = now - slept_at

    local longest_on_time = 2 * interval
    if elapsed > longest_on_time then
        local own_work = clock.thread() - cpu_time_before
        losses[vitals.STARVED]:add(now, elapsed - own_work)
    end

    local disk_wait_before = disk_wait
    disk_wait = log_probe.sample(math.min(elapsed, longest_on_time))
    losses[vitals.SLOW_DISK]:add(now, disk_wait - disk_wait_before)
    update_slow_write(now, disk_wait > 0 or disk_wait_before > 0)

    delays.note(elapsed - interval, disk_wait)
    update_sickness(now)
end

---@return Sickness?
function vitals.sickness()
    return sickness
end

-- True if the last sample has found the symptom, and not only an earlier one.
---@return boolean
function vitals.has_symptom()
    return diagnose() ~= nil
end

-- True if this node has no symptom, and shows not even a trace of the sickness of another node.
---@param reason SicknessReason
---@return boolean
function vitals.is_calm(reason)
    if vitals.has_symptom() then
        return false
    elseif reason == vitals.SLOW_DISK then
        return slow_write == nil
    end
    return recent_loss(vitals.STARVED) < heartbeats(CALM_LOSS)
end

-- Samples the node, and calls `after_sample` each time. Returns a function that ends this.
---@param after_sample fun() must not yield
---@return fun()
function vitals.watch(after_sample)
    return fibers.loop('vitals', function()
        take_sample()
        after_sample()
    end)
end

return vitals
