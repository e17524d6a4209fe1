-- Writes the entries of the indexes of words (catalog/word_indexes.lua): in each transaction that changes a row, from any client,
-- and in the background for the rows that are older than an index. vshard moves a bucket by such transactions, too.
local fibers = require('replicaset.fibers')
local garbage = require('records.storage.garbage')
local leadership = require('replicaset.leadership')
local triggers = require('records.catalog.triggers')
local vshard = require('records.catalog.vshard')
local word_indexes = require('records.catalog.word_indexes')
local words = require('records.values.words')

local word_entries = {
    -- For storage/sweeper.lua.
    idle_pause = 0.1,
}

-- Of one transaction in the background: about 3 ms of Tarantool's thread. It always has whole rows.
local MAX_ROWS, MAX_ENTRIES = 100, 500
-- Of memtx. The rest is left for writes.
local MAX_MEMORY_SHARE = 0.9
-- The rows that vshard moves in one transaction, in place of 1,000: each can have hundreds of words.
local ROWS_PER_MOVE = 50

-- Returns the number of new entries.
local function update(index, previous, row)
    local fields, added = index.definition.fields, 0
    local before, after = previous and words.text_of(fields, previous) or '', row and words.text_of(fields, row) or ''
    if before == after then
        return 0
    end
    local key, had, has = word_indexes.key_of_row(index, row or previous), words.keys_of(before), words.keys_of(after)
    for word in pairs(had) do
        if not has[word] then
            index.space:delete(word_indexes.entry_of(index, word, key))
        end
    end
    for word in pairs(has) do
        if not had[word] then
            index.space:replace(word_indexes.entry_of(index, word, key))
            added = added + 1
        end
    end
    return added
end

-- The result of word_indexes.all() that has its triggers.
local attached = {}

local function attach()
    local all = word_indexes.all()
    if all == attached then
        return
    end
    for name in pairs(attached) do
        triggers.set_indexer(name, nil)
    end
    for name in pairs(all) do
        triggers.set_indexer(name, function(previous, row)
            for _, index in ipairs(word_indexes.all()[name] or {}) do
                update(index, previous, row)
            end
        end)
    end
    attached = all
    vshard.limit_transactions(next(all) and ROWS_PER_MOVE)
end

local function attach_when_changed(previous, row)
    local space = box.space[(row or previous).id]
    if space ~= nil and space.name:startswith(word_indexes.PREFIX) then
        fibers.start('word_triggers', attach)
    end
end

local index_trigger
-- Asks the leader to look at the schema again.
local ensure_again

-- Sets the triggers, on every node: any can lead next.
function word_entries.configure(on_outdated)
    ensure_again = on_outdated
    index_trigger = index_trigger or box.space._index:on_replace(attach_when_changed)
    attach()
end

-- {name of an index -> the key of the last row that it has for sure}. Replaced, so that a batch in flight changes nothing.
local progress = {}

-- For a new index or a new term.
function word_entries.start_over()
    progress = {}
end

function word_entries.lacks_memory()
    local slab = box.slab.info()
    return slab.arena_used > MAX_MEMORY_SHARE * slab.quota_size
end

local function fill_batch(index)
    local known, count = progress, 0
    local last = known[index.name]
    -- Sees the writes that wait for their quorum: they have not added the words that a row had before.
    box.begin({txn_isolation = 'read-committed', is_sync = true})
    triggers.skip_all()
    local rows = box.space[index.definition.space]:select(last, {iterator = 'GT', limit = MAX_ROWS})
    for _, row in ipairs(rows) do
        if count < MAX_ENTRIES then
            count, last = count + update(index, nil, row), row
        end
    end
    if #rows == 0 then
        box.space._schema:replace({index.name})
    end
    leadership.commit()
    known[index.name] = rows[1] and word_indexes.key_of_row(index, last)
    garbage.collect_after(2 * count + #rows)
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
function word_entries.is_filling()
    return find_index(is_incomplete) ~= nil and not word_entries.lacks_memory()
end

local was_outdated = false

function word_entries.sweep()
    attach()
    if next(attached) == nil or not leadership.may_write() or word_indexes.stored_term() ~= leadership.led_terms() then
        return false
    end
    local index = find_index(is_incomplete)
    local is_outdated = find_index(word_indexes.is_truncated) ~= nil or (index ~= nil and word_entries.lacks_memory())
    if is_outdated and not was_outdated then
        ensure_again()
    end
    was_outdated = is_outdated
    if index ~= nil and not is_outdated then
        fill_batch(index)
        return true
    end
    return false
end

return word_entries
