-- Erases the copies of a removed field: its values in the change log, and in the stored outcomes of writes. The entries of the log
-- and the idempotency keys stay. Runs on the leader, after the rows have lost the field. Idempotent.
local batches = require('records.storage.batches')
local log = require('records.changes.log')
local outcomes = require('records.storage.outcomes')

local field_copies = {}

local function erase_in_log(space, number)
    if log.index() == nil then
        return
    end
    batches.change_rows(log.index(), space.name, function(entry)
        return entry[4] == 'change' and log.erase_field(entry, number)
    end)
    -- Also if no entry has changed: an earlier leader can have failed before this.
    log.announce_erasure()
end

-- The rows of a reply lack the field of their bucket.
local function find_column(space, number)
    if space.bucket_number ~= nil and number > space.bucket_number then
        return number - 1
    end
    return number
end

--- Lists the rows of one space in a reply.
---@param rows table[] `rows` of the reply, or a part of them.
---@param row_spaces RowSpaces
---@param name string The stored name of the space.
---@param found table[] Gets the rows.
local function collect_rows(rows, row_spaces, name, found)
    for i, item in ipairs(rows) do
        if type(row_spaces) == 'string' then
            if row_spaces == name then
                table.insert(found, item)
            end
        elseif row_spaces.lists ~= nil then
            collect_rows(item, row_spaces.lists[i], name, found)
        elseif row_spaces.rows[i] == name then
            table.insert(found, item)
        end
    end
    return found
end

-- True if a list can be a row of the space with a value in the column, or has such a row at any depth.
local function can_have_value(list, column, width)
    if #list <= width and list[column] ~= nil and type(list[column]) ~= 'table' then
        return true
    end
    for _, item in ipairs(list) do
        if type(item) == 'table' and can_have_value(item, column, width) then
            return true
        end
    end
    return false
end

local function erase_in_outcome(space, column, outcome, options)
    local reply = outcomes.reply_about(outcome, space.name)
    if reply == nil or reply.rows == nil then
        return
    end
    local row_spaces = outcomes.row_spaces(outcome)
    if row_spaces == nil then
        -- Version 0.5 did not store the spaces of a transaction, so its result cannot be kept in part. If the field was
        -- removed earlier, the result is almost certainly younger than that, and only resembles a row of the space.
        if options.is_recent and can_have_value(reply.rows, column, #space.fields) then
            outcomes.replace_reply(outcome, {status = 'rejected', code = 'RESULT_ERASED'})
        end
        return
    end
    local has_changed = false
    for _, row in ipairs(collect_rows(reply.rows, row_spaces, space.name, {})) do
        if row[column] ~= nil then
            row[column] = box.NULL
            has_changed = true
        end
    end
    if has_changed then
        outcomes.replace_rows(outcome, reply.rows)
    end
end

---@param space table A bound space: catalog/binding.lua.
---@param number integer The position of the field.
---@param options {is_recent: boolean} True if the field had values until now.
function field_copies.erase(space, number, options)
    erase_in_log(space, number)
    local column = find_column(space, number)
    for _, requests in ipairs(outcomes.spaces()) do
        batches.change_rows(requests.index[0], nil, function(outcome)
            erase_in_outcome(space, column, outcome, options)
        end)
    end
end

return field_copies
