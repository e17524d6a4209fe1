-- Erases the copies of a removed field: its values in the change log, in tasks, and in outcomes. An outcome is the stored reply to a
-- write, which a retry with the same idempotency key gets again. The log entries, the tasks and the outcomes themselves stay.
-- Also stores a former default in the change log. Each function runs on the leader, after the rows have had the same change. Idempotent.
local batches = require('records.storage.batches')
local carried_rows = require('records.tasks.carried_rows')
local log = require('records.changes.log')
local outcomes = require('records.storage.outcomes')
local quoted_rows = require('records.write.quoted_rows')
local spaces = require('records.catalog.spaces')

local field_copies = {}

-- The position of the kind in an entry of the change log.
local ENTRY_KIND = 4
-- The positions of the rows before and after the change.
local ENTRY_PREVIOUS_ROW = 5
local ENTRY_NEW_ROW = 6

local function erase_in_log(space, number)
    if log.index() == nil then
        return
    end
    batches.change_rows(log.index(), space.name, function(entry)
        return entry[ENTRY_KIND] == 'change' and log.erase_field(entry, number)
    end)
    log.announce_erasure()
end

-- Returns the position of a stored field in the rows of a reply, which lack the field with the bucket id.
local function find_column(space, number)
    if space.bucket_number ~= nil and number > space.bucket_number then
        return number - 1
    end
    return number
end

-- True if `list`, or a list at any depth in it, looks like a row of the space that has a value in the column.
local function can_have_value(list, column, field_count)
    local can_be_row = #list <= field_count
    local value = list[column]
    if can_be_row and value ~= nil and type(value) ~= 'table' then
        return true
    end
    for _, item in ipairs(list) do
        if type(item) == 'table' and can_have_value(item, column, field_count) then
            return true
        end
    end
    return false
end

local function erase_in_outcome(space, column, outcome, options)
    local reply = outcomes.reply_about(outcome, space.name)
    if reply == nil or reply.rows == nil then
        return
    elseif options.is_recent and quoted_rows.include_space(reply, space) then
        outcomes.replace_reply(outcome, {status = 'rejected', code = 'RESULT_ERASED'})
        return
    end

    local row_spaces = outcomes.row_spaces(outcome)
    if row_spaces == nil then
        -- This outcome does not say which space each row is from, so only the whole result can be erased. That is not
        -- done if the field lost its values long ago. The outcome is then almost certainly newer than that, so what looks like a
        -- value of the field is some other value.
        if options.is_recent and can_have_value(reply.rows, column, #space.fields) then
            outcomes.replace_reply(outcome, {status = 'rejected', code = 'RESULT_ERASED'})
        end
        return
    end

    local has_changed = false
    for _, row in ipairs(outcomes.collect_rows(reply.rows, row_spaces, space.name, {})) do
        if row[column] ~= nil then
            row[column] = box.NULL
            has_changed = true
        end
    end
    if has_changed and reply.response ~= nil then
        -- The response of a route can have the value in any form.
        outcomes.replace_reply(outcome, {status = 'rejected', code = 'RESULT_ERASED'})
    elseif has_changed then
        outcomes.replace_rows(outcome, reply.rows)
    end
end

--- Erases the values of a field in the change log, in tasks and in all outcomes. Yields.
---@param space table A bound space: catalog/binding.lua.
---@param number integer The position of the field.
---@param options {is_recent: boolean} `is_recent` is true if the field had values until now.
function field_copies.erase(space, number, options)
    erase_in_log(space, number)
    carried_rows.erase_field(space, number)
    local column = find_column(space, number)
    for _, outcome_space in ipairs(outcomes.spaces()) do
        batches.change_rows(outcome_space.index[0], nil, function(outcome)
            erase_in_outcome(space, column, outcome, options)
        end)
    end
end

--- Stores the default that clients have seen so far in the logged rows without a value, which would otherwise show the next default.
---@param field BoundField
function field_copies.store_default(space, field)
    if log.index() == nil then
        return
    end
    local function lacks_value(row)
        return row ~= nil and row[field.number] == nil
    end
    local function with_default(row)
        return lacks_value(row) and spaces.change(row, {[field.number] = field.implied}) or row
    end
    batches.change_rows(log.index(), space.name, function(entry)
        if entry[ENTRY_KIND] ~= 'change' then
            return
        elseif log.is_in_parts(entry) or lacks_value(entry[ENTRY_PREVIOUS_ROW]) or lacks_value(entry[ENTRY_NEW_ROW]) then
            log.edit_rows(entry, with_default)
        end
    end)
end

return field_copies
