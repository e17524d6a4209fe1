-- The outcome of a write from before its space was sharded has no bucket, and stays in `requests` of the home shard. A retry
-- can reach any shard, so each copies these outcomes before it accepts rows of that space. The copies expire like all outcomes.
local leadership = require('replicaset.leadership')
local outcomes = require('records.outcomes')
local ownership = require('records.ownership')

local earlier_outcomes = {}

-- Of one call and one transaction.
local MAX_ROWS, MAX_BYTES = 500, 2 ^ 20
-- Seconds.
local COMMIT_TIMEOUT = 5

-- On the home shard: the next outcomes in the order of their ids. `after` is nil at first.
function earlier_outcomes.page(after)
    local rows, bytes = {}, 0
    for _, row in ownership.requests():pairs({after ~= nil and after or ''}, {iterator = 'GT'}) do
        -- The sweeper must not come between an outcome and its parts.
        if (#rows >= MAX_ROWS or bytes >= MAX_BYTES) and not outcomes.is_part(row) then
            break
        end
        rows[#rows + 1], bytes = row, bytes + row:bsize()
    end
    return rows
end

-- `fetch_page` calls page() on the leader of the home shard. Idempotent. The caller rolls back after an error.
function earlier_outcomes.copy(fetch_page)
    local requests, rows = ownership.requests(), fetch_page(nil)
    while #rows > 0 do
        box.begin()
        for _, row in ipairs(rows) do
            if requests:get(row[1]) == nil then
                requests:insert(outcomes.restamp(box.tuple.new(row)))
            end
        end
        leadership.commit(COMMIT_TIMEOUT)
        rows = fetch_page(rows[#rows][1])
    end
end

return earlier_outcomes
