-- The buckets that a read of a sharded space covers: those that the gateway has named, and that are readable when the read begins. If a
-- bucket leaves during the read, its moment (moments/moments.lua) keeps the rows. So reads never hold up a move, and moves never make a
-- read start again.
local blocks = require('records.blocks.blocks')
local buckets = require('records.catalog.buckets')
local columns = require('records.blocks.columns')
local cursors = require('records.read.cursors')
local hot_loops = require('records.values.hot_loops')
local needs = require('records.catalog.needs')
local row_versions = require('records.storage.row_versions')
local slices = require('records.storage.slices')
local tuple_fields = require('records.values.tuple_fields')
local types = require('records.values.types')
local validation = require('records.values.validation')

hot_loops.add_module()

local coverage = {}

local BUCKET_MOVED = {status = 'not_applied', code = 'TRY_AGAIN', message = 'A bucket has moved during the read'}

local Coverage = {}
Coverage.__index = Coverage

local function each_bucket(ranges, visit)
    for first, last in ranges:gmatch('(%d+)%-?(%d*)') do
        for bucket = tonumber(first), math.min(tonumber(last) or tonumber(first), buckets.count()) do
            visit(bucket)
        end
    end
end

-- Returns {has, text} for the buckets in `ranges` that are readable.
local function restrict(ranges, readable)
    if ranges == true or ranges == readable.text then
        return readable
    end
    local has, texts, first = {}, {}, nil
    each_bucket(ranges, function(bucket)
        has[bucket] = readable.has[bucket]
    end)
    each_bucket(ranges, function(bucket)
        first = has[bucket] and (first or bucket)
        if first and not has[bucket + 1] then
            texts[#texts + 1], first = first == bucket and first or first .. '-' .. bucket, nil
        end
    end)
    return {has = has, text = table.concat(texts, ',')}
end

-- Refuses the request unless this shard has all rows of the space.
function coverage.check_whole(space)
    if space.sharding_key == nil and not buckets.is_home() then
        error(buckets.wrong_bucket(), 0)
    elseif space.sharding_key ~= nil and not buckets.has_all() then
        validation.lack(space.name .. ' is sharded: restart the gateway with the released config.yaml')
    end
end

-- `wanted` is the key `buckets` of a request: true or ranges. Without it, the read is of the whole space and has no coverage.
---@param moment Moment|ReadMark|nil That of a read of earlier rows.
function coverage.parse(space, wanted, moment)
    if wanted == nil then
        return coverage.check_whole(space)
    elseif space.sharding_key == nil or (wanted ~= true and type(wanted) ~= 'string') then
        validation.refuse('buckets in a read of %s', space.name)
    end
    local self = setmetatable({space = space, wanted = wanted, readable = moment and moment.readable or buckets.readable()}, Coverage)
    self.covered = restrict(wanted, self.readable)
    -- True if the node has no other rows.
    self.is_whole = self.covered == self.readable and #self.readable.strays == 0
    return self
end

-- Refuses a continued count whose buckets have moved: a position in a hash index means nothing on another shard.
-- So with shards, a list of a space whose primary index is a hash index needs another order.
function Coverage:check_continuation(query)
    if query.after ~= nil and query.path.is_hash_order and self.covered.text ~= self.wanted then
        validation.lack('counting while buckets move ' .. needs.index(self.space, self.space.key),
            'These rows cannot be counted while they move between shards: try again later')
    end
end

-- False if a bucket has come or left since the moment of the read.
function Coverage:is_current()
    return buckets.readable() == self.readable
end

-- Raises a reply if a bucket has come or left since the request was parsed.
function Coverage:check_unchanged()
    if not self:is_current() then
        error(BUCKET_MOVED, 0)
    end
end

-- Rows that are older than the sharding get their bucket in the background.
function Coverage:bucket_of(row)
    local stored = self.space.bucket_number and tuple_fields.read(row, self.space.bucket_number)
    return stored ~= nil and stored or buckets.of_row(self.space, row)
end

-- Like bucket_of(), for the selected rows of a block. Returns the buckets by position, which are valid until the next yield.
function Coverage:read_buckets(block, selection)
    local found = columns.numbers
    local is_stored = self.space.bucket_number ~= nil
    if is_stored then
        local field = {number = self.space.bucket_number, type = types.unsigned}
        columns.locate(block, selection, field)
        columns.read_numbers(selection, field)
    end
    for i = 1, selection.count do
        local position = selection.positions[i]
        if not is_stored or found[position] ~= found[position] then
            found[position] = self:bucket_of(blocks.get_row(block, position))
        end
    end
    return found
end

function Coverage:has(row)
    return self.is_whole or self.covered.has[self:bucket_of(row)] == true
end

-- The number of rows in a set of buckets. Nil if that is above `limit`, or takes too long: storage/row_versions.lua.
local function count_rows(index, has, limit)
    local slice = slices.start()
    local sum = 0
    for bucket in pairs(has) do
        if slice:is_over() or row_versions.are_many(index) then
            return nil
        end
        sum = sum + index:count(bucket)
        if sum > limit then
            return nil
        end
    end
    return sum
end

-- The rows of a read that covers only a part of this shard, if they are at most `limit`; else nil.
---@param meter Meter
function Coverage:few_rows(limit, meter)
    local index, found = self.space.bucket_index, {}
    if index == nil or self.covered == self.readable or self.readable.has_all then
        return nil
    end
    -- Each step of a count asks, and memtx can tell without reading rows.
    if not self.space.is_vinyl and count_rows(index, self.covered.has, limit) == nil then
        return nil
    end
    for bucket in pairs(self.covered.has) do
        local cursor = cursors.open({handle = index, is_vinyl = self.space.is_vinyl}, {bucket}, 'EQ', meter)
        for row in cursor.next, cursor do
            if #found == limit then
                return nil
            end
            found[#found + 1] = row
        end
    end
    return found
end

-- The number of covered rows that a memtx space has now. Nil if that needs a scan.
function Coverage:count_all()
    local existing = box.space[self.space.name]
    local index = self.space.bucket_index
    if self.is_whole then
        return existing:len()
    elseif index == nil or self.readable.has_all then
        return nil
    elseif self.covered ~= self.readable then
        return count_rows(index, self.covered.has, math.huge)
    end
    local stray_rows = count_rows(index, validation.set(self.readable.strays), math.huge)
    return stray_rows and existing:len() - stray_rows
end

return coverage
