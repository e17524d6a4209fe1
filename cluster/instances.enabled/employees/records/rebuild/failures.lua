-- Remembers that a change of all rows of a large space has failed, so that no leader repeats it before the next release.
local leadership = require('replicaset.leadership')
local own_file = require('records.releases.own_file')

local failures = {}

-- Of a row in _schema: {KEY, hash of the declaration, {stored name of a space -> message}}.
local KEY = 'records_failed_builds'

-- True from a release until the next pass of the schema.
local is_retry_requested = false

---@return table<string, string>
local function read_messages()
    local row = box.space._schema:get(KEY)
    if row == nil or row[2] ~= own_file.hash then
        return {}
    end
    return row[3]
end

---@param messages table<string, string>
local function store_messages(messages)
    box.begin({is_sync = true})
    if next(messages) == nil then
        box.space._schema:delete(KEY)
    else
        box.space._schema:replace({KEY, own_file.hash, messages})
    end
    leadership.commit()
end

--- Returns the message of an error. That of Tarantool for a duplicate key contains both rows, which can have private fields.
---@return string
function failures.describe(err)
    local is_duplicate = type(err) == 'cdata' and err.code == box.error.TUPLE_FOUND
    return is_duplicate and 'two rows have the same value in a unique index' or tostring(err)
end

--- Raises the recorded failure of a space, if it has one.
---@param space_name string
function failures.raise_if_recorded(space_name)
    local message = read_messages()[space_name]
    if message ~= nil then
        error(message .. '. The next release tries again', 0)
    end
end

---@param space_name string
---@param message string? Nil removes the record.
function failures.record(space_name, message)
    local messages = read_messages()
    messages[space_name] = message
    store_messages(messages)
end

--- Called at a reload of config.yaml. That of a follower does not count, or each follower would try once when it is elected.
function failures.request_retry()
    is_retry_requested = leadership.may_write()
end

function failures.forget_if_requested()
    local is_due = is_retry_requested
    is_retry_requested = false
    if is_due and box.space._schema:get(KEY) ~= nil then
        store_messages({})
    end
end

return failures
