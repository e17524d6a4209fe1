-- Completes the word indexes for full-text search (catalog/word_indexes.lua) in the background, on the leader. An entry of such an
-- index is a word and the primary key of a row. There are three kinds of work:
--
-- 1. Pending rows. A write with too much text adds only one entry with the word PENDING, which also has the former text of the row.
-- 2. Rows that are older than their index. The index is incomplete until all of these rows are indexed.
-- 3. Stale rows. If the former text of a row had no room, an entry with the word STALE says so. Each word of the index is then tried.
local fiber = require('fiber')
local fun = require('fun')
local garbage = require('records.storage.garbage')
local leadership = require('replicaset.leadership')
local msgpack = require('msgpack')
local row_progress = require('records.storage.row_progress')
local slices = require('records.storage.slices')
local triggers = require('records.catalog.triggers')
local word_entries = require('records.storage.word_entries')
local word_indexes = require('records.catalog.word_indexes')
local words = require('records.values.words')
local yield_points = require('records.values.yield_points')

-- A job of storage/sweeper.lua, which calls sweep(), and waits `idle_pause` seconds when nothing is left to do.
local MIN_IDLE_PAUSE = 0.1
local backlog = {idle_pause = MIN_IDLE_PAUSE, is_bulk = true}
-- Each sweep looks at all indexes, and so the next one waits this many seconds for each indexed space.
local IDLE_PAUSE_PER_SPACE = 0.02
local MAX_IDLE_PAUSE = 1

-- The limits of one transaction.
local MAX_ROWS = 50
local MAX_ENTRIES = 500
-- A new index is filled only while memtx uses less than this share of its memory. The rest is left for writes.
local MAX_MEMORY_SHARE = 0.9
-- The seconds for which filling stops after an allocation has failed. Fragmentation can cause that even below MAX_MEMORY_SHARE.
local MEMORY_PAUSE = 10

--- The work on one pending row. A long text takes several transactions.
---@class PendingRowTask
---@field id string Changes if the text of the row or its PENDING entry changes.
---@field changes table<string, boolean>? True for each word to add, and false for each word to remove.
---@field texts {former: string, present: string}? Until `changes` is computed.
---@field last_word string? The last key of `changes` that is done.

--- The removal of the former words of one stale row.
---@class StaleRowTask
---@field entry table The STALE entry, as it was when the task began.
---@field last_word string The last word of the index that is done.
---@field text string? The text of the row in the last transaction.
---@field kept_words table<string, true>? The words of that text. Nil until they are computed.

---@class WordIndexProgress
---@field last_key any The primary key of the last older row that was indexed.
---@field unfinished_task PendingRowTask?
---@field stale_task StaleRowTask?
---@field last_stale_key any The primary key of the last stale row that was done.

---@type table<string, WordIndexProgress> The progress of the committed transactions, by the name of the index.
local progress_by_index = {}
-- The election term in which that progress was made.
local term_of_progress
local request_schema_check
local was_blocked = false
local lacks_memory_until = 0

-- Starts keeping the indexes current. `on_blocked` must make the leader check the schema again: it is called when an index must be
-- rebuilt, or cannot be completed for lack of memory.
function backlog.configure(on_blocked)
    request_schema_check = on_blocked
    word_entries.start()
end

-- Forgets all progress. Needed for a new index, and in a new election term.
function backlog.start_over()
    progress_by_index = {}
end

-- True if too little memory is left to fill a new index.
function backlog.lacks_memory()
    local slab = box.slab.info()
    return slab.arena_used > MAX_MEMORY_SHARE * slab.quota_size or fiber.clock() < lacks_memory_until
end

-- Returns {word -> true} for the words of `text`, and {word -> false} for the words that only `former_text` has, in one table.
local function compute_word_changes(former_text, text)
    local changes = words.collect_keys(text)
    for word in pairs(words.collect_keys(former_text)) do
        yield_points.pass()
        if changes[word] == nil then
            changes[word] = false
        end
    end
    return changes
end

-- Splits the long texts for which the tasks of an index are waiting. A transaction of this job may not yield, so it cannot do that.
---@param progress WordIndexProgress
local function split_long_texts(progress)
    local task = progress.unfinished_task
    if task ~= nil and task.changes == nil then
        task.changes = compute_word_changes(task.texts.former, task.texts.present)
        task.texts = nil
    end
    local stale_task = progress.stale_task
    if stale_task ~= nil and stale_task.kept_words == nil then
        stale_task.kept_words = words.collect_keys(stale_task.text)
    end
end

-- Runs step(index, indexed_space, progress) in a transaction. The changes that it makes to `progress` are kept only after the commit.
local function run_in_transaction(index, step)
    -- If start_over() replaces the table during the commit, the outdated progress goes into the discarded table.
    local progress_table = progress_by_index
    local progress = table.copy(progress_table[index.name] or {})

    -- The step must see the writes that wait for their quorum. Such a write has indexed only the difference between the old and the
    -- new text of its row. If the step read the old text, it would add words that the row no longer has.
    box.begin({txn_isolation = 'read-committed', is_sync = true})
    -- Only index entries change, so the triggers for the change log and for indexing have nothing to do.
    triggers.skip_all()
    local succeeded, err = pcall(step, index, box.space[index.definition.space], progress)
    if not succeeded then
        local is_out_of_memory = type(err) == 'cdata' and err.type == 'OutOfMemory'
        lacks_memory_until = is_out_of_memory and fiber.clock() + MEMORY_PAUSE or 0
        error(err, 0)
    end
    leadership.commit()

    yield_points.run_with_yields(split_long_texts, progress)
    progress_table[index.name] = progress
    garbage.collect_after(MAX_ENTRIES)
end

-- Returns the task for a PENDING entry and its row, which is nil if it was removed. The unfinished task is resumed only if neither
-- the entry nor the text has changed.
local function resume_or_create_task(index, entry, row, unfinished_task)
    local text = row and words.text_of(index.definition.fields, row) or ''
    local id = msgpack.encode({entry, text})
    if unfinished_task and unfinished_task.id == id then
        return unfinished_task
    end
    local former_text = entry[index.width + 1] or ''
    if #former_text + #text > words.LONG_BYTES then
        return {id = id, texts = {former = former_text, present = text}}
    end
    return {id = id, changes = compute_word_changes(former_text, text)}
end

-- Replaces PENDING entries with the words of their rows, up to the limits of one transaction.
local function index_pending_rows(index, indexed_space, progress)
    local entries_left = MAX_ENTRIES
    local slice = slices.start()
    for _, pending_entry in ipairs(index.space:select(word_indexes.PENDING, {limit = MAX_ROWS})) do
        local key = word_indexes.split_entry(index, pending_entry)
        local row = indexed_space:get(key)
        local task = resume_or_create_task(index, pending_entry, row, progress.unfinished_task)
        if task.changes == nil then
            progress.unfinished_task = task
            return
        end

        -- Iterates like pairs(), but begins after `last_word`.
        for word, is_added in next, task.changes, task.last_word do
            local entry = word_indexes.build_entry(index, word, key)
            if is_added then
                index.space:replace(entry)
            else
                index.space:delete(entry)
            end
            entries_left = entries_left - 1
            if entries_left == 0 then
                progress.unfinished_task = {id = task.id, changes = task.changes, last_word = word}
                return
            end
        end

        index.space:delete(word_indexes.build_entry(index, word_indexes.PENDING, key))
        progress.unfinished_task = nil
        if slice:is_over() then
            return
        end
    end
end

-- Indexes the next rows that are older than the index. If no row is left, marks the index as complete by a row in `_schema`.
local function index_older_rows(index, indexed_space, progress)
    local rows = indexed_space:select(progress.last_key, {iterator = 'GT', limit = MAX_ROWS})
    if #rows == 0 then
        box.space._schema:replace({index.name})
    end
    for _, row in ipairs(rows) do
        progress.last_key = word_indexes.extract_row_key(index, row)
        row_progress.add(1)
        local is_indexed = word_entries.update(index, nil, row)
        if not is_indexed then
            -- The transaction has reached its limit of text, and the row is pending now.
            break
        end
    end
end

-- Returns the task for the next stale row, or nil. The rows take turns, because a row that keeps changing can stay stale.
local function create_stale_task(index, last_key)
    local entry
    if last_key ~= nil then
        entry = index.space:select(word_indexes.build_entry(index, word_indexes.STALE, last_key), {iterator = 'GT', limit = 1})[1]
    end
    if entry == nil or entry[1] ~= word_indexes.STALE then
        entry = index.space:select(word_indexes.STALE, {limit = 1})[1]
    end
    return entry and {entry = entry, last_word = word_indexes.STALE}
end

-- Removes the STALE entry of a finished task, unless the row has lost another text since the task began.
local function unmark_stale_row(index, task, key)
    local entry = word_indexes.build_entry(index, word_indexes.STALE, key)
    local stored_entry = index.space:get(entry)
    if stored_entry ~= nil and stored_entry[index.width + 1] == task.entry[index.width + 1] then
        index.space:delete(entry)
    end
end

-- Removes the entries of a stale row for the next words of the index, except for the words that the row has now.
local function remove_stale_words(index, indexed_space, progress)
    local task = table.copy(progress.stale_task) or create_stale_task(index, progress.last_stale_key)
    if task == nil then
        return
    end
    progress.stale_task = task

    local key = word_indexes.split_entry(index, task.entry)
    local row = indexed_space:get(key)
    local text = row and words.text_of(index.definition.fields, row) or ''
    if text ~= task.text then
        task.text = text
        task.kept_words = nil
        return
    end

    local slice = slices.start()
    for _ = 1, MAX_ENTRIES do
        local next_entry = index.space:select(task.last_word, {iterator = 'GT', limit = 1})[1]
        if next_entry == nil then
            unmark_stale_row(index, task, key)
            progress.stale_task = nil
            progress.last_stale_key = key
            return
        end
        task.last_word = next_entry[1]
        if not task.kept_words[task.last_word] then
            index.space:delete(word_indexes.build_entry(index, task.last_word, key))
        end
        if slice:is_over() then
            return
        end
    end
end

local function find_index(is_wanted)
    for _, space_indexes in pairs(word_indexes.all()) do
        for _, index in ipairs(space_indexes) do
            if is_wanted(index) then
                return index
            end
        end
    end
    return nil
end

local function is_incomplete(index)
    return not word_indexes.is_complete(index.name)
end

-- True while an index is incomplete, and there is enough memory to fill it.
function backlog.is_filling()
    return find_index(is_incomplete) ~= nil and not backlog.lacks_memory()
end

-- Runs at most one transaction, for pending rows first. Returns true if it has run one, so that more work may be due.
function backlog.sweep()
    word_entries.attach()
    local has_indexes = next(word_indexes.all()) ~= nil
    if not has_indexes or not leadership.may_write() then
        return false
    end
    if term_of_progress ~= leadership.term() then
        term_of_progress = leadership.term()
        backlog.start_over()
    end

    local pause = IDLE_PAUSE_PER_SPACE * fun.length(word_indexes.all())
    backlog.idle_pause = math.min(math.max(MIN_IDLE_PAUSE, pause), MAX_IDLE_PAUSE)

    local pending_index = find_index(word_indexes.has_pending)
    local incomplete_index = find_index(is_incomplete)
    local needs_rebuild = find_index(word_indexes.is_truncated) ~= nil
    local is_blocked = needs_rebuild or (incomplete_index ~= nil and backlog.lacks_memory())
    if is_blocked and not was_blocked then
        request_schema_check()
    end
    was_blocked = is_blocked

    if pending_index ~= nil then
        run_in_transaction(pending_index, index_pending_rows)
        return true
    elseif incomplete_index ~= nil and not is_blocked then
        run_in_transaction(incomplete_index, index_older_rows)
        return true
    end

    local stale_index = find_index(word_indexes.has_stale)
    if stale_index ~= nil then
        run_in_transaction(stale_index, remove_stale_words)
    end
    return stale_index ~= nil
end

return backlog
