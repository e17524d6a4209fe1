-- Changes one row of this node as another program would, with the values of another row. `draws` are random integers.
local name, draws = ...
local space, buckets = box.space[name], box.space._bucket
local function pick(list)
    return list[table.remove(draws) % #list + 1]
end

local rows = space:pairs():filter(function(row)
    local bucket = buckets and buckets:get(row.bucket_id or 1)
    return buckets == nil or (bucket ~= nil and (bucket[2] == 'active' or bucket[2] == 'pinned'))
end):totable()
if #rows == 0 then
    return
end
local row, other = pick(rows), pick(rows)

local numbers = {}
for number, field in ipairs(space:format()) do
    if number > 1 and field.name ~= 'bucket_id' then
        table.insert(numbers, number)
    end
end
local number = pick(numbers)

local function copy_field()
    space:replace(row:update({{'=', number, other[number] == nil and box.NULL or other[number]}}))
end

local function clear_field()
    if not space:format()[number].is_nullable then
        return copy_field()
    end
    space:replace(row:update({{'=', number, box.NULL}}))
end

-- Ids that differ by a multiple of 4 have the same bucket.
local function copy_row()
    local id = (row[1] - 1) % 4 + 1
    while space:get(id) ~= nil do
        id = id + 4
    end
    space:insert(row:update({{'=', 1, id}}))
end

local function remove_row()
    if #rows < 5 then
        return copy_row()
    end
    space:delete(row[1])
end

pick({copy_field, copy_field, copy_field, copy_field, copy_field, clear_field, copy_row, remove_row})()
