/*
 * Lua scripts that save and restore the rows of a Tarantool leader, so that each test can start with the same data. The copies are stored
 * in a space of their own. They are thus replicated to any later leader, and no value is decoded. A copy is the original row with two
 * more fields in front: the id of its space, and a serial number. In a tuple update, `{'!', 1, value}` inserts a field at the front, and
 * `{'#', 1, 2}` deletes the first two fields.
 */

const sharedDefinitions = `
local leadership = require('replicaset.leadership')

local COPIES = 'records.test_rows'
local FIRST_USER_SPACE_ID = 512
local ROWS_PER_TRANSACTION = 1000

-- The copies, the change log and the state of the cluster survive a reset. All other spaces are reset, including the
-- results of writes that are stored for retries, so that idempotency keys can be used again. Tasks have their own script.
local survives_reset = {
    [COPIES] = true,
    election_terms = true,
    _bucket = true,
    ['records.changes'] = true,
    ['records.handovers'] = true,
    ['records.task_kinds'] = true,
    ['records.tasks'] = true,
}

local spaces = {}
for _, definition in box.space._space:pairs({FIRST_USER_SPACE_ID}, {iterator = 'GE'}) do
    local space = box.space[definition.id]
    local has_primary_index = space.index[0] ~= nil
    if has_primary_index and not survives_reset[space.name] then
        table.insert(spaces, space)
    end
end

local function apply_in_batches(rows, apply)
    for first = 1, #rows, ROWS_PER_TRANSACTION do
        local last = math.min(first + ROWS_PER_TRANSACTION - 1, #rows)
        box.begin()
        for index = first, last do
            apply(rows[index])
        end
        leadership.commit()
    end
end
`;

const clearHistory = `
local log = require('records.changes.log')
if log.index() ~= nil then
    box.begin({is_sync = leadership.has_synchronous_spaces() or nil})
    for name in log.names() do
        require('records.changes.history').clear(name)
    end
    leadership.commit()
end`;

/** Copies all rows, and the two system spaces that decide which ids are generated next. The first test gets an empty history too. */
export const saveRowsScript = `${sharedDefinitions}
local copies = require('records.storage.internal_spaces').create(COPIES)
copies:create_index('id', {parts = {{1, 'unsigned'}, {2, 'unsigned'}}})

local serial_number = 0
for _, space in ipairs({box.space._sequence_data, box.space._schema, unpack(spaces)}) do
    apply_in_batches(space:select(), function(row)
        serial_number = serial_number + 1
        local prepend_key_fields = {{'!', 1, serial_number}, {'!', 1, space.id}}
        copies:insert(box.tuple.new(row):update(prepend_key_fields))
    end)
end
${clearHistory}`;

/** Replaces all rows with the saved copies, restores the ids that are generated next, and empties the history. */
export const restoreRowsScript = `${sharedDefinitions}
local function read_saved_rows(space)
    local remove_key_fields = {{'#', 1, 2}}
    local rows = {}
    for _, copy in box.space[COPIES]:pairs({space.id}) do
        table.insert(rows, box.tuple.new(copy):update(remove_key_fields))
    end
    return rows
end

for _, space in ipairs(spaces) do
    local primary_key = require('key_def').new(space.index[0].parts)
    apply_in_batches(space:select(), function(row)
        space:delete(primary_key:extract_key(row))
    end)
end

for _, space in ipairs(spaces) do
    apply_in_batches(read_saved_rows(space), function(row)
        space:replace(row)
    end)
end

-- A sequence that was unused has no saved value, so all sequences are reset first.
apply_in_batches(box.space._sequence:select(), function(definition)
    box.sequence[definition.name]:reset()
end)
apply_in_batches(read_saved_rows(box.space._sequence_data), function(row)
    local sequence_id, value = row:unpack()
    local name = box.space._sequence:get(sequence_id).name
    box.sequence[name]:set(value)
end)

-- The entry <space>_sequence of _schema keeps the ids of removed rows from being generated.
apply_in_batches(read_saved_rows(box.space._schema), function(entry)
    local key = entry[1]
    if key:endswith('_sequence') then
        box.space._schema:replace(entry)
    end
end)
${clearHistory}`;
