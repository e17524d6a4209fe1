-- The bucket of a row, and the buckets that this shard has.
local bucket_states = require('records.catalog.bucket_states')
local digest = require('digest')
local ownership = require('records.catalog.ownership')
local triggers = require('records.catalog.triggers')
local vshard = require('records.catalog.vshard')

local buckets = {
    -- Pinned. Its shard, the home shard, has the spaces without a sharding key.
    HOME = 1,
    -- In `_schema` (sharding/founding.lua): this shard has begun to create the buckets; it knows that they exist.
    FOUNDER = 'records_creates_buckets',
    FOUNDED = 'records_buckets',
    is_on = vshard.is_on,
    count = vshard.bucket_count,
    shard_name = vshard.shard_name,
}

local IS_READABLE = {active = true, pinned = true, readonly = true, sending = true}
-- Tarantool decodes integers from here on as cdata, whose text ends in ULL or LL.
local FIRST_CDATA = 1e14

-- The result of readable(), and the version of the states that it is from.
local cached, cached_version
-- {bucket -> number of holds} that were taken before the buckets existed.
local early_holds = {}
local marked = {}
local is_founded = false

-- As vshard.router.bucket_id_strcrc32().
function buckets.of_text(text, count)
    return digest.crc32(text) % (count or buckets.count()) + 1
end

local function text_of(value)
    -- Greater Lua numbers are stored as doubles.
    local is_wide = type(value) == 'number' and math.abs(value) >= FIRST_CDATA and math.abs(value) <= 2 ^ 53
    return tostring((is_wide or type(value) == 'cdata') and box.tuple.new({value})[1] or value)
end

-- `row` has the stored values by field number. For a space with `bucket_number`, this works without `sharding`, too.
function buckets.of_row(space, row)
    local rule = space.bucket_rule or {fields = space.sharding_key, is_by_id = space.is_sharded_by_id, count = buckets.count()}
    local fields, count = rule.fields, rule.count
    if rule.is_by_id then
        return tonumber(row[fields[1].number] % count) + 1
    end
    local text = ''
    for _, field in ipairs(fields) do
        text = text .. text_of(row[field.number])
    end
    return buckets.of_text(text, count)
end

-- Like of_row(), for any space. Nil if a value of the sharding key is missing.
function buckets.of_values(space, row)
    if space.sharding_key == nil then
        return buckets.HOME
    end
    for _, field in ipairs(space.sharding_key) do
        if row[field.number] == nil then
            return nil
        end
    end
    return buckets.of_row(space, row)
end

function buckets.of_key(space, key)
    local row = {}
    for i, field in ipairs(space.key) do
        row[field.number] = key[i]
    end
    return buckets.of_values(space, row)
end

local function is_sharded_by(space, field)
    return space.sharding_key ~= nil and #space.sharding_key == 1 and space.sharding_key[1].name == field.name
end

-- True if rows of two spaces have the same bucket whenever these fields are equal.
function buckets.are_shared(space, field, other, other_field)
    return is_sharded_by(space, field) and is_sharded_by(other, other_field) and not space.is_sharded_by_id == not other.is_sharded_by_id
end

-- True if the bucket of a row depends on this field, or is in it.
function buckets.depends_on(space, field)
    if space.sharding_key == nil then
        return false
    end
    for _, part in ipairs(space.sharding_key) do
        if part.number == field.number or space.bucket_number == field.number then
            return true
        end
    end
    return false
end

-- Adds its bucket to a new row whose key is complete, if the space stores buckets.
function buckets.complete(space, row)
    if space.bucket_number ~= nil then
        for number = #row + 1, space.bucket_number - 1 do
            row[number] = box.NULL
        end
        row[space.bucket_number] = buckets.of_row(space, row)
    end
    return row
end

-- True for a replica set that has served without `sharding`, until it has created the buckets. All rows are its own.
function buckets.is_undivided()
    if not is_founded and box.space._schema:get(buckets.FOUNDED) ~= nil then
        is_founded = true
        bucket_states.invalidate()
    end
    return not is_founded and ownership.requests() ~= nil and (bucket_states.is_empty() or box.space._schema:get(buckets.FOUNDER) ~= nil)
end

local function summarize(state_of, count)
    local has, strays, counts, ranges, first = {}, {}, {}, {}, nil
    for bucket = 1, count + 1 do
        local state = bucket <= count and state_of(bucket)
        if state then
            counts[state], has[bucket] = (counts[state] or 0) + 1, IS_READABLE[state]
            strays[#strays + 1] = not has[bucket] and bucket or nil
        end
        if has[bucket] then
            first = first or bucket
        elseif first ~= nil then
            ranges[#ranges + 1], first = first == bucket - 1 and tostring(first) or first .. '-' .. bucket - 1, nil
        end
    end
    local has_all = #ranges == 1 and has[1] and has[count] or false
    return {has = has, text = table.concat(ranges, ','), has_all = has_all, strays = strays, counts = counts}
end

local function always_active()
    return 'active'
end

-- Returns {has = set, text = ranges, has_all, strays, counts = {state -> number}}, which is replaced and never changed.
-- `strays` lists the buckets that are not readable, but can have rows here.
function buckets.readable()
    local is_undivided = buckets.is_undivided()
    local states, version = bucket_states.get()
    version = is_undivided and -1 or version
    if version ~= cached_version then
        cached = summarize(is_undivided and always_active or function(bucket) return states[bucket] end, buckets.count())
        cached_version = version
    end
    return cached
end

-- True if this replica set has all rows of a space with `count` buckets. Also on a node without `sharding`.
function buckets.has_all(count)
    if buckets.is_on() then
        return buckets.readable().has_all
    end
    local is_undivided, states = buckets.is_undivided(), bucket_states.get()
    return is_undivided or summarize(function(bucket) return states[bucket] end, count).has_all
end

function buckets.is_home()
    return not buckets.is_on() or buckets.readable().has[buckets.HOME] == true
end

-- Keeps a bucket from moving until release(). Returns false if it cannot be written here now.
function buckets.hold(bucket)
    if buckets.is_undivided() then
        early_holds[bucket] = (early_holds[bucket] or 0) + 1
        return true
    end
    return buckets.readable().has[bucket] == true and vshard.hold(bucket)
end

function buckets.release(bucket)
    if (early_holds[bucket] or 0) > 0 then
        early_holds[bucket] = early_holds[bucket] - 1
    else
        vshard.release(bucket)
    end
end

function buckets.wrong_bucket()
    return {status = 'rejected', code = 'WRONG_BUCKET', buckets = buckets.readable().text}
end

-- Sets the result of moving() for the open transaction.
function buckets.mark_transaction(kind)
    marked.id, marked.kind = triggers.transaction_id(), kind
end

-- 'receive' or 'collect' if the open transaction moves rows; otherwise nil.
function buckets.moving()
    return marked.id ~= nil and marked.id == triggers.transaction_id() and marked.kind or nil
end

-- True while a bucket leaves or arrives.
function buckets.are_moving()
    local counts = buckets.is_on() and buckets.readable().counts or {}
    return counts.readonly ~= nil or counts.sending ~= nil or counts.receiving ~= nil
end

return buckets
