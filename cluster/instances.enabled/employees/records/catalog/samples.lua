-- Tests the sharding key of an existing space on its first rows. With another key or hash function than the application's,
-- requests would look for rows on the wrong shards.
local buckets = require('records.catalog.buckets')

local samples = {}

-- With a wrong key, one row in `bucket_count` fits by chance.
local SIZE = 4

local function fits(space)
    local primary = box.space[space.name] and box.space[space.name].index[0]
    local rows = primary and primary:select({}, {limit = SIZE}) or {}
    for _, row in ipairs(rows) do
        if buckets.of_row(space, row) ~= row[space.bucket_field.number] then
            return false
        end
    end
    return #rows > 0 or nil
end

-- Tests the declared or bound spaces that have not passed yet. Returns true if a conflict has begun or ended. Yields for vinyl.
function samples.take(declared)
    local has_changed = false
    for _, space in pairs(buckets.is_on() and declared or {}) do
        if space.bucket_field ~= nil and not space.memo.do_rows_fit then
            local before = samples.conflict(space)
            space.memo.do_rows_fit = fits(space)
            has_changed = has_changed or samples.conflict(space) ~= before
        end
    end
    return has_changed
end

function samples.conflict(space)
    return space.memo.do_rows_fit == false
        and 'it has rows whose bucket_id is not the strcrc32 of the sharding_key; employee-gateway adopt prints its declaration'
end

return samples
