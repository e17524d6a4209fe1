-- Enters words in the background, on the leader: those that storage/word_entries.lua has postponed, and those of the rows that
-- are older than their index. It is a job of storage/sweeper.lua.
local fiber = require('fiber')
local garbage = require('records.storage.garbage')
local leadership = require('replicaset.leadership')
local msgpack = require('msgpack')
local slices = require('records.storage.slices')
local triggers = require('records.catalog.triggers')
local word_entries = require('records.storage.word_entries')
local word_indexes = require('records.catalog.word_indexes')
local words = require('records.values.words')

local backlog = {idle_pause = 0.1}

-- Of one transaction.
local MAX_ROWS, MAX_ENTRIES = 50, 500
-- Of memtx, for a new index. The rest is left for writes.
local MAX_MEMORY_SHARE = 0.9
-- Seconds after an allocation has failed. Fragments can leave no room below that share.
local MEMORY_PAUSE = 10

-- {name of an index -> {last_key, job}} of the confirmed transactions. Replaced, so that one in flight changes nothing.
local progress = {}
-- Asks the leader to look at the schema again.
local ensure_again
local lacks_memory_until = 0

function backlog.configure(on_outdated)
    ensure_again = on_outdated
    word_entries.start()
end

-- For a new index or a new term.
function backlog.start_over()
    progress = {}
end

function backlog.lacks_memory()
    local slab = box.slab.info()
    return slab.arena_used > MAX_MEMORY_SHARE * slab.quota_size or fiber.clock() < lacks_memory_until
end

-- Runs step(index, source, state) in a transaction. It can change `state`.
local function commit(index, step)
    local known = progress
    local state = table.copy(known[index.name] or {})
    -- Sees the writes that wait for their quorum: they have not added the words that a row had before.
    box.begin({txn_isolation = 'read-committed', is_sync = true})
    triggers.skip_all()
    local done, err = pcall(step, index, box.space[index.definition.space], state)
    if not done then
        lacks_memory_until = type(err) == 'cdata' and err.type == 'OutOfMemory' and fiber.clock() + MEMORY_PAUSE or 0
        error(err, 0)
    end
    leadership.commit()
    known[index.name] = state
    garbage.collect_after(MAX_ENTRIES)
end

-- {word -> true to add it, false to remove it}
local function changes_of(former, text)
    local changes = words.keys_of(text)
    for word in pairs(words.keys_of(former)) do
        changes[word] = changes[word] or false
    end
    return changes
end

-- A long text takes several transactions. Its job starts again if the row or its entry has changed meanwhile.
local function catch_up(index, source, state)
    local space, left = index.space, MAX_ENTRIES
    local slice = slices.start()
    for _, entry in ipairs(space:select(word_indexes.PENDING, {limit = MAX_ROWS})) do
        local key = word_indexes.key_of_entry(index, entry)
        local row = source:get(key)
        local text = row and words.text_of(index.definition.fields, row) or ''
        local id = msgpack.encode({entry, text})
        local job = state.job and state.job.id == id and state.job or {changes = changes_of(entry[index.width + 1] or '', text)}
        for word, is_added in next, job.changes, job.last_word do
            (is_added and space.replace or space.delete)(space, word_indexes.entry_of(index, word, key))
            left = left - 1
            if left == 0 then
                state.job = {id = id, changes = job.changes, last_word = word}
                return
            end
        end
        space:delete(word_indexes.entry_of(index, word_indexes.PENDING, key))
        state.job = nil
        if slice:is_over() then
            return
        end
    end
end

local function fill(index, source, state)
    local rows = source:select(state.last_key, {iterator = 'GT', limit = MAX_ROWS})
    if #rows == 0 then
        box.space._schema:replace({index.name})
    end
    for _, row in ipairs(rows) do
        state.last_key = word_indexes.key_of_row(index, row)
        if not word_entries.update(index, nil, row) then
            break
        end
    end
end

local function find_index(is_wanted)
    for _, list in pairs(word_indexes.all()) do
        for _, index in ipairs(list) do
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

-- True until all indexes are complete, or cannot be completed.
function backlog.is_filling()
    return find_index(is_incomplete) ~= nil and not backlog.lacks_memory()
end

local was_outdated = false

function backlog.sweep()
    word_entries.attach()
    if next(word_indexes.all()) == nil or not leadership.may_write() or word_indexes.stored_term() ~= leadership.led_terms() then
        return false
    end
    local behind, incomplete = find_index(word_indexes.has_pending), find_index(is_incomplete)
    local is_outdated = find_index(word_indexes.is_truncated) ~= nil or (incomplete ~= nil and backlog.lacks_memory())
    if is_outdated and not was_outdated then
        ensure_again()
    end
    was_outdated = is_outdated
    local index = behind or not is_outdated and incomplete
    if index then
        commit(index, behind and catch_up or fill)
    end
    return index and true or false
end

return backlog
