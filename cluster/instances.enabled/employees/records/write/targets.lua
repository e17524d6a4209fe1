-- The rows of a write with sharding, as its steps (write/steps.lua) list them. A target is {space, write, values}, with the
-- values that it stores by field number. It has either `is_new`, or the `key` of a stored row and possibly `is_removed`.
-- `write` is the step's own table for the row, which prepare() completes. A gateway sends one finding for each target, about
-- the rows of all shards: {bucket, missing, targets, is_referenced, referrer}, as src/records/store/sharded/findings.ts describes it.
local buckets = require('records.catalog.buckets')
local children = require('records.write.children')
local indexes = require('records.catalog.indexes')
local row_constraints = require('records.write.row_constraints')
local uuid = require('uuid')
local validation = require('records.values.validation')

local targets = {}

-- The bucket that follows from the request. Nil if the id is generated, or lacks the sharding key.
function targets.given_bucket(target)
    if target.is_new then
        return buckets.of_values(target.space, target.values)
    end
    return buckets.of_key(target.space, target.key)
end

-- Nil if any bucket will do: the id is generated, or no row has it.
function targets.locate(target, finding)
    local space, bucket = target.space, targets.given_bucket(target)
    if bucket ~= nil or target.is_new then
        return bucket
    end
    local row = finding.bucket == nil and indexes.get(space.name, target.key)
    return row and buckets.of_row(space, row) or finding.bucket
end

-- True if the write stores a value in a reference field, or takes one from the parent of the row.
local function writes_reference(target, field)
    if field.references == nil then
        return false
    end
    return target.values[field.number] ~= nil or children.inherits(target.space, target.values, target.write.reference, field)
end

-- True if the bucket of a new child is known only when its parent is.
local function follows_parent(target)
    local space, reference = target.space, target.write.reference
    for _, pair in ipairs(children.list_inherited(space, target.values, reference)) do
        if buckets.depends_on(space, pair.own) then
            return true
        end
    end
    return reference ~= nil and buckets.depends_on(space, reference)
end

--- True for a new child whose parent has no id yet, and can get another bucket than the child.
function targets.awaits_distant_parent(target)
    local space, reference = target.space, target.write.reference
    if not target.is_new or reference == nil or target.values[reference.number] ~= nil then
        return false
    end
    local parent = space.catalog.declared[reference.references]
    local is_either_sharded = (space.sharding_key or parent.sharding_key) ~= nil
    return is_either_sharded and not buckets.are_shared(space, reference, parent, parent.key[1])
end

-- True if the write depends on rows that other shards can have.
function targets.involves_shards(target)
    local space = target.space
    for _, field in ipairs(space.fields) do
        if writes_reference(target, field) and space.catalog.declared[field.references].sharding_key ~= nil then
            return true
        end
    end
    for _, referrer in ipairs(target.is_removed and space.referrers or {}) do
        if (space.catalog.declared[referrer.space.name] or {}).sharding_key ~= nil then
            return true
        end
    end
    return space.sharding_key ~= nil
end

-- The transaction checks a reference to a row of this shard, as without sharding. For the others, the finding decides.
local function settle_references(target, finding, hold)
    local values, known, is_missing = target.values, target.write.known or {}, validation.set(finding.missing)
    for _, field in ipairs(target.space.fields) do
        if writes_reference(target, field) then
            local bucket = buckets.of_key(target.space.catalog.declared[field.references], {values[field.number]})
            -- A missing row whose bucket is not known can be one that the same write adds.
            local is_local = bucket == nil and is_missing[field.name] or bucket ~= nil and hold(bucket)
            if not is_local then
                local target_values = finding.targets and finding.targets[field.name]
                known[field] = not is_missing[field.name] and row_constraints.parse_target(target.space, field, target_values)
            end
        end
    end
    target.write.known = known
end

-- Ends, because the write holds a bucket already.
local function draw_uuid(space, row, hold)
    repeat
        row[space.key[1].number] = uuid.new()
    until hold(buckets.of_row(space, row))
end

-- Completes a target for the transaction. `hold(bucket)` is true if the bucket stays here until the write has ended.
function targets.prepare(target, finding, hold)
    local space, write = target.space, target.write
    if target.is_new and not space.has_serial_ids and not follows_parent(target) and buckets.of_values(space, target.values) == nil then
        draw_uuid(space, target.values, hold)
    end
    if finding.missing ~= nil then
        settle_references(target, finding, hold)
    end
    write.is_taken = target.is_new and finding.bucket ~= nil and not hold(finding.bucket)
    write.is_referenced = write.is_referenced or finding.referrer or finding.is_referenced
end

return targets
