-- For `app.file` of config.yaml: see held-rebuild.ts. Holds a rebuild in the phase that the file `latch` names, and then writes the name
-- of this node into a file with the name of that phase.
local clock = require('clock')
local copier = require('records.rebuild.copier')
local copy = require('records.rebuild.copy')
local fiber = require('fiber')
local slices = require('records.storage.slices')
local write_pause = require('records.storage.write_pause')

-- Each reload of config.yaml runs this file again.
if rawget(_G, 'can_hold_rebuild') then
    return
end
rawset(_G, 'can_hold_rebuild', true)

local POLL_SECONDS = 0.02
local KILL_TIMEOUT_SECONDS = 30

local directory = require('config'):get('app.cfg.directory')
local attempt = copier.attempt
local drain = write_pause.drain
local start_slice = slices.start

-- Unlike fio, io does not yield.
---@return string?
local function read_latch()
    local file = io.open(directory .. '/latch')
    if file == nil then
        return nil
    end
    local phase = file:read('*a')
    file:close()
    return phase
end

---@param phase string
local function report(phase)
    local file = assert(io.open(directory .. '/' .. phase, 'w'))
    file:write(box.info.name)
    file:close()
end

---@return string?
local function find_phase()
    local state = copy.read_state()
    if state == nil then
        return nil
    elseif state.is_at_end then
        return 'complete'
    elseif state.row_count > 0 then
        return 'copying'
    end
    return 'created'
end

-- A small space would be copied in one batch.
---@param row_count number
local function limit_next_batch(row_count)
    local function is_over()
        row_count = row_count - 1
        return row_count <= 0
    end
    rawset(slices, 'start', function()
        rawset(slices, 'start', start_slice)
        return {is_over = is_over}
    end)
end

-- Runs while a transaction waits for its quorum. The other threads still log and replicate a swap, but this node never confirms it.
local function stall_if_swapping()
    if box.space[copy.NAME] ~= nil or not os.remove(directory .. '/latch') then
        return
    end
    -- The event loop passes the transaction to the thread of the log.
    fiber.yield()
    report('swapping')
    local deadline = clock.monotonic() + KILL_TIMEOUT_SECONDS
    repeat until clock.monotonic() > deadline
end

-- A swap yields while it drains the writes, and then not before its commit.
rawset(write_pause, 'drain', function(space_name)
    drain(space_name)
    if read_latch() == 'swapping' then
        fiber.new(stall_if_swapping)
    end
end)

-- Each transaction of a rebuild passes this function, and is repeated if the result is false.
rawset(copier, 'attempt', function(space_name, transaction)
    local wanted = read_latch()
    local phase = find_phase()
    local unconfirmed_phase = box.atomic({txn_isolation = 'read-committed'}, find_phase)
    if wanted ~= nil and phase ~= unconfirmed_phase then
        fiber.sleep(POLL_SECONDS)
        return false
    elseif phase ~= nil and phase == wanted then
        report(phase)
        fiber.sleep(POLL_SECONDS)
        return false
    elseif phase == 'created' and wanted == 'copying' then
        limit_next_batch(box.space[space_name]:len() / 2)
    end
    return attempt(space_name, transaction)
end)
