-- A fingerprint is a hash of a write request that is equal for its retries. It tells a retry from another request with the same
-- idempotency key. It is stored with the outcome, so the fingerprint of a request must never change.
--
-- A plain request is hashed as a list of its values by position. Any other request is hashed by the canonical encoding of its arguments.
local digest = require('digest')
local digests = require('records.values.digests')
local encode_canonically = require('records.values.canonical_encoding')
local json = require('json')
local spaces = require('records.catalog.spaces')
local translation = require('records.write.translation')
local validation = require('records.values.validation')

-- A plain request uses only these operations and arguments. Extending a set would change stored fingerprints.
local PLAIN_OPERATIONS = validation.set({'add', 'update', 'remove', 'update_many', 'remove_many', 'batch'})
local PLAIN_ARGUMENTS = validation.set({'rows', 'id', 'changes', 'expected', 'items', 'writes'})

local VALUE_ARGUMENTS = {'changes', 'expected'}
local NO_VALUES = {}
-- Room for an update of a small row. A list that grows is allocated again.
local USUAL_PART_COUNT = 12

-- Declared here because it is recursive: the hash of a request includes the hashes of its nested writes.
local hash_request

-- True if the field was required when it was created. `field.entry` is its entry in the stored format of the space, which has
-- `was_required` only if the field has become required or optional since.
local function was_required_at_first(field)
    local entry = field.entry
    if not entry then
        return not field.is_nullable and not field.has_default
    elseif entry.was_required ~= nil then
        return entry.was_required
    end
    return not entry.is_nullable
end

-- Appends the values of `changes` and `expected` to `parts`. A field that was required when it was created always takes one position
-- in `parts`. Any other field is listed by name, and only if the request gives it. So adding an optional field to the space, or making
-- a field required or optional, does not change a fingerprint.
local function append_field_values(parts, space, arguments)
    local named_values = {}
    for _, argument_name in ipairs(VALUE_ARGUMENTS) do
        local values = arguments[argument_name] or NO_VALUES
        local is_expected = argument_name == 'expected'
        for _, field in ipairs(space.fields) do
            local value = values[field.stored_name]
            -- An explicit null is given, although box.NULL == nil.
            local is_given = type(value) ~= 'nil'
            if not field.is_key and was_required_at_first(field) then
                table.insert(parts, value == nil and box.NULL or value)
            elseif is_given then
                table.insert(named_values, {field.stored_name, value, is_expected})
            end
        end
    end
    if #named_values > 0 then
        table.insert(parts, named_values)
    end
end

-- Returns the list of the values to hash for a plain request.
local function list_positional_parts(request, catalog)
    local arguments = request.arguments
    local parts = table.new(USUAL_PART_COUNT, 0)
    parts[1] = request.operation
    parts[2] = arguments.rows or box.NULL
    parts[3] = arguments.id or box.NULL
    local space = catalog.served[request.space]
    if space then
        append_field_values(parts, space, arguments)
    end

    if arguments.writes ~= nil then
        local writes = {}
        for i, write in ipairs(arguments.writes) do
            writes[i] = {write.space, hash_request(write, catalog)}
        end
        table.insert(parts, writes)
    elseif arguments.items ~= nil then
        for _, item in ipairs(arguments.items) do
            local item_request = {space = request.space, operation = request.operation, arguments = item}
            table.insert(parts, hash_request(item_request, catalog))
        end
    end
    return parts
end

local function is_plain_request(request)
    for name in pairs(request.arguments) do
        if not PLAIN_ARGUMENTS[name] then
            return false
        end
    end
    return PLAIN_OPERATIONS[request.operation] == true
end

-- Returns the list of the values to hash for the operation and the arguments of a request.
local function list_parts(request, catalog)
    if request.identity ~= nil then
        -- If the gateway computed the arguments, they can differ in a retry. `identity` stands for the client's own input.
        return {request.operation, request.identity}
    elseif is_plain_request(request) then
        return list_positional_parts(request, catalog)
    end
    return {request.operation, string.hex(digests.sha1(encode_canonically(request.arguments)))}
end

function hash_request(request, catalog)
    local parts = list_parts(request, catalog)
    -- Stored fingerprints leave out the name of spaces.FIRST.
    if request.space ~= nil and request.space ~= spaces.FIRST then
        table.insert(parts, {'space', request.space})
    end
    -- Only the user in `repeatable_by` can retry the write. Others get IDEMPOTENCY_KEY_REUSED, so they cannot guess what it contained.
    if request.repeatable_by ~= nil then
        table.insert(parts, request.repeatable_by)
    end
    -- The hash is too short for a line break.
    return (digest.base64_encode(digests.sha1(json.encode(parts))))
end

-- Returns the fingerprint of a write request. `catalog` has the spaces as the calling gateway declares them.
local function compute_fingerprint(request, catalog)
    -- The gateway can fill in values from the claims of a token, and these can differ in a retry. `given` is then the write without them.
    local write = request.given or request
    write.repeatable_by = request.repeatable_by
    if catalog.is_translated then
        -- Renaming a space or a field must not change the fingerprint.
        write = translation.as_stored(write, catalog)
    end
    return hash_request(write, catalog)
end

return compute_fingerprint
