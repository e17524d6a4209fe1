-- What a read makes of the rows that match. A scan (read/query.lua) and a search (read/search.lua) feed each in the same way:
--
--   new()                   returns an empty result
--   add(result, row, scan)  returns true if the reply is full. With `scan.limit`, the rows arrive in order; without, in any
--   finish(result, scan)    returns the reply. Drops the rows of buckets that have left meanwhile: read/coverage.lua
local wire = require('records.values.wire')

local page, count = {}, {}

function page.new()
    return {rows = {}, bytes = 0}
end

function page.add(result, row, scan)
    local length, bytes = #result.rows + 1, result.bytes + box.tuple.bsize(row)
    result.rows[length], result.bytes = row, bytes
    return length >= scan.limit or bytes >= scan.max_bytes
end

function page.finish(result, scan)
    result.rows = wire.rows(scan.space, scan.coverage and scan.coverage:finish_rows(result.rows) or result.rows)
    return result
end

-- With a coverage, the rows are counted by their buckets.
function count.new()
    return {count = 0, by_bucket = {}}
end

function count.add(result, row, scan)
    if scan.coverage == nil then
        result.count = result.count + 1
    else
        local bucket = scan.coverage:bucket_of(row)
        result.by_bucket[bucket] = (result.by_bucket[bucket] or 0) + 1
    end
    return false
end

function count.finish(result, scan)
    local sum, is_covered = result.count, scan.coverage and scan.coverage:finish()
    for bucket, number in pairs(result.by_bucket) do
        sum = sum + (is_covered[bucket] and number or 0)
    end
    return {count = sum}
end

return {page = page, count = count}
