-- A fingerprint is a hash that is equal for retries of one request. It is stored, and the next leader can have another version,
-- so those of released requests never change. Any other operation or argument is hashed whole.
local digest = require('digest')
local json = require('json')
local msgpack = require('msgpack')
local spaces = require('records.catalog.spaces')
local translation = require('records.write.translation')
local validation = require('records.values.validation')

-- Of version 0.4. Do not extend them.
local RELEASED_OPERATIONS = validation.set({'add', 'update', 'remove', 'update_many', 'remove_many', 'batch'})
local RELEASED_ARGUMENTS = validation.set({'rows', 'id', 'changes', 'expected', 'items', 'writes'})

local fingerprint_of

-- Sorts the entries of maps, which have no fixed order. Unlike JSON, it keeps all digits of a number.
local function encode(value)
    if type(value) ~= 'table' then
        return msgpack.encode(value)
    end
    local entries = {}
    for key, item in pairs(value) do
        table.insert(entries, encode(key) .. encode(item))
    end
    table.sort(entries)
    return msgpack.encode(entries)
end

local function was_required(field)
    local entry = field.entry or {is_nullable = field.is_nullable or field.has_default}
    return entry.was_required or (entry.was_required == nil and not entry.is_nullable)
end

-- Fields that were required at first are positional, the others are named if given: no change of a field changes a fingerprint.
local function released_parts(request, args, catalog)
    local parts, optional = {request.operation, args.rows or box.NULL, args.id or box.NULL}, {}
    local space = catalog.served[request.space]
    for _, values in ipairs(space and {args.changes or {}, args.expected or {}} or {}) do
        for _, field in ipairs(space.fields) do
            local value = values[field.stored_name]
            if not field.is_key and was_required(field) then
                table.insert(parts, value == nil and box.NULL or value)
            elseif type(value) ~= 'nil' then
                table.insert(optional, {field.stored_name, value, values == args.expected})
            end
        end
    end
    parts[#parts + 1] = optional[1] and optional
    if args.writes ~= nil then
        local writes = {}
        for i, write in ipairs(args.writes) do
            writes[i] = {write.space, fingerprint_of(write, catalog)}
        end
        table.insert(parts, writes)
    elseif args.items ~= nil then
        for _, item in ipairs(args.items) do
            table.insert(parts, fingerprint_of({space = request.space, operation = request.operation, arguments = item}, catalog))
        end
    end
    return parts
end

local function parts_of(request, catalog)
    if request.identity ~= nil then
        -- If the gateway computed the arguments, they can differ in a retry. `identity` stands for the client's own input.
        return {request.operation, request.identity}
    end
    local is_released = RELEASED_OPERATIONS[request.operation]
    for name in pairs(request.arguments) do
        is_released = is_released and RELEASED_ARGUMENTS[name]
    end
    if is_released then
        return released_parts(request, request.arguments, catalog)
    end
    return {request.operation, digest.sha1_hex(encode(request.arguments))}
end

function fingerprint_of(request, catalog)
    local parts = parts_of(request, catalog)
    -- Version 0.2 had one space, and did not name it.
    if request.space ~= nil and request.space ~= spaces.FIRST then
        table.insert(parts, {'space', request.space})
    end
    -- Only this user can retry the write. Others get IDEMPOTENCY_KEY_REUSED, so they cannot guess what it contained.
    if request.repeatable_by ~= nil then
        table.insert(parts, request.repeatable_by)
    end
    return digest.base64_encode(digest.sha1(json.encode(parts)), {nowrap = true})
end

-- If the gateway has filled in claims, which can differ in a retry, `given` is the write without them.
return function(request, catalog)
    local step = request.given or request
    step.repeatable_by = request.repeatable_by
    return fingerprint_of(catalog.is_translated and translation.as_stored(step, catalog) or step, catalog)
end
