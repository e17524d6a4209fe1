-- Makes one random change to a space of this node, as another program would: without the gateway.
-- The test passes the random integers, so that a run can be repeated.
local space_name, random_integers = ...
local space = box.space[space_name]

-- Ids that differ by a multiple of this number have the same bucket.
local BUCKET_COUNT = 4
-- The rows of a space without sharding are on the shard that has this bucket.
local HOME_BUCKET = 1
local MIN_ROWS_FOR_REMOVAL = 5

-- Returns a random item, and uses up one of the random integers.
local function pick(list)
    local random_integer = table.remove(random_integers)
    return list[random_integer % #list + 1]
end

-- False if the bucket of the row is moving, or belongs to another shard.
local function is_writable_here(row)
    if box.space._bucket == nil then
        return true
    end
    local bucket = box.space._bucket:get(row.bucket_id or HOME_BUCKET)
    local status = bucket and bucket[2]
    return status == 'active' or status == 'pinned'
end

-- Returns the numbers of all fields but the id and the bucket.
local function list_changeable_fields()
    local numbers = {}
    for number, field in ipairs(space:format()) do
        if number > 1 and field.name ~= 'bucket_id' then
            table.insert(numbers, number)
        end
    end
    return numbers
end

local rows = space:pairs():filter(is_writable_here):totable()
if #rows == 0 then
    return
end
local row = pick(rows)
local source_row = pick(rows)
local field_number = pick(list_changeable_fields())

local function copy_field()
    local value = source_row[field_number]
    if value == nil then
        value = box.NULL
    end
    space:replace(row:update({{'=', field_number, value}}))
end

local function clear_field()
    if not space:format()[field_number].is_nullable then
        return copy_field()
    end
    space:replace(row:update({{'=', field_number, box.NULL}}))
end

-- Inserts a copy of the row with the lowest free id of the same bucket.
local function copy_row()
    local id = (row[1] - 1) % BUCKET_COUNT + 1
    while space:get(id) ~= nil do
        id = id + BUCKET_COUNT
    end
    space:insert(row:update({{'=', 1, id}}))
end

local function remove_row()
    if #rows < MIN_ROWS_FOR_REMOVAL then
        return copy_row()
    end
    space:delete(row[1])
end

-- copy_field is repeated to make it the most frequent change.
local apply_change = pick({copy_field, copy_field, copy_field, copy_field, copy_field, clear_field, copy_row, remove_row})
apply_change()
