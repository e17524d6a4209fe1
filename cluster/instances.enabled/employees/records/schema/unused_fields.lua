-- Under `start`, every save reaches the database, also one with a typo. Fields at the end of a format in which no row has a
-- value are therefore dropped when the declaration changes them. A `space` here is {name, format, unique} of that
-- declaration; `unique` has the names of the fields of each unique key.
local bucket_field = require('records.catalog.bucket_field')
local garbage = require('records.storage.garbage')
local indexes = require('records.catalog.indexes')
local layout = require('records.catalog.layout')
local problems = require('records.declaration.problems')
local write_pause = require('records.storage.write_pause')

local unused_fields = {}

-- The entry that the declaration wants at this place of `format`, or nil. It lacks the hidden field of a sharded space.
local function wanted_at(space, format, number)
    local hidden = bucket_field.find_in(format) or math.huge
    return number == hidden and format[number] or space.format[number > hidden and number - 1 or number]
end

-- The number of the first field that the declaration changes or omits; nil if it only adds fields.
local function first_changed(space, format)
    for number, field in ipairs(format) do
        local wanted = wanted_at(space, format, number)
        if wanted == nil or layout.describe(field) ~= layout.describe(wanted) then
            return number
        end
    end
    return nil
end

-- The number of the last field from `first` on in which a row has a value; `first` - 1 if there is none.
local function last_used(existing, first)
    local last, width, pace = first - 1, #existing:format(), garbage.pacer()
    for _, row in existing:pairs() do
        for number = last + 1, width do
            last = row[number] ~= nil and number or last
        end
        if last == width then
            break
        end
        pace()
    end
    return last
end

-- The fields that must stay in the format.
local function kept_format(space, existing)
    local format = existing:format()
    local first, hidden = first_changed(space, format), bucket_field.find_in(format)
    -- All shards must keep the same format. An omitted field can have values on another one, which is no obstacle there.
    if first == nil or hidden ~= nil and (first < hidden or wanted_at(space, format, first) == nil) then
        return format
    end
    return {unpack(format, 1, last_used(existing, first))}
end

local function obstacle_in_field(kept, wanted, has_rows)
    if kept == nil then
        return has_rows and not wanted.is_nullable
            and ('the space has rows without %s; make it nullable, or give it a default'):format(wanted.name)
    elseif wanted == nil then
        return not kept.is_nullable and ('%s is required, and cannot be removed while the space has rows'):format(kept.name)
    end
    return layout.describe(kept) ~= layout.describe(wanted)
        and ('declared as (%s), but the rows are stored with (%s); keep that field, and add new ones at the end')
            :format(layout.describe(wanted), layout.describe(kept))
end

-- Returns the first problem that the space would have even after drop(), or nil.
function unused_fields.find_obstacle(space)
    local existing = box.space[space.name]
    if existing == nil or #existing:format() == 0 then
        return nil
    end
    local kept = kept_format(space, existing)
    for number = 1, math.max(#kept, #space.format + (bucket_field.find_in(kept) and 1 or 0)) do
        local message = obstacle_in_field(kept[number], wanted_at(space, kept, number), existing:len() > 0)
        if message then
            return problems.new(space, number, message)
        end
    end
    return nil
end

-- Drops the indexes of fields beyond `kept`, and those of a `unique` that is no longer declared.
local function drop_indexes(space, existing, kept)
    local format, is_declared = existing:format(), {}
    for _, names in ipairs(space.unique) do
        is_declared[table.concat(names, ' ')] = true
    end
    for _, row in ipairs(box.space._index:select({existing.id})) do
        local index, is_dropped = existing.index[row.iid], false
        for _, part in ipairs(index.parts) do
            is_dropped = is_dropped or (part.fieldno > #kept and part.fieldno <= #format)
        end
        local fields = layout.unique_fields_of(index, format)
        local was_unique = fields ~= nil and not is_declared[indexes.names_of(fields, ' ')]
        if row.iid > 0 and (is_dropped or was_unique) then
            write_pause.alter(space.name, function() index:drop() end)
        end
    end
end

-- Drops the fields, and the constraints that are no longer declared, on the leader.
function unused_fields.drop(space)
    local existing = box.space[space.name]
    if existing == nil then
        return
    end
    local kept = kept_format(space, existing)
    drop_indexes(space, existing, kept)
    local is_changed = #kept < #existing:format()
    for number, field in ipairs(kept) do
        if field.references ~= nil and field.references ~= (wanted_at(space, kept, number) or {}).references then
            field.references, field.has_unchecked_rows, is_changed = nil, nil, true
        end
    end
    if is_changed then
        write_pause.alter(space.name, function() existing:format(kept) end)
    end
end

return unused_fields
