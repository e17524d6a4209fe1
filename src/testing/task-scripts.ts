/* Lua scripts with which tests control the tasks of a project, and their clock. Each runs on a node, and gets its input as JSON. */

/** For every node, because any can lead next. The input has the offsets in milliseconds. */
export const setClockScript = `
local offsets = ...
require('records.tasks.clock').set_offset(offsets.tasks)
require('records.values.stamps').set_offset(offsets.stamps)`;

/** For a leader. Returns when all expired rows are gone. */
export const removeExpiredRowsScript = `require('records.expiry.expiry').remove_due()`;

/**
 * For a leader: removes all tasks and what the schedules remember, and lets each kind with `on` begin at the end of the change log.
 * The input lists these kinds as {name, space}.
 */
export const clearTasksScript = `
local followers = ...
local leadership = require('replicaset.leadership')
local log = require('records.changes.log')
local storage = require('records.tasks.storage')

local TASKS_PER_TRANSACTION = 1000

storage.create()
while storage.tasks():len() > 0 do
    box.begin()
    for _, task in ipairs(storage.tasks():select({}, {limit = TASKS_PER_TRANSACTION})) do
        storage.tasks():delete(task.id)
    end
    leadership.commit()
end

local stored_names = require('records.catalog.spaces').catalog().stored_names
box.begin()
for _, kind in ipairs(box.space[storage.KINDS]:select()) do
    box.space[storage.KINDS]:delete(kind.name)
end
for _, follower in ipairs(followers) do
    local space_name = stored_names[follower.space]
    local last_entry = log.last(space_name)
    if last_entry ~= nil then
        storage.update_kind(follower.name, {{'=', 'cursors', {[space_name] = last_entry[2]}}})
    end
end
leadership.commit()`;
