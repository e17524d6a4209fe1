-- Remembers the rows that a task with `each` must not visit, although its traversal reaches them: "later rows". They have two sources:
--
--   its own writes   mark each row that they add, in their transaction                      note_added()
--   the change log   has the rows that any client has added since the `start` of a task     find()
--
-- The marks are stored, because a long task can overflow the log by its own writes. Like the log, they stay on the shard that has added
-- the row, so a gateway asks all shards: src/tasks/each/later-rows.ts. A mark never becomes wrong, so any attempt can add marks.
-- All functions except sweep() run in the open transaction.
local buckets = require('records.catalog.buckets')
local digests = require('records.values.digests')
local history = require('records.changes.history')
local leadership = require('replicaset.leadership')
local log = require('records.changes.log')
local recorder = require('records.changes.recorder')
local spaces = require('records.catalog.spaces')
local storage = require('records.tasks.storage')
local sweeper = require('records.storage.sweeper')
local task_clock = require('records.tasks.clock')
local trusted_clock = require('replicaset.trusted_clock')
local validation = require('records.values.validation')
local values = require('records.values.values')
local vshard = require('records.catalog.vshard')
local write_gate = require('records.storage.write_gate')

local later_rows = {}

---@alias LogPosition integer[] {number, at} of changes/log.lua.

---@class EachStart The moment at which a task was enqueued.
---@field at number In microseconds, like the times in the log.
---@field positions table<string, LogPosition> The end of the log on each shard. Lacks a shard that could not tell.

---@class Traversal What this shard knows about one task with `each`. It is stored with the key HEADER, before the marks.
---@field space string The stored name.
---@field max_id number? The last id that the task visits, if its space has integer ids. Higher ids need no marks.
---@field position LogPosition? The last entry of the log that was read.
---@field has_gap boolean? True if the log lacks the position of the start, so that the times of its entries decide.
---@field is_lost boolean? True if the log lacks changes since the start that were not read. Later rows are then unknown.
---@field expires_at number By tasks/clock.lua.

---@class LaterRowsRequest
---@field id string The id of the task that traverses the space.
---@field hash string? That of the gateway's declaration.
---@field space string
---@field max_id number?
---@field start EachStart?
---@field rows any[] The ids to look up.

local HEADER = ''
-- A few milliseconds of work.
local BATCH = {entries = 1000, bytes = 2 ^ 20}
local DAY_MS = 86400 * 1000
-- The end of a task releases its marks. But other shards do not learn that a task was canceled, so unused marks expire. A task with a
-- start has a caller, and ends within a day. Any other task can be retried for days, and then be kept as failed for two weeks.
local KEEP_WITH_START_MS = 2 * DAY_MS
local KEEP_MS = 30 * DAY_MS
-- Saves most pages a commit.
local RENEWAL_MS = 3600 * 1000

-- Positions in an entry of the log.
local NUMBER = 2
local AT = 3
local KIND = 4
local PREVIOUS = 5
local ROW = 6

local function get_shard_name()
    return buckets.is_on() and vshard.shard_name() or ''
end

---@return Traversal?
local function read_traversal(id)
    local marks = storage.later_rows()
    local header = marks and marks:get({id, HEADER})
    return header and header.traversal
end

---@param traversal Traversal
local function store_traversal(id, traversal)
    storage.later_rows():replace({id, HEADER, traversal})
end

-- A key can be long, and can be personal data, which an erasure would not find here.
local function hash_key(key)
    return digests.of_row(key)
end

---@param traversal Traversal
local function mark(id, traversal, space, row)
    local key = values.key_of(space.key, row)
    if key == nil then
        return
    end
    local is_after_last = traversal.max_id ~= nil and tonumber(row[space.key[1].number]) > tonumber(traversal.max_id)
    if not is_after_last then
        storage.later_rows():replace({id, hash_key(key)})
    end
end

-- Marks a row that the task with this id has added, if the task traverses its space.
function later_rows.note_added(id, space, row)
    local traversal = read_traversal(id)
    if traversal ~= nil and traversal.space == space.name then
        mark(id, traversal, space, row)
    end
end

-- Tells where the log of a space ends on this shard. The reply has no position if the space is not recorded.
---@param request {hash: string?, space: string}
function later_rows.find_log_end(request)
    local name = spaces.catalog(request.hash).stored_names[request.space]
    return {shard = get_shard_name(), position = name and recorder.position(name)}
end

local NOT_RECORDED = 'The change log does not record %s, so the task %s cannot tell which rows are newer than its request. Turn the log '
    .. 'on, or enqueue the task with { at: new Date() } to let it visit newer rows too'

-- Returns the start of a task that the open transaction enqueues. Must follow the steps, whose rows are not later. Raises a rejection if
-- the space has no log.
---@param given GivenStart
---@param kind string
---@return EachStart
function later_rows.build_start(given, kind)
    local name = spaces.catalog(given.hash).stored_names[given.space]
    if name ~= nil and not recorder.is_recorded(name) then
        validation.lack(NOT_RECORDED:format(given.space, kind))
    end
    local positions = setmetatable(table.copy(given.positions or {}), {__serialize = 'map'})
    local log_end = later_rows.find_log_end(given)
    positions[log_end.shard] = log_end.position
    return {at = math.floor(1e6 * trusted_clock.now_cached()), positions = positions}
end

---@param position LogPosition?
local function is_in_log(name, position)
    if position == nil then
        return false
    end
    local entry = log.index():get({name, position[1]})
    return entry ~= nil and entry[AT] == position[2]
end

-- True if no entry between a position and the first one of the log is missing.
---@param position LogPosition?
local function is_followed_by_log(name, position)
    return is_in_log(name, position) or (position ~= nil and log.index():min(name)[NUMBER] == position[1] + 1)
end

-- True if the log begins before the start of a task. So does that of a shard which has joined since, and has all its changes.
---@param start EachStart
local function reaches_back_to(name, start)
    local first = log.index():min(name)
    return first[AT] <= start.at or (first[NUMBER] == 1 and start.positions[get_shard_name()] == nil)
end

-- Marks the rows of one batch of the log. Returns true if further entries follow.
---@param request LaterRowsRequest
---@param traversal Traversal
local function read_log(request, traversal, space)
    local position = traversal.position or request.start.positions[get_shard_name()]
    local after = 0
    if is_followed_by_log(space.name, position) then
        after = position[1]
    else
        traversal.has_gap = true
        traversal.is_lost = traversal.is_lost or not reaches_back_to(space.name, request.start)
    end

    for _, entry in ipairs((log.read(space.name, after, BATCH))) do
        -- Without its position, the start is only known by the clock.
        local is_later = not traversal.has_gap or entry[AT] > request.start.at
        if is_later and entry[KIND] == 'reset' and entry[NUMBER] > 1 then
            traversal.is_lost = true
        end
        local is_addition = entry[KIND] == 'change' and entry[PREVIOUS] == nil and entry[ROW] ~= nil
        if is_addition and is_later then
            mark(request.id, traversal, space, entry[ROW])
        end
        after = entry[NUMBER]
        traversal.position = {entry[NUMBER], entry[AT]}
    end
    return after < log.last(space.name)[NUMBER]
end

local function has_marks(id)
    local last = storage.later_rows().index[0]:max({id})
    return last ~= nil and last.key ~= HEADER
end

-- Returns the indexes of the marked rows of a request, from 0.
---@param request LaterRowsRequest
local function list_marked(request, space)
    local marked = {}
    if not has_marks(request.id) then
        return marked
    end

    for i, row_id in ipairs(request.rows) do
        local key = history.encode_id(space, row_id)
        if key ~= nil and storage.later_rows():get({request.id, hash_key(key)}) ~= nil then
            table.insert(marked, i - 1)
        end
    end
    return marked
end

-- Tells which of some rows are later. From the first call on, the writes of the task mark their rows. With `is_behind`, the reply is
-- incomplete, and the gateway repeats the request. Only the first reply with `is_lost` has `has_new_gap`.
---@param request LaterRowsRequest
function later_rows.find(request)
    local space = spaces.catalog(request.hash):find(request.space)
    if space == nil then
        return validation.refuse('the space %s', request.space)
    end
    local traversal = read_traversal(request.id) or {max_id = request.max_id, expires_at = 0}
    local earlier = table.copy(traversal)
    -- A release can have renamed the space.
    traversal.space = space.name

    local is_recorded = recorder.position(space.name) ~= nil
    local is_behind = request.start ~= nil and is_recorded and read_log(request, traversal, space)

    local expires_at = task_clock.latest() + (request.start ~= nil and KEEP_WITH_START_MS or KEEP_MS)
    local has_changed = traversal.position ~= earlier.position or traversal.space ~= earlier.space
    if has_changed or expires_at > traversal.expires_at + RENEWAL_MS then
        traversal.expires_at = expires_at
        store_traversal(request.id, traversal)
    end
    return {
        later = list_marked(request, space), is_behind = is_behind, is_recorded = is_recorded,
        has_new_gap = traversal.is_lost == true and not earlier.is_lost, is_lost = traversal.is_lost, has_marks = has_marks(request.id),
    }
end

-- Lets the marks of a task expire now.
---@param request {id: string}
function later_rows.release(request)
    local traversal = read_traversal(request.id)
    if traversal ~= nil then
        store_traversal(request.id, {space = traversal.space, max_id = traversal.max_id, expires_at = 0})
    end
    return {}
end

---@param traversal Traversal?
local function has_expired(traversal)
    return traversal ~= nil and traversal.expires_at <= task_clock.now()
end

local function find_expired_id()
    local index = storage.later_rows().index[0]
    local header = index:min()
    while header ~= nil and not has_expired(header.traversal) do
        header = index:select({header.task_id}, {iterator = 'GT', limit = 1})[1]
    end
    return header and header.task_id
end

-- Removes one batch of expired marks, in a transaction of its own. Returns true if more can have expired.
function later_rows.sweep()
    local marks = storage.later_rows()
    local id = marks and find_expired_id()
    if id == nil then
        return false
    end

    write_gate.pass_or_raise()
    box.begin({txn_isolation = 'read-committed'})
    if has_expired(read_traversal(id)) then
        -- The task of a failed row can ask again, and must then read the log from the start.
        later_rows.release({id = id})
        -- Backwards, so that the header is removed last.
        for _, row in ipairs(marks:select({id}, {iterator = 'REQ', limit = sweeper.BATCH})) do
            marks:delete({id, row.key})
        end
    end
    leadership.commit()
    return true
end

return later_rows
