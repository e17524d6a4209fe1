-- Erases the copies of the rows of a removed space: in the change log, in change tasks, and in outcomes. Runs on the leader, when the
-- space is neither served nor recorded any more. Idempotent.
local batches = require('records.storage.batches')
local carried_rows = require('records.tasks.carried_rows')
local followers = require('records.tasks.followers')
local log = require('records.changes.log')
local outcomes = require('records.storage.outcomes')
local quoted_rows = require('records.write.quoted_rows')
local vinyl_writes = require('records.write.vinyl_writes')

local space_copies = {}

-- The position of the last entry stays. The numbers of a later space with this name then ascend from it, as readers of the log expect.
---@param name string
local function erase_in_log(name)
    local last = log.last(name)
    if last == nil then
        return
    end
    batches.change_rows(log.index(), name, function(entry)
        if entry.number < last.number then
            log.index():delete({name, entry.number})
        elseif entry.number == last.number then
            log.erase(entry)
        end
    end)
    log.announce_erasure()
end

---@param row_spaces RowSpaces?
---@param name string
---@return boolean
local function includes_space(row_spaces, name)
    if type(row_spaces) ~= 'table' then
        return row_spaces == name
    end
    for _, item in ipairs(row_spaces.lists or row_spaces.rows) do
        if includes_space(item, name) then
            return true
        end
    end
    return false
end

-- The outcome itself stays, so that a retry is not applied again.
---@param space RemovedSpace
local function erase_in_outcome(space, outcome)
    local reply = outcomes.reply_about(outcome, space.name)
    if reply == nil then
        return
    end
    local row_spaces = outcomes.row_spaces(outcome)
    local is_about_space = includes_space(row_spaces, space.name)
    -- The outcome of a transaction does not always say which space each row is from.
    local has_unknown_rows = row_spaces == nil and reply.rows ~= nil and #reply.rows > 0
    if quoted_rows.include_space(reply, space) or has_unknown_rows or (is_about_space and reply.rows ~= nil) then
        outcomes.replace_reply(outcome, {status = 'rejected', code = 'RESULT_ERASED'})
    elseif is_about_space and reply.id ~= nil then
        reply.id = nil
        outcomes.replace_reply(outcome, reply)
    end
end

--- Works in short transactions, and yields.
---@param space RemovedSpace
function space_copies.erase(space)
    erase_in_log(space.name)
    carried_rows.remove_tasks(space.name)
    followers.forget_space(space.name)

    -- Moves the outcomes of writes to vinyl out of their journal. Their code can have read the space.
    vinyl_writes.sweep()
    for _, outcome_space in ipairs(outcomes.spaces()) do
        batches.change_rows(outcome_space.index[0], nil, function(outcome) erase_in_outcome(space, outcome) end)
    end
end

return space_copies
