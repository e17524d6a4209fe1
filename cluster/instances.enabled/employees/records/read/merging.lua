-- What the gateway needs to merge the pages of several shards. Where it cannot compare keys as the indexes do, a node does.
local needs = require('records.catalog.needs')
local orders = require('records.read.orders')
local validation = require('records.values.validation')
local wire = require('records.values.wire')

local merging = {}

--- Refuses a page that cannot be merged: the order of a hash index is different on each shard.
---@param query Query
function merging.check(query)
    if query.path.is_hash_order then
        validation.lack('a list of a sharded space ' .. needs.index(query.space, query.space.key))
    end
end

--- True if the index of a page has a collation, which the declaration of an existing space need not mention; otherwise nil.
---@param query Query
function merging.is_collated(query)
    for _, field in ipairs(query.order) do
        local column = query.path.index.by_number[field.number]
        if column ~= nil and column.collation ~= nil then
            return true
        end
    end
    return nil
end

local function parse_runs(query, key_lists)
    local runs = {}
    local offset = 0
    for i, keys in ipairs(key_lists) do
        local run = {offset = offset, taken = 0}
        for j, key in ipairs(keys) do
            run[j] = wire.parse_key(query.order, key)
        end
        runs[i] = run
        offset = offset + #keys
    end
    return runs
end

-- Returns the run with the earliest key that is not taken yet, or nil.
local function find_first_run(query, runs)
    local first_run, first_key
    for _, run in ipairs(runs) do
        local key = run[run.taken + 1]
        if key ~= nil and (first_key == nil or orders.compare_keys(query.parts, key, first_key) < 0) then
            first_run = run
            first_key = key
        end
    end
    return first_run
end

--- Answers a read of the kind `merge`, whose key `merge` has lists of keys that are each in the order of a page. The result has the
--- positions of the first `query.limit` keys, counted from 0 through all lists.
---@param query Query
---@return Answer
function merging.answer(query)
    local runs = validation.parse_or_raise(parse_runs, query, query.request.merge)
    local merged = {}
    while #merged < query.limit do
        local run = find_first_run(query, runs)
        if run == nil then
            break
        end
        table.insert(merged, run.offset + run.taken)
        run.taken = run.taken + 1
    end
    return {results = {merged}, bytes = 0, examined = 0, buckets = query.coverage and query.coverage.covered.text}
end

return merging
