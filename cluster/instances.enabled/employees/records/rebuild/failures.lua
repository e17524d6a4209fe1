-- Remembers that a change of all rows of a large space has failed, so that no leader repeats it before the next release.
local leadership = require('replicaset.leadership')
local memory_limit = require('replicaset.memory_limit')
local active = require('records.releases.active')

local failures = {}

-- Of a row in _schema: {KEY, describe_settings(), {stored name of a space -> message}}.
local KEY = 'records_failed_builds'

---@type 'announced'|'due'|nil A retry must wait until the released declaration is active, with its settings.
local retry

-- Another declaration or more memory ends a failure.
local function describe_settings()
    return ('%s %.0f'):format(active.hash, memory_limit.get())
end

---@return table<string, string>
local function read_messages()
    local row = box.space._schema:get(KEY)
    if row == nil or row[2] ~= describe_settings() then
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
        box.space._schema:replace({KEY, describe_settings(), messages})
    end
    leadership.commit()
end

--- Returns the message of an error. That of Tarantool for a duplicate key contains both rows, which can have private fields.
---@return string
function failures.describe(err)
    local is_duplicate = type(err) == 'cdata' and err.code == box.error.TUPLE_FOUND
    return is_duplicate and 'two rows have the same value in a unique index' or tostring(err)
end

--- Returns the recorded failure of a space, or nil.
---@param space_name string
---@return string?
function failures.find(space_name)
    return read_messages()[space_name]
end

---@param space_name string
function failures.has(space_name)
    return read_messages()[space_name] ~= nil
end

--- Raises the recorded failure of a space, if it has one. src/tarantool/rebuild-progress.ts knows such a problem by its end.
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

--- Called on the leader when a release has stored its declaration.
function failures.announce_release()
    retry = 'announced'
end

function failures.note_activation()
    retry = retry and 'due'
end

function failures.forget_after_release()
    if retry ~= 'due' then
        return
    end
    retry = nil
    if box.space._schema:get(KEY) ~= nil then
        store_messages({})
    end
end

return failures
