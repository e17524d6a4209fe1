-- What a read makes of the rows that match; read/groups.lua is a third. A scan (read/query.lua) and a search (read/search.lua)
-- feed each in the same way:
--
--   new(scan)               returns an empty result
--   add(result, row, scan)  returns true if the reply is full. With `scan.limit`, the rows arrive in order; without, in any
--   take(result, rows, scan)  only with `scan.limit`: like add() for all rows, without a copy. Returns the last if the reply is full
--   finish(result, scan, scanned_to, examined)
--                           returns the reply, without the rows of buckets that have left meanwhile (read/coverage.lua)
local wire = require('records.values.wire')

local page, count = {}, {}

function page.new()
    return {rows = {}, length = 0, bytes = 0}
end

function page.add(result, row, scan)
    local length, bytes = result.length + 1, result.bytes + box.tuple.bsize(row)
    result.rows[length], result.length, result.bytes = row, length, bytes
    return length >= scan.limit or bytes >= scan.max_bytes
end

function page.take(result, found, scan)
    local bytes, max_bytes = 0, scan.max_bytes
    for i = 1, #found do
        if bytes < max_bytes then
            bytes = bytes + box.tuple.bsize(found[i])
        else
            found[i] = nil
        end
    end
    result.rows, result.bytes = found, bytes
    return (#found >= scan.limit or bytes >= max_bytes) and found[#found] or nil
end

function page.finish(result, scan, scanned_to, examined)
    local found = scan.coverage and scan.coverage:finish_rows(result.rows) or result.rows
    return {rows = wire.rows(scan.space, found), bytes = result.bytes, scanned_to = scanned_to, examined = examined}
end

-- With a coverage, the rows are counted by their buckets.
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
        for bucket, number in pairs(result.by_bucket) do
            result.count = result.count + (is_covered[bucket] and number or 0)
        end
    end
    return {count = result.count, scanned_to = scanned_to, examined = examined}
end

return {page = page, count = count}
