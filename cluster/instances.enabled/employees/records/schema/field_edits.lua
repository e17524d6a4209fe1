-- Edits one field of a stored space, in the format and in the indexes. The steps of schema/alterations.lua use this on the leader.
-- In each function, `space.name` is the name of a Tarantool space, and `number` is the position of the field.
local format_changes = require('records.schema.format_changes')
local formats = require('records.catalog.formats')
local indexes = require('records.catalog.indexes')
local write_pause = require('records.storage.write_pause')

local field_edits = {}

-- Lets change(entry) modify the entry of a field in the format, and stores the format.
function field_edits.edit_entry(space, number, change)
    local format = formats.read(space.name)
    change(format[number])
    format_changes.apply(box.space[space.name], format)
end

-- Sets an option, `type` or `is_nullable`, for a field in all secondary indexes. An index restricts the values of its fields as the
-- format does, so a field accepts more values only after both have changed.
function field_edits.widen_indexes(space, number, option, value)
    for _, index in ipairs(indexes.containing(box.space[space.name], number)) do
        local parts = table.deepcopy(index.parts)
        local is_changed = false
        for _, part in ipairs(parts) do
            if part.fieldno == number and part[option] ~= value then
                part[option] = value
                is_changed = true
            end
            -- Tarantool reports the position as `fieldno`, but alter() expects it as `field`.
            part.field = part.fieldno
            part.fieldno = nil
        end
        if is_changed then
            write_pause.alter(space.name, function() index:alter({parts = parts}) end)
        end
    end
end

-- Drops the secondary indexes that contain a field.
function field_edits.drop_indexes(space, number)
    for _, index in ipairs(indexes.containing(box.space[space.name], number)) do
        write_pause.alter(space.name, function() index:drop() end)
    end
end

return field_edits
