-- Remembers the idempotency keys of the calls that have met an overloaded row. After an overload, new calls overtake the backlog, and
-- retries must not (src/base/fast-lane.ts). A retry can reach another gateway, so only the leader can tell it from a new call.
local outcomes = require('records.storage.outcomes')
local validation = require('records.values.validation')

local backlog_keys = {}

local REQUEST = validation.set({'backlog_key'})
-- Of each of two generations. 10,000 calls can wait on each gateway.
local MAX_KEYS = 25000

---@type table<string, true>
local recent_keys = {}
---@type table<string, true>
local older_keys = {}
local recent_count = 0

local function remember(key)
    if recent_count >= MAX_KEYS then
        older_keys = recent_keys
        recent_keys = {}
        recent_count = 0
    end
    recent_keys[key] = true
    recent_count = recent_count + 1
end

local function parse_key(request)
    validation.check_keys(request, REQUEST, 'a key of the backlog')
    local key = request.backlog_key
    if type(key) ~= 'string' or #key > outcomes.MAX_KEY_BYTES then
        validation.refuse('a key of the backlog that is no string of up to %d bytes', outcomes.MAX_KEY_BYTES)
    end
    return key
end

function backlog_keys.is_request(request)
    return type(request) == 'table' and request.backlog_key ~= nil
end

--- Remembers a key, and replies whether it was new.
---@param request {backlog_key: string}
function backlog_keys.serve(request)
    local key, refusal = validation.parse(parse_key, request)
    if key == nil then
        return refusal
    end
    local is_new = not recent_keys[key] and not older_keys[key]
    if is_new then
        remember(key)
    end
    return {status = 'ok', is_new = is_new}
end

return backlog_keys
