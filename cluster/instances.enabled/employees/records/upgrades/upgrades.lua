-- Converts what earlier releases have stored. Only this folder knows those forms. The migrations of a project are another matter:
-- schema/migrations.lua.
--
-- The leader runs each upgrade once, in order, and then stores its number in `_schema`. That number is part of the data, so a restored
-- backup gets the upgrades that it lacks. An upgrade must be idempotent, because a leader can be killed before it stores the number.
--
-- The previous release must understand all that an upgrade writes: its nodes run during a rolling upgrade, and users can go back to it.
-- For the same reason, no upgrade may be urgent for the data of that release.
local leadership = require('replicaset.leadership')
local log = require('log')
local ownership = require('records.catalog.ownership')

local upgrades = {}

---@class Upgrade
---@field name string For the log.
---@field run fun() The caller rolls back after an error.
---@field is_urgent? fun(): boolean True if the node would misread its data until the upgrade has run.
---@field start? fun() Is called before this process writes.

--- The position in this list is the number of an upgrade. Only append.
---@type Upgrade[]
local ALL = {
    (require('records.upgrades.1_ownership')),
    (require('records.upgrades.2_change_log_gaps')),
    (require('records.upgrades.3_word_indexes')),
    (require('records.upgrades.4_failed_task_bytes')),
}

-- Of a row in `_schema`: {KEY, the number of the last complete upgrade}.
local KEY = 'records_upgrades'

local function read_number()
    local row = box.space._schema:get(KEY)
    return row and row[2] or 0
end

local function store_number(number)
    box.begin({is_sync = true})
    box.space._schema:replace({KEY, number})
    leadership.commit()
end

-- Every release has created the space for the outcomes of writes.
local function has_data()
    return ownership.requests() ~= nil
end

local function needs_urgent_upgrade()
    for number = read_number() + 1, #ALL do
        local is_urgent = ALL[number].is_urgent
        if is_urgent ~= nil and is_urgent() then
            return true
        end
    end
    return false
end

--- False while this node would misread the rows with its declaration.
function upgrades.can_read_data()
    return not has_data() or not needs_urgent_upgrade()
end

--- Must be called before the node writes. Idempotent.
function upgrades.start()
    for _, upgrade in ipairs(ALL) do
        if upgrade.start ~= nil then
            upgrade.start()
        end
    end
end

--- Runs the upgrades that the data lacks, on the leader. Yields, and raises Tarantool's errors.
function upgrades.run()
    if not has_data() and read_number() < #ALL then
        store_number(#ALL)
    end
    for number = read_number() + 1, #ALL do
        ALL[number].run()
        store_number(number)
        log.info('Upgrade %d of the stored data is done: %s', number, ALL[number].name)
    end
end

return upgrades
