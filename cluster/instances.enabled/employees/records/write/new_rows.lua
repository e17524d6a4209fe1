-- The step `add` (write/steps.lua). A primary key that is omitted is a serial id, a random uuid, or comes from the sequence
-- of the index.
local binary = require('records.values.binary')
local buckets = require('records.catalog.buckets')
local children = require('records.write.children')
local constraints = require('records.write.constraints')
local deferred_ranges = require('records.write.deferred_ranges')
local ids = require('records.write.ids')
local indexes = require('records.catalog.indexes')
local key_sequences = require('records.catalog.key_sequences')
local later_rows = require('records.tasks.later_rows')
local names = require('records.declaration.names')
local orders = require('records.read.orders')
local rejections = require('records.write.rejections')
local row_constraints = require('records.write.row_constraints')
local stamps = require('records.values.stamps')
local uuid = require('uuid')
local validation = require('records.values.validation')
local values = require('records.values.values')
local wire = require('records.values.wire')

-- An id that a client gives advances the sequence of the index. From here on, too few exact numbers would remain for its owner.
local MAX_GIVEN_ID = ids.LIMITS.UNREACHABLE

local function refuse_missing_key(space, field)
    local message = ('a new row of %s needs its %s'):format(space.name, field.name)
    local statement = key_sequences.find_missing(space)
    local client_message = ('The database generates no %s for a new row of %s: give it in the input')
        :format(names.camel(field.name), space.declared_name)
    validation.lack(statement and ('%s, or a sequence: %s'):format(message, statement) or message, client_message)
end

-- Before the transaction: refuses a row whose key cannot be generated, or would use up a sequence.
local function check_key(space, row, reference)
    if space.has_serial_ids then
        return
    end
    for _, field in ipairs(space.key) do
        local value = row[field.number]
        local is_from_parent = field == reference or children.inherits(space, row, reference, field)
        local is_completed = is_from_parent or field.type_name == 'uuid' or field.number == space.bucket_number
        if value == nil and not is_completed and not key_sequences.generates(space, field) then
            refuse_missing_key(space, field)
        elseif value ~= nil and key_sequences.generates(space, field) then
            local sequence = box.space._sequence:get(box.space[space.name].index[0].sequence_id)
            if tonumber(value) > math.min(tonumber(sequence.max) / 2, MAX_GIVEN_ID) then
                error(rejections.invalid(('this %s would use up the sequence of %s; omit it'):format(field.name, space.name)), 0)
            end
        end
    end
end

local function has_key(space, row)
    if #space.key == 1 then
        return row[space.key[1].number] ~= nil
    end
    for _, field in ipairs(space.key) do
        if row[field.number] == nil then
            return false
        end
    end
    return true
end

-- The stored row with the key of a new one, or nil.
local function find_same(space, row)
    return has_key(space, row) and indexes.get(space.name, binary.pack(orders.read_key(space.key, row))) or nil
end

-- Returns a rejection if the row has a key, and another row has the same. `write.is_taken`: on another shard.
-- `write.is_reserved`: write/reserved_ids.lua.
local function check_unused(space, row, write)
    local id = row[space.key[1].number]
    local other
    -- has_id() is cheaper than find_same(), and most ids are unused.
    if write.is_taken or write.is_reserved then
        other = row
    elseif #space.key > 1 or id ~= nil and indexes.has_id(space.name, id) then
        other = find_same(space, row)
    end
    if other == nil or constraints.refers_to_hidden_row(space, space.key, row, nil, write) then
        return nil
    end
    return rejections.of_row(space, '_EXISTS', {id = wire.id(space.key, other)})
end

-- Does not read `_sequence`, which is in memtx: the transaction can be in vinyl.
local function find_sequence(space)
    local id = box.space[space.name].index[0].sequence_id
    for _, sequence in pairs(box.sequence) do
        if type(sequence) == 'table' and sequence.id == id then
            return sequence
        end
    end
end

-- Returns the sequence of the primary index, or refuses the request.
local function require_sequence(space)
    if not key_sequences.generates(space, space.key[1]) then
        refuse_missing_key(space, space.key[1])
    end
    return find_sequence(space)
end

-- Nil unless the sequence of the index is about to generate an id that another row of the write has. Then the first free value after
-- it, to which the insert advances the sequence.
local function skip_given_ids(space, given_ids)
    local sequence = find_sequence(space)
    local step = tonumber(sequence.step)
    local has_started, current = pcall(sequence.current, sequence)
    local id = has_started and tonumber(current) + step or tonumber(sequence.start)
    if not given_ids[id] or math.abs(id) > MAX_GIVEN_ID then
        return nil
    end
    while given_ids[id] do
        id = id + step
    end
    return id
end

-- Adds the omitted key to a row, unless the index does, and its bucket. Returns a rejection, or nil.
local function complete_key(space, row, write)
    if has_key(space, row) then
        buckets.complete(space, row)
        return (check_unused(space, row, write))
    elseif space.has_serial_ids and row[1] == nil then
        if write.is_trial then
            return nil
        end
        row[1] = ids.next(space, space.sharding_key and write.bucket, write.given_ids)
        if row[1] == nil then
            return {status = 'rejected', code = 'IDS_EXHAUSTED'}
        end
        buckets.complete(space, row)
        return nil
    end
    local first = space.key[1]
    if row[first.number] == nil and next(write.given_ids or {}) ~= nil and key_sequences.generates(space, first) then
        row[first.number] = skip_given_ids(space, write.given_ids) or box.NULL
    end
    local is_given = true
    for _, field in ipairs(space.key) do
        if row[field.number] == nil and field.number ~= space.bucket_number then
            row[field.number], is_given = field.type_name == 'uuid' and uuid.new() or box.NULL, false
        end
    end
    buckets.complete(space, row)
    return is_given and check_unused(space, row, write) or nil
end

-- Returns the row, or nil and a rejection. `write.known` is from constraints.look_ahead().
local function add_row(space, write)
    if space.add_obstacle then
        return nil, validation.not_available(space.add_obstacle)
    end
    local row = write.row
    -- A further attempt must not find the values that this attempt generates.
    if #space.timed_fields > 0 or space.bucket_number ~= nil or not has_key(space, row) then
        row = stamps.complete({unpack(row)}, space.timed_fields)
    end
    local rejection = write.guard and write.guard:check(space, row)
        or rejections.join(complete_key(space, row, write), constraints.check(space, row, nil, write))
    if rejection ~= nil then
        return nil, rejection
    elseif write.is_trial then
        return row
    end
    local added = box.space[space.name]:insert(binary.pack(row))
    if write.guard ~= nil then
        write.guard:note_change(space, nil, added)
    end
    rejection = added and not has_key(space, row) and row_constraints.check_generated_id(space, added)
    if rejection then
        return nil, rejection
    end
    deferred_ranges.note(space, write, added, nil)
    if write.traversal_id ~= nil and added ~= nil then
        later_rows.note_added(write.traversal_id, space, added)
    end
    return added
end

-- Adds the conflicts of the rows after a rejected one. They are not inserted: that would use up ids, and call triggers.
local function check_remaining(space, writes, rejection)
    local is_listed = {}
    for i, write in ipairs(writes) do
        local row = stamps.complete({unpack(write.row)}, space.timed_fields)
        local forbidden = i - 1 > rejection.place and write.guard and write.guard:check(space, row)
        if forbidden then
            rejections.join(rejection, forbidden, i - 1)
        elseif i - 1 > rejection.place then
            local has_target = table.copy(write.known or {})
            for _, field in ipairs(space.fields) do
                if field.references == space.name then
                    has_target[field] = is_listed[values.key_of({field}, row)] or has_target[field]
                end
            end
            rejections.join(rejection, check_unused(space, row, write), i - 1)
            local assumed_write = setmetatable({known = has_target}, {__index = write})
            rejections.join(rejection, constraints.check(space, row, nil, assumed_write), i - 1)
        end
        local key = values.key_of(space.key, row)
        if key ~= nil then
            is_listed[key] = row
        end
    end
    return rejection
end

local add = {arguments = validation.set({'rows'})}

-- Returns the number and the problem of an invalid field, or nil. The bucket and the reference to a parent are completed later. A
-- trial also takes incomplete rows: an import leaves out the values that it could not read.
local function find_invalid(space, problems, row_values, reference, is_trial)
    for number, problem in pairs(problems) do
        local is_inherited = children.inherits(space, row_values, reference, space.fields[number])
        local is_bucket = space.bucket_field and number == space.bucket_field.number
        local is_parent_reference = reference and number == reference.number
        local is_completed_later = is_inherited or is_bucket or is_parent_reference
        local is_left_out_of_trial = is_trial and row_values[number] == nil
        if not is_completed_later and not is_left_out_of_trial then
            return number, problem
        end
    end
    return nil
end

function add.parse(space, given, _, reference, _, is_trial)
    local writes = {}
    for i, row_values in ipairs(given.rows) do
        row_values = wire.parse_row(space, row_values)
        -- The length of a list tells its keys, and LuaJIT cannot compile a loop over keys.
        if type(row_values) ~= 'table' or space.fields[#row_values] == nil then
            validation.check_keys(row_values, space.fields, 'a write')
        end
        local row, problems = values.parse_row(space.fields, row_values)
        if problems ~= nil then
            local number, problem = find_invalid(space, problems, row_values, reference, is_trial)
            if problem ~= nil then
                return writes, rejections.of_value(space.fields[number], problem, row_values[number], i - 1)
            end
        end
        if not is_trial or has_key(space, row) then
            check_key(space, row, reference)
        end
        writes[i] = {row = row, reference = reference, known = constraints.look_ahead(space, row)}
    end
    if #writes < 1 or #writes > constraints.MAX_ROWS then
        validation.refuse('an add of %d rows', #writes)
    end
    return writes
end

function add.targets(space, writes, list)
    for _, write in ipairs(writes) do
        table.insert(list, {space = space, write = write, values = write.row, is_new = true})
    end
end

function add.apply(space, writes, progress)
    local added = {}
    for i, write in ipairs(writes) do
        local row, rejection = rejections.change_one(add_row, space, write, progress)
        if rejection ~= nil then
            return check_remaining(space, writes, rejections.join(nil, rejection, i - 1))
        end
        added[i] = row
    end
    return {status = 'ok', rows = progress.omits_rows and added or wire.rows(space, added)}
end

return {add = add, add_row = add_row, find_same = find_same, require_sequence = require_sequence}
