-- Serves the lists of custom code that are too large for the transaction of a write, in which no other write can commit.
--
--   put off    The transaction meets such a list, goes on to its last read, and is rolled back.
--   watched    A watch (changes/watches.lua) begins to list the changes of the spaces of the list. If the list follows steps, the
--              transaction runs once more, only to show the watch what these steps change.
--   answered   The list is read outside of a transaction, like any scan. Its moment shows the rows that those steps have left.
--   verified   The transaction runs again, and takes that answer, unless a change in the watch concerns the list
--              (write/list_dependencies.lua).
--
-- So the transaction takes a time that depends on the changes during the scan, and not on the rows. The node keeps nothing between calls.
local binding = require('records.catalog.binding')
local clock = require('clock')
local fibers = require('replicaset.fibers')
local indexes = require('records.catalog.indexes')
local leadership = require('replicaset.leadership')
local list_dependencies = require('records.write.list_dependencies')
local long_read_queue = require('records.read.long_read_queue')
local long_reads = require('records.storage.long_reads')
local moments = require('records.moments.moments')
local msgpack = require('msgpack')
local queries = require('records.read.queries')
local serializable_reads = require('records.read.serializable_reads')
local watches = require('records.changes.watches')
local write_gate = require('records.storage.write_gate')
local yield_points = require('records.values.yield_points')

local large_reads = {}

---@class LargeRead
---@field read table As in write/repeated_reads.lua.
---@field space_names table<string, true>
---@field space_ids table<integer, true>
---@field own OwnStatements? What the steps before the read have changed. Nil until a watch has seen that.
---@field answer TransactionAnswer? Nil if the result does not fit into a reply.
---@field end_key any[]? The key of the last row of a full page.

---@class LargeReads The key `large_reads` of a write.
---@field put_off LargeRead[] Those of the current transaction.
---@field answered table<table, LargeRead> By the read.
---@field watch Watch?
---@field schema_version integer
---@field term integer

-- Ends a transaction that has put off reads. No gateway gets this reply.
local PUT_OFF = {status = 'not_applied', code = 'TRY_AGAIN', message = 'A large read has no answer yet'}
local OUTDATED = {status = 'not_applied', code = 'TRY_AGAIN', message = 'The leader or the schema has changed during a large read'}
local NO_STATEMENTS = {list = {}, count = 0}

--- Must be called at the start of each transaction that has reads.
---@param write Write
function large_reads.begin_transaction(write)
    local state = write.large_reads
    if state == nil then
        return
    end
    state.put_off = {}
    if state.watch ~= nil then
        state.watch:begin_transaction()
    end
end

--- Returns a function to call after a rollback to a savepoint that is made now, or nil.
---@param write Write
---@return function?
function large_reads.savepoint(write)
    local watch = write.large_reads and write.large_reads.watch
    return watch and watch:savepoint()
end

--- Leaves a read for later. The transaction must then call stop_if_put_off() before it commits or replies.
---@param write Write
---@param query Query
function large_reads.put_off(write, read, query)
    if write.large_reads == nil then
        write.large_reads = {put_off = {}, answered = {}, schema_version = binding.schema_version(), term = leadership.term()}
    end
    local large = {read = read, space_names = queries.list_spaces(query), space_ids = {}}
    for name in pairs(large.space_names) do
        large.space_ids[box.space[name].id] = true
    end
    local watch = write.large_reads.watch
    local step_count = read.step_count or 0
    if write.request.dry_run ~= nil then
        -- All reads of a dry run follow all its steps.
        step_count = #write.step.targets
    end
    if step_count == 0 then
        large.own = {}
    elseif watch ~= nil then
        large.own = watch:list_own(large.space_ids)
    end
    table.insert(write.large_reads.put_off, large)
end

--- Raises a reply that large_reads.run() expects, if the transaction has put off a read.
---@param write Write
function large_reads.stop_if_put_off(write)
    if write.large_reads ~= nil and write.large_reads.put_off[1] ~= nil then
        error(PUT_OFF, 0)
    end
end

--- Returns a read that was put off by an earlier transaction of the write, and has been answered since.
---@param write Write
---@return LargeRead?
function large_reads.find(write, read)
    return write.large_reads and write.large_reads.answered[read]
end

-- Makes a moment show the rows that the statements of a write have left.
---@param moment Moment
---@param own OwnStatements
local function show_own_rows(moment, own)
    for space_id, statements in pairs(own) do
        local definition = indexes.definition_of(box.space[space_id].index[0])
        local final = watches.list_final(statements)
        -- The first change of a position counts, so the latest statement is prepended last.
        for i = #final, 1, -1 do
            local statement = final[i]
            local stored = indexes.get(space_id, definition:extract_key(statement.row or statement.previous))
            if statement.row or stored then
                moment.views[space_id]:prepend({previous = statement.row, row = stored})
            end
        end
    end
end

---@param write Write
---@param large LargeRead
---@param moment Moment
local function answer_at(write, large, moment)
    show_own_rows(moment, large.own)
    local query = assert(serializable_reads.parse(large.read, {catalog = write.step.catalog, engine = 'memtx'}))
    query.moment = moment
    large.answer, large.end_key = serializable_reads.answer_large(query, write.expires_at)
end

---@param state LargeReads
local function check_conditions(state)
    if state.schema_version ~= binding.schema_version() or state.term ~= leadership.term() then
        error(OUTDATED, 0)
    end
end

---@param write Write
local function answer_put_off(write)
    local state = assert(write.large_reads)
    check_conditions(state)
    local space_ids = {}
    for _, large in ipairs(state.put_off) do
        for space_id in pairs(large.space_ids) do
            space_ids[space_id] = true
        end
    end
    state.watch = state.watch or watches.open()
    state.watch:add_spaces(space_ids)

    for _, large in ipairs(state.put_off) do
        if large.own ~= nil then
            long_reads.pause(long_read_queue.wait)
            check_conditions(state)
            local moment = moments.open(large.space_names)
            moments.run(moment, answer_at, write, large, moment)
            state.answered[large.read] = large
        end
    end
end

---@param write Write
local function answer_and_repeat(write, run)
    local reply = PUT_OFF
    while reply == PUT_OFF do
        long_read_queue.run(answer_put_off, write)
        local may_write = write_gate.pass({deadline = write.expires_at})
        if clock.monotonic() > write.expires_at then
            return serializable_reads.TIMED_OUT
        elseif not may_write then
            return {status = 'not_applied', code = 'READ_ONLY', message = 'This node may not write now'}
        end
        check_conditions(write.large_reads)
        reply = run(write)
    end
    return reply
end

--- Returns the reply of `run(write)`, which opens and ends transactions. Calls it again until no read is put off.
---@param write Write
---@param run fun(write: Write): table
function large_reads.run(write, run)
    local reply = run(write)
    if reply ~= PUT_OFF then
        return reply
    end
    local function close_watch()
        if write.large_reads.watch ~= nil then
            write.large_reads.watch:close()
        end
    end
    return table.copy(fibers.finally(close_watch, long_reads.catch_reply, answer_and_repeat, write, run))
end

-- Each large read compares the same statements, so the verdict is kept.
---@param earlier Statement
---@param present Statement
local function leave_same_row(earlier, present)
    if present.same_as ~= earlier and earlier.row and present.row and msgpack.encode(earlier.row) == msgpack.encode(present.row) then
        present.same_as = earlier
    end
    return present.same_as == earlier
end

---@param statement Statement?
local function read_key(definition, statement)
    return statement and msgpack.encode(definition:extract_key(statement.row or statement.previous))
end

-- True if the steps have now changed other rows than for the answer, in a way that concerns the list.
---@param depended Dependencies
local function have_steps_diverged(depended, space_id, earlier_statements, present_list)
    local definition
    for i = 1, math.max(earlier_statements.count, #present_list) do
        local earlier = i <= earlier_statements.count and earlier_statements.list[i] or nil
        local present = present_list[i]
        if not (earlier and present and leave_same_row(earlier, present)) then
            definition = definition or indexes.definition_of(box.space[space_id].index[0])
            if earlier and present and read_key(definition, earlier) == read_key(definition, present) then
                if depended:can_tell_apart(space_id, earlier.row, present.row) then
                    return true
                end
            elseif earlier and depended:can_tell_apart(space_id, earlier.previous, earlier.row) then
                return true
            elseif present and depended:can_tell_apart(space_id, present.previous, present.row) then
                return true
            end
        end
    end
    return false
end

---@param depended Dependencies
---@param large LargeRead
---@param watch Watch
local function is_concerned(depended, large, watch)
    for space_id in pairs(large.space_ids) do
        for _, statement in ipairs(watch.others[space_id]) do
            if depended:can_tell_apart(space_id, statement.previous, statement.row) then
                return true
            end
            yield_points.pass()
        end
        if have_steps_diverged(depended, space_id, large.own[space_id] or NO_STATEMENTS, watch.own[space_id]) then
            return true
        end
    end
    return false
end

--- True unless the open transaction would get the same answer as a large read has, in the fields that the code has used.
---@param write Write
---@param large LargeRead
---@param query Query The read, parsed in this transaction.
---@param used UsedFields?
function large_reads.is_outdated(write, large, query, used)
    local state = assert(write.large_reads)
    local watch = assert(state.watch)
    check_conditions(state)
    local depended = list_dependencies.of(query, {end_key = large.end_key, used = used})
    local is_outdated = fibers.finally(function() depended.meter:close() end, is_concerned, depended, large, watch)
    return is_outdated or watch.has_gap
end

return large_reads
