-- Fills the copy of a space in short transactions, on the leader. See rebuild.lua. A job of storage/sweeper.lua.
local copy = require('records.rebuild.copy')
local failures = require('records.rebuild.failures')
local fiber = require('fiber')
local garbage = require('records.storage.garbage')
local indexes = require('records.catalog.indexes')
local leadership = require('replicaset.leadership')
local memory = require('records.rebuild.memory')
local mirror = require('records.rebuild.mirror')
local progress = require('records.rebuild.progress')
local row_progress = require('records.storage.row_progress')
local slices = require('records.storage.slices')
local transient_errors = require('replicaset.transient_errors')

local copier = {idle_pause = 0.05, is_bulk = true}

-- The limits of one transaction, besides a slice of CPU time. The slice does not cover the commit, whose time grows with the bytes.
local MAX_ROWS = 1000
local MAX_BYTES = 2 ^ 20

local NO_MEMORY = 'memtx.memory is nearly full, and clients need the rest; raise it'

local request_pass = function() end

---@param on_end fun() Must make the leader check the schema again. Called when the copy is complete, or has failed.
function copier.configure(on_end)
    request_pass = on_end
end

--- False if the copy can lack a write, or its source has been altered.
function copier.is_valid()
    local definition = copy.find()
    if definition == nil or not mirror.is_attached_to(definition.space_name) then
        return false
    end
    local state = copy.read_state()
    -- Each leader that mirrors stores its term.
    local has_missed_leader = state ~= nil and not leadership.is_latest_or_predecessor(state.term)
    return not has_missed_leader and definition.source_digest == copy.digest_source(definition.space_name)
end

--- True if the copy has the same rows as its source.
function copier.is_complete()
    local state = copy.read_state()
    return state ~= nil and state.is_at_end == true and #state.missed_keys == 0 and copier.is_valid()
end

function copier.drop_copy()
    copy.begin()
    copy.drop()
    leadership.commit()
    -- The next rebuild can have begun during the commit.
    if copy.find() == nil then
        mirror.detach()
    end
end

local function fail(space_name, err)
    local is_out_of_memory = type(err) == 'cdata' and err.type == 'OutOfMemory'
    local message = 'its rebuild has stopped: ' .. (is_out_of_memory and NO_MEMORY or failures.describe(err))
    -- The record keeps a pass from starting again, so it comes first, unless only the drop makes room for it.
    local is_recorded = pcall(failures.record, space_name, message)
    box.rollback()
    copier.drop_copy()
    if not is_recorded then
        failures.record(space_name, message)
    end
    request_pass()
end

--- Runs a transaction of a rebuild, and returns true if it has succeeded. An error ends the rebuild, unless it is transient.
---@param space_name string
---@param transaction fun()
function copier.attempt(space_name, transaction)
    ---@type boolean, any
    local succeeded, err = pcall(transaction)
    fiber.testcancel()
    if succeeded then
        return true
    end
    box.rollback()
    -- A batch takes milliseconds, so it exceeds the fiber slice only if the whole process has stalled.
    local is_transient = type(err) == 'cdata' and (transient_errors[err.code] ~= nil or err.type == 'FiberSliceIsExceeded')
    if not is_transient and leadership.may_write() then
        fail(space_name, err)
    end
    return false
end

---@param state CopyState
local function copy_missed_rows(source, state, write_row)
    for _, key in ipairs(state.missed_keys) do
        local row = source:get(key)
        if row ~= nil then
            write_row(row)
        end
    end
    state.missed_keys = {}
end

---@param state CopyState
local function copy_next_rows(source, state, write_row)
    local primary = {handle = source.index[0], is_borrowing = indexes.CAN_BORROW}
    local slice = slices.start()
    local max_count = state.row_count + MAX_ROWS
    local bytes = 0
    for row in indexes.open(primary, state.last_key or {}, {iterator = 'GT'}) do
        write_row(row)
        state.row_count = state.row_count + 1
        bytes = bytes + row:bsize()
        if state.row_count == max_count or bytes >= MAX_BYTES or slice:is_over() then
            state.last_key = indexes.definition_of(primary.handle):extract_key(row)
            return
        end
    end
    state.is_at_end = true
end

---@param definition CopyDefinition
local function copy_batch(definition)
    copy.begin()
    local state = copy.read_state()
    if state == nil or memory.is_short() then
        error(NO_MEMORY, 0)
    end
    local source = box.space[definition.space_name]
    local write_row = copy.create_writer(definition)
    local former_count = state.row_count
    copy_missed_rows(source, state, write_row)
    if not state.is_at_end then
        copy_next_rows(source, state, write_row)
    end
    state.term = leadership.led_terms()
    copy.write_state(state)
    leadership.commit()

    local copied_count = state.row_count - former_count
    row_progress.add(copied_count)
    progress.note(state)
    garbage.collect_after(copied_count)
    if state.is_at_end then
        request_pass()
    end
end

-- Returns the optional index that has raised an error, or nil.
---@param definition CopyDefinition
local function find_violated_index(definition, err)
    if type(err) ~= 'cdata' or err.code ~= box.error.TUPLE_FOUND then
        return nil
    end
    for _, name in ipairs(definition.optional_indexes) do
        if err.index == name then
            return box.space[copy.NAME].index[name]
        end
    end
    return nil
end

-- Duplicates of a new unique key stay, and schema/contradictions.lua reports them after the rebuild.
---@param definition CopyDefinition
local function copy_batch_or_drop_index(definition)
    local succeeded, err = pcall(copy_batch, definition)
    if succeeded then
        return
    end
    box.rollback()
    local index = find_violated_index(definition, err)
    if index == nil then
        error(err, 0)
    end
    copy.begin()
    index:drop()
    leadership.commit()
end

local function has_work()
    if not leadership.info().writable or not copier.is_valid() then
        return false
    end
    return not copier.is_complete() or copy.read_state().term ~= leadership.led_terms() or memory.is_short()
end

--- Runs at most one transaction. Returns true if the next one should follow at once.
function copier.sweep()
    local definition = copy.find()
    if definition == nil or not has_work() then
        return false
    end
    return copier.attempt(definition.space_name, function() copy_batch_or_drop_index(definition) end)
end

return copier
