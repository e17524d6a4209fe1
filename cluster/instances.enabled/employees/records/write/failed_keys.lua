-- Remembers the idempotency keys of the requests that have given up in a queue of a gateway. After an overload, new requests overtake
-- the backlog, and retries must not (src/base/fast-lane.ts). A retry can reach another gateway, so only the leader can recognize it.
local outcomes = require('records.storage.outcomes')
local validation = require('records.values.validation')

local failed_keys = {}

---@class FailedKeysCall
---@field add string[] The keys of requests that have given up.
---@field find string[] The keys of requests that could overtake.

local CALL_KEYS = validation.set({'op', 'add', 'find'})
local MAX_KEYS_PER_LIST = 1000
-- Of each of two generations, which then take some megabytes. A gateway serves fewer requests within their deadline.
local MAX_KEYS = 50000

---@type table<string, true>
local recent_keys = {}
---@type table<string, true>
local older_keys = {}
local recent_count = 0

---@param key string
local function remember(key)
    if recent_keys[key] then
        return
    elseif recent_count >= MAX_KEYS then
        older_keys = recent_keys
        recent_keys = {}
        recent_count = 0
    end
    recent_keys[key] = true
    recent_count = recent_count + 1
end

local function check_list(keys)
    if type(keys) ~= 'table' or #keys > MAX_KEYS_PER_LIST then
        validation.refuse('failed keys that are no list of up to %d keys', MAX_KEYS_PER_LIST)
    end
    for _, key in ipairs(keys) do
        if type(key) ~= 'string' or #key > outcomes.MAX_KEY_BYTES then
            validation.refuse('a failed key that is no string of up to %d bytes', outcomes.MAX_KEY_BYTES)
        end
    end
end

---@return FailedKeysCall
local function parse(call)
    validation.check_keys(call, CALL_KEYS, 'failed keys')
    check_list(call.add)
    check_list(call.find)
    return call
end

--- Remembers the keys of `add`, and replies with the keys of `find` that it knows.
---@param request FailedKeysCall
function failed_keys.serve(request)
    local call, refusal = validation.parse(parse, request)
    if call == nil then
        return refusal
    end
    for _, key in ipairs(call.add) do
        remember(key)
    end
    local found = {}
    for _, key in ipairs(call.find) do
        if recent_keys[key] or older_keys[key] then
            table.insert(found, key)
        end
    end
    return {status = 'ok', found = found}
end

return failed_keys
