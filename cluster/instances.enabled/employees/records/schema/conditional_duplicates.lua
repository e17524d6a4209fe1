-- Finds the stored rows that violate a unique key with a condition, on the leader. No unique index records that there are none, as it
-- does for a plain key. So the rows are read once in each term, and those of a large space only once: schema/verified_fields.lua.
local attempts = require('records.schema.attempts')
local collated_fields = require('records.catalog.collated_fields')
local conditional_keys = require('records.constraints.conditional_keys')
local contradictions = require('records.schema.contradictions')
local indexes = require('records.catalog.indexes')
local leadership = require('replicaset.leadership')
local overlap_marks = require('records.constraints.overlap_marks')
local ownership = require('records.catalog.ownership')
local spaces = require('records.catalog.spaces')
local stored_overlaps = require('records.schema.stored_overlaps')
local verified_fields = require('records.schema.verified_fields')

local conditional_duplicates = {}

-- Returns a message, or nil. The mark tells the writes how to search.
---@param key ConditionalKey
local function check_ranges(space, key, index)
    local message = stored_overlaps.find_by_index(space, key, index)
    if message == nil then
        overlap_marks.remove(space, key)
    else
        overlap_marks.add(space, key)
    end
    return message
end

-- Returns a message, or nil.
---@param key ConditionalKey
local function check_key(space, key, index)
    if verified_fields.has_key(space, key) then
        return nil
    end
    local message
    if key.range ~= nil then
        message = check_ranges(space, key, index)
    else
        message = contradictions.in_unique(space, key.fields, index, conditional_keys.compile_condition(space, key))
    end
    if message == nil then
        verified_fields.add_key(space, key)
    end
    return message
end

---@param space BoundSpace
local function check_space(space, found)
    local term = leadership.term()
    local valid_in = space.memo.keys_valid_in
    for _, key in ipairs(collated_fields.as_stored(space).conditional_keys) do
        -- Until its index is built, the key is pending.
        local index = valid_in[key.signature] ~= term and indexes.find_for_conditional_key(box.space[space.name], key)
        if index and attempts.run(found, space, key.fields[1].number, key.name, function() return check_key(space, key, index) end) then
            valid_in[key.signature] = term
        end
    end
end

--- Adds a problem to `found` for each key that stored rows violate. As for plain keys, the spaces of other programs are not read.
---@param declared table<string, BoundSpace>
function conditional_duplicates.check_rows(declared, found)
    overlap_marks.remove_undeclared(declared)
    for _, space in pairs(declared) do
        local is_stored = box.space[space.name] ~= nil and spaces.differences()[space.name] == nil
        if #space.conditional_keys > 0 and is_stored and not ownership.is_existing(space) then
            check_space(space, found)
        end
    end
end

--- Makes check_rows() read the rows of a space again, however large it is.
---@param space BoundSpace
function conditional_duplicates.forget(space)
    space.memo.keys_valid_in = {}
    for _, key in ipairs(space.conditional_keys) do
        verified_fields.remove_key(space, key)
    end
end

--- For when the last gateway with another declaration has gone. Takes a set of parsed spaces.
function conditional_duplicates.check_again(changed_spaces)
    for declared in pairs(changed_spaces) do
        declared.memo.keys_valid_in = {}
    end
end

return conditional_duplicates
