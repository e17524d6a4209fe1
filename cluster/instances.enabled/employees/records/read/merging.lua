-- What the gateway needs to merge the pages of several shards. Where it cannot compare keys as the indexes do, a node does.
local iterators = require('records.read.iterators')
local needs = require('records.catalog.needs')
local sorting = require('records.read.sorting')
local validation = require('records.values.validation')
local wire = require('records.values.wire')

local merging = {}

-- True if the index of a scan has a collation, which the declaration of an existing space need not mention; otherwise nil.
local function is_collated(scan)
    for _, field in ipairs(scan.order) do
        local column = scan.plan.index.by_number[field.number]
        if column ~= nil and column.collation ~= nil then
            return true
        end
    end
    return nil
end

-- Prepares a page. With `given`, lists of keys that are each in the order of the scan, it merges these and reads no rows.
function merging.prepare(scan, given)
    -- The order of a hash index is different on each shard.
    if scan.plan.is_hash_order then
        validation.lack('a list of a sharded space ' .. needs.index(scan.space, scan.space.key))
    end
    scan.is_collated = is_collated(scan)
    if given == nil then
        return
    elseif not scan.is_search then
        sorting.prepare(scan, {})
    end
    scan.runs = {}
    local offset = 0
    for i, keys in ipairs(given) do
        local run = {offset = offset}
        for j, key in ipairs(keys) do
            run[j] = wire.parse_key(scan.order, key)
        end
        scan.runs[i], offset = run, offset + #keys
    end
end

-- Returns {merged}: the places of the first `limit` keys, counted from 0 through all lists.
function merging.merge(scan)
    local merged, taken = {}, {}
    local function head(run)
        return run[(taken[run] or 0) + 1]
    end
    while #merged < scan.limit do
        local first
        for _, run in ipairs(scan.runs) do
            if head(run) ~= nil and (first == nil or iterators.is_before(scan, head(run), head(first))) then
                first = run
            end
        end
        if first == nil then
            break
        end
        taken[first] = (taken[first] or 0) + 1
        table.insert(merged, first.offset + taken[first] - 1)
    end
    return {merged = merged}
end

return merging
