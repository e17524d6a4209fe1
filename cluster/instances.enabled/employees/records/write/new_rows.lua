-- The primary key of a new row. One that is omitted is a serial id, a random uuid, or comes from the sequence of the index.
local binary = require('records.values.binary')
local buckets = require('records.catalog.buckets')
local ids = require('records.write.ids')
local indexes = require('records.catalog.indexes')
local problems = require('records.declaration.problems')
local rejections = require('records.write.rejections')
local rows = require('records.read.iterators')
local sharded_ids = require('records.write.sharded_ids')
local uuid = require('uuid')
local validation = require('records.values.validation')
local wire = require('records.values.wire')

local new_keys = {}

-- An id that a client gives advances the sequence of the index. From here on, too few exact numbers would remain for its owner.
local MAX_GIVEN_ID = 2 ^ 52

-- The sequences of two shards would give the same ids.
local function has_sequence(space, field)
    local primary = box.space[space.name].index[0]
    return space.sharding_key == nil and primary.sequence_id ~= nil and primary.sequence_fieldno == field.number
end

local function missing_key(space, field)
    local message = ('a new row of %s needs its %s'):format(space.name, field.name)
    if #space.key > 1 or space.sharding_key ~= nil or (field.type_name ~= 'unsigned' and field.type_name ~= 'integer') then
        return message
    end
    local primary = box.space[space.name].index[0]
    local start = primary.type == 'TREE' and ('(s.index[0]:max() or {[%d] = 0})[%d] + 1'):format(field.number, field.number)
        or ('s:pairs():reduce(function(last, row) return math.max(last, row[%d]) end, 0) + 1'):format(field.number)
    return ("%s, or a sequence: local s = %s s.index[0]:alter({sequence = box.schema.sequence.create('%s_seq', {start = %s}).id})")
        :format(message, problems.in_lua(space), space.name, start)
end

-- Before the transaction: refuses a row whose key cannot be generated, or would use up a sequence.
function new_keys.check(space, row)
    for _, field in ipairs(space.has_serial_ids and {} or space.key) do
        local value = row[field.number]
        if value == nil and field.type_name ~= 'uuid' and field.number ~= space.bucket_number and not has_sequence(space, field) then
            validation.lack(missing_key(space, field))
        elseif value ~= nil and has_sequence(space, field) then
            local sequence = box.space._sequence:get(box.space[space.name].index[0].sequence_id)
            if tonumber(value) > math.min(tonumber(sequence.max) / 2, MAX_GIVEN_ID) then
                error(rejections.invalid(('this %s would use up the sequence of %s; omit it'):format(field.name, space.name)), 0)
            end
        end
    end
end

-- Returns a rejection if the row has a key, and another row has the same. `write.is_taken`: on another shard.
function new_keys.check_unused(space, row, write)
    for _, field in ipairs(space.key) do
        if row[field.number] == nil then
            return nil
        end
    end
    local other = write.is_taken and row or indexes.get(space.name, binary.pack(rows.key_of(space.key, row)))
    return other and rejections.of_row(space, '_EXISTS', {id = wire.id(space.key, other)}) or nil
end

-- Adds the omitted key to a row, unless the index does, and its bucket. Returns a rejection, or nil.
function new_keys.complete(space, row, write)
    if space.has_serial_ids and row[1] == nil then
        row[1] = (space.sharding_key and sharded_ids or ids).next(space, write.bucket)
        if row[1] == nil then
            return {status = 'rejected', code = 'IDS_EXHAUSTED'}
        end
        buckets.complete(space, row)
        return nil
    end
    local is_given = true
    for _, field in ipairs(space.key) do
        if row[field.number] == nil and field.number ~= space.bucket_number then
            row[field.number], is_given = field.type_name == 'uuid' and uuid.new() or box.NULL, false
        end
    end
    buckets.complete(space, row)
    return is_given and new_keys.check_unused(space, row, write) or nil
end

return new_keys
