-- A collector builds the reply of a read from the rows that match. This file has the collectors for a page and for a count;
-- read/groups.lua has the one for an aggregation. read/query.lua and read/search.lua call each of them in the same way:
--
--   new(scan)                 returns an empty result. `scan` is the parsed read
--   add(result, row, scan)    adds a row, and returns true if the reply is full. Rows arrive in order only if `scan.limit` is set
--   take(result, rows, scan)  only with `scan.limit`: adds all rows at once
--   finish(result, scan, scanned_to, examined)
--                             returns the reply. `scanned_to` is the key at which the read has stopped, or nil if no rows remain
--
-- With sharding, `scan.coverage` (read/coverage.lua) has the buckets that the read covers. A bucket can move to another shard
-- during the read, so finish() drops the rows of such buckets.
local wire = require('records.values.wire')

local page = {}
local count = {}

function page.new()
    return {rows = {}, length = 0, bytes = 0}
end

function page.add(result, row, scan)
    result.length = result.length + 1
    result.rows[result.length] = row
    result.bytes = result.bytes + box.tuple.bsize(row)
    return result.length >= scan.limit or result.bytes >= scan.max_bytes
end

-- Uses `rows` as the page without copying the list, and removes the rows beyond the size limit from it.
-- Returns the last row if the page is full, otherwise nil.
function page.take(result, rows, scan)
    local max_bytes = scan.max_bytes
    local bytes = 0
    for i = 1, #rows do
        if bytes < max_bytes then
            bytes = bytes + box.tuple.bsize(rows[i])
        else
            rows[i] = nil
        end
    end
    result.rows = rows
    result.bytes = bytes

    local is_full = #rows >= scan.limit or bytes >= max_bytes
    return is_full and rows[#rows] or nil
end

function page.finish(result, scan, scanned_to, examined)
    local rows = result.rows
    if scan.coverage then
        rows = scan.coverage:finish_rows(rows)
    end
    return {rows = wire.rows(scan.space, rows), bytes = result.bytes, scanned_to = scanned_to, examined = examined}
end

-- With sharding, each bucket has its own count, so that finish() can leave out the buckets that have moved.
function count.new(scan)
    return {count = 0, by_bucket = scan.coverage and {}}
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

function count.finish(result, scan, scanned_to, examined)
    if scan.coverage ~= nil then
        local is_covered = scan.coverage:finish()
        for bucket, row_count in pairs(result.by_bucket) do
            if is_covered[bucket] then
                result.count = result.count + row_count
            end
        end
    end
    return {count = result.count, scanned_to = scanned_to, examined = examined}
end

return {page = page, count = count}
