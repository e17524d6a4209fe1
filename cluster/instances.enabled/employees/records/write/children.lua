-- A step with a `parent`, {place, field}, has the children of an earlier row of the same write: they refer to it by that field.
-- New children get its id, which it can have got just now. Stored ones count as missing unless they have it.
local buckets = require('records.catalog.buckets')
local constraints = require('records.write.constraints')
local rejections = require('records.write.rejections')
local validation = require('records.values.validation')

local children = {}

local PARENT = validation.set({'place', 'field'})

-- Returns {place, field}, with the field of the served space.
function children.parse_parent(space, given)
    validation.check_keys(given, PARENT, 'a write')
    local field = space.by_name[given.field]
    if field == nil or field.references == nil then
        validation.refuse('children by %s.%s', space.name, given.field)
    end
    return {place = given.place, field = field}
end

-- The bucket of a child can depend on the id of its parent.
local function check_bucket(target)
    local bucket = target.write.hold and buckets.of_values(target.space, target.values)
    if bucket == nil or target.write.hold(bucket) then
        return nil
    end
    -- Retryable: the bucket is moving.
    return buckets.readable().has[bucket] and box.error(box.error.TRANSACTION_CONFLICT) or {status = 'rejected', code = 'SEVERAL_SHARDS'}
end

-- Completes the targets (write/targets.lua) of a step with the id of the parent, as the gateway gets it. Returns a rejection or nil.
function children.attach(targets, field, id)
    local value, rejection = field.type.parse(id), nil
    for _, target in ipairs(targets) do
        if target.is_new then
            target.values[field.number] = value
            rejection = rejection or check_bucket(target)
        else
            target.write.owner = {{field = field, key = field.type.key(value)}}
        end
    end
    return rejection
end

-- For the children of a rejected row: returns a rejection for their references to other missing rows, or nil.
function children.check_orphans(targets, field)
    local rejection
    for i, target in ipairs(targets) do
        local known = table.copy(target.write.known or {})
        known[field] = true
        local missing = target.is_new and constraints.check_references(target.space, target.values, nil, known, target.write.guard) or nil
        rejection = rejections.join(rejection, missing, i - 1)
    end
    return rejection
end

return children
