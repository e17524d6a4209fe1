-- Keeps a removal, and a write that refers to its row from another bucket, from both succeeding.
-- src/records/store/sharded/announcer.ts explains the mechanism.
--
-- The leader numbers the announcements that it gets, and remembers the latest number for each row. A token names a leader and its
-- latest number. All this is only in memory: whatever a leader cannot know, it answers by refusing the token.
local buckets = require('records.catalog.buckets')
local clock = require('clock')
local digest = require('digest')
local fiber = require('fiber')
local leadership = require('replicaset.leadership')
local spaces = require('records.catalog.spaces')
local uuid = require('uuid')
local validation = require('records.values.validation')
local values = require('records.values.values')

local announcements = {
    -- The code of the rejection. It is never stored as an outcome.
    OUTDATED = 'FINDINGS_OUTDATED',
}

---@alias RowSet table<integer, true> By hash_row().
---@alias AnnouncementKind 'references'|'removals'

---@class AnnouncementToken
---@field leader string
---@field number integer

---@class Announced What a write has announced to other shards, as its sender gives it.
---@field references {space: string, id: any}[] The rows to which it stores a reference.
---@field removals {space: string, id: any}[] The rows that it removes.
---@field token AnnouncementToken? Of the shard that gets the write, from before the announcement.

---@class RowClaim The rows of one write.
---@field references RowSet
---@field removals RowSet
---@field unannounced RowSet The referenced rows that only this shard knows of. The write itself adds or removes them.
---@field token AnnouncementToken?

---@class AnnouncedRows The rows of one kind, in two generations. Each maps the hash of a row to the number of its latest announcement.
---@field current table<integer, integer>
---@field size integer Of `current`.
---@field previous table<integer, integer>
---@field previous_until integer The highest number in `previous`.
---@field forgotten_until integer Announcements up to this number can be missing.
---@field running table<RowClaim, true> The writes of this kind that have passed verify(), and have not ended.

local CALL_KEYS = validation.set({'op', 'hash', 'references', 'removals'})
local ANNOUNCED_KEYS = validation.set({'references', 'removals', 'token'})
local NONE = {}
local OPPOSITE = {references = 'removals', removals = 'references'}
-- Rows in a generation: 1.5 MB. Even the fastest import needs half a second to announce as many, and a write needs its token for
-- milliseconds.
local GENERATION_SIZE = 50000
-- Seconds. The gateway retries until the deadline of its request.
local WAIT_TIMEOUT = 1
local RUNNING = {status = 'not_applied', code = 'TRY_AGAIN', message = 'Another write for the same row is not confirmed yet'}

local process_id = uuid.str()
local last_number = 0
local write_ended = fiber.cond()
---@type table<integer, integer> By bucket, the number of its latest arrival.
local arrivals = {}
-- The count of the writes that have ended without a confirmation, and how many of them are known to be decided by now.
local unconfirmed_count, decided_count = 0, 0

---@return AnnouncedRows
local function new_announced_rows()
    return {current = {}, size = 0, previous = {}, previous_until = 0, forgotten_until = 0, running = {}}
end

---@type table<AnnouncementKind, AnnouncedRows>
local by_kind = {references = new_announced_rows(), removals = new_announced_rows()}

-- Changes with each election and each restart.
local function name_leader()
    return process_id .. ' ' .. leadership.term()
end

-- Equal for all spellings of an id, and for all names of a space. A collision only makes a write try again.
local function hash_row(space, stored_id)
    local key = values.key_of(space.key, {[space.key[1].number] = stored_id})
    return digest.crc32(space.name .. ' ' .. (key or ''))
end

---@return RowSet
local function parse_rows(given, catalog)
    local rows = {}
    for _, row in ipairs(given) do
        local space = catalog.declared[catalog.stored_names[row.space]]
        if space == nil then
            validation.refuse('the space %s', row.space)
        else
            rows[hash_row(space, space.key[1].type.parse(row.id))] = true
        end
    end
    return rows
end

---@return RowClaim
local function parse_claim(given, catalog)
    local references, removals = parse_rows(given.references, catalog), parse_rows(given.removals, catalog)
    local unannounced = {}
    -- A write that refers to a row and removes it would otherwise be refused for its own announcement.
    for row in pairs(removals) do
        unannounced[row] = references[row]
        references[row] = nil
    end
    return {references = references, removals = removals, unannounced = unannounced, token = given.token}
end

--- Parses the key `announced` of a write or an undo. Aborts like validation.refuse().
---@param given Announced
---@return RowClaim
function announcements.parse(given, catalog)
    validation.check_keys(given, ANNOUNCED_KEYS, 'what a write has announced')
    return parse_claim(given, catalog)
end

---@param announced AnnouncedRows
---@param rows RowSet
local function remember(announced, rows)
    if announced.size >= GENERATION_SIZE then
        announced.forgotten_until, announced.previous_until = announced.previous_until, last_number
        announced.previous, announced.current, announced.size = announced.current, {}, 0
    end
    last_number = last_number + 1
    for row in pairs(rows) do
        if announced.current[row] == nil then
            announced.size = announced.size + 1
        end
        announced.current[row] = last_number
    end
end

-- True if one of the rows was announced after a number, or can have been.
---@param announced AnnouncedRows
---@param rows RowSet
local function has_any_after(announced, rows, number)
    for row in pairs(rows) do
        if (announced.current[row] or announced.previous[row] or announced.forgotten_until) > number then
            return true
        end
    end
    return false
end

--- Must be called after a bucket has left its former shard, and before this shard serves it. That shard has got its announcements.
function announcements.note_arrival(bucket)
    last_number = last_number + 1
    arrivals[bucket] = last_number
end

---@param claim RowClaim
---@param held table<integer, true>
local function is_outdated(claim, held)
    local token = claim.token
    if token == nil or token.leader ~= name_leader() then
        return true
    end
    for bucket in pairs(held) do
        if (arrivals[bucket] or 0) > token.number then
            return true
        end
    end
    return has_any_after(by_kind.removals, claim.references, token.number)
        or has_any_after(by_kind.references, claim.removals, token.number)
end

--- Raises a rejection if the opposite of a write can have been announced since its token. Otherwise later announcements wait until
--- finish(). Each attempt at the transaction must call this.
---@param claim RowClaim
---@param held table<integer, true> The buckets of the write.
function announcements.verify(claim, held)
    if is_outdated(claim, held) then
        error({status = 'rejected', code = announcements.OUTDATED, shard = buckets.shard_name()}, 0)
    end
    for kind, announced in pairs(by_kind) do
        announced.running[claim] = next(claim[kind]) ~= nil or nil
    end
end

--- Returns the claim of a write that has announced nothing.
---@return RowClaim
function announcements.new_claim()
    return {references = {}, removals = {}, unannounced = {}}
end

--- Adds a reference to a row whose id the write has just generated.
---@param claim RowClaim
function announcements.add_unannounced(claim, space, stored_id)
    claim.unannounced[hash_row(space, stored_id)] = true
end

--- Announces, just before the commit, the references that the sender of a write could not. Their targets are on this shard, but the
--- bucket of a referring row can move away before a removal that has not found that row is applied.
---@param claim RowClaim
function announcements.announce_here(claim)
    if next(claim.unannounced) ~= nil then
        remember(by_kind.references, claim.unannounced)
        by_kind.references.running[claim] = true
    end
end

--- Lets the announcements go on that wait for a write.
---@param claim RowClaim
---@param ending {is_decided: boolean} False if the transaction can still commit.
function announcements.finish(claim, ending)
    by_kind.references.running[claim], by_kind.removals.running[claim] = nil, nil
    if not ending.is_decided then
        unconfirmed_count = unconfirmed_count + 1
    end
    write_ended:broadcast()
end

---@param rows RowSet
---@param other RowSet
local function intersects(rows, other)
    for row in pairs(rows) do
        if other[row] then
            return true
        end
    end
    return false
end

-- Returns the running writes that do the opposite of an announcement to one of its rows.
---@param announcement RowClaim
---@return RowClaim[]
local function list_opposite_writes(announcement)
    local found = {}
    for kind, opposite in pairs(OPPOSITE) do
        local rows = announcement[kind]
        for claim in pairs(next(rows) ~= nil and by_kind[opposite].running or NONE) do
            if intersects(claim[opposite], rows) or kind == 'removals' and intersects(claim.unannounced, rows) then
                table.insert(found, claim)
            end
        end
    end
    return found
end

-- Returns the reply and the writes to wait for. Nil on a node that was deposed while it has waited for its peers.
---@param announcement RowClaim
local function accept(announcement)
    if not leadership.may_write() then
        return nil
    end
    remember(by_kind.references, announcement.references)
    remember(by_kind.removals, announcement.removals)
    local reply = {status = 'ok', token = {leader = name_leader(), number = last_number}, buckets = buckets.readable().text}
    return {reply = reply, opposite_writes = list_opposite_writes(announcement)}
end

-- Returns false at the timeout.
---@param claims RowClaim[]
local function wait_for_writes(claims)
    local deadline = clock.monotonic() + WAIT_TIMEOUT
    for _, claim in ipairs(claims) do
        while by_kind.references.running[claim] or by_kind.removals.running[claim] do
            local time_left = deadline - clock.monotonic()
            if time_left <= 0 then
                return false
            end
            write_ended:wait(time_left)
        end
    end
    return true
end

-- Returns true when reads see each write that has ended without a confirmation, unless that write is lost. A linearizable read waits
-- for the synchronous queue.
local function wait_for_unconfirmed_writes()
    local count = unconfirmed_count
    if decided_count < count and leadership.read_linearizable(leadership.may_write, WAIT_TIMEOUT) then
        decided_count = math.max(decided_count, count)
    end
    return decided_count >= count
end

local function parse_call(request)
    validation.check_keys(request, CALL_KEYS, 'an announcement')
    if not buckets.is_on() then
        validation.explain('The config.yaml of this node has no sharding')
    end
    return parse_claim(request, spaces.catalog(request.hash))
end

--- The operation `announce`. After its reply, a write that does the opposite to one of its rows, with an earlier token, is either visible
--- to reads or will be refused. The reply has a new token, and the buckets for which this holds.
---@param request {hash: string?, references: table[], removals: table[]}
function announcements.serve(request)
    local announcement, refusal = validation.parse(parse_call, request)
    if announcement == nil then
        return refusal
    end
    local accepted, code, message = leadership.read_as_leader(function() return accept(announcement) end, WAIT_TIMEOUT)
    if accepted == nil then
        return {status = 'not_applied', code = code or 'READ_ONLY', message = message or leadership.NOT_LEADER}
    end
    return wait_for_writes(accepted.opposite_writes) and wait_for_unconfirmed_writes() and accepted.reply or RUNNING
end

return announcements
