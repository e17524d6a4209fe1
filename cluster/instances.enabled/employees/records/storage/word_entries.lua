-- Keeps the word indexes for full-text search (catalog/word_indexes.lua) current. An entry of such an index is a word and the primary
-- key of a row. Triggers update the entries in each transaction that changes a row, from any client, including vshard when it moves a
-- bucket. If a transaction has too much text, its further rows are only marked as pending, for storage/word_backlog.lua.
local fibers = require('replicaset.fibers')
local triggers = require('records.catalog.triggers')
local word_indexes = require('records.catalog.word_indexes')
local words = require('records.values.words')

local word_entries = {}

-- The most bytes of old and new text that one transaction indexes itself. They take about 10 ms of Tarantool's thread. Indexing a
-- mutation of 2 MiB at once would stop the heartbeats of the leader.
local MAX_BYTES = 10000

local counted_transaction_id
local counted_bytes = 0

-- Adds to the bytes of text in the open transaction, and returns their total.
local function add_transaction_bytes(bytes)
    local id = triggers.transaction_id()
    if id ~= counted_transaction_id then
        counted_bytes = 0
    end
    counted_transaction_id = id
    counted_bytes = counted_bytes + bytes
    return counted_bytes
end

local function replace_with_extra_field(index, entry, value)
    -- An update operation of Tarantool: '!' inserts a field, and -1 means at the end.
    index.space:replace(box.tuple.new(entry):update({{'!', -1, value}}))
end

local function mark_stale(index, key)
    local entry = word_indexes.build_entry(index, word_indexes.STALE, key)
    local stored_entry = index.handle:get(entry)
    local earlier_losses = stored_entry and stored_entry[index.width + 1] or 0
    replace_with_extra_field(index, entry, earlier_losses + 1)
end

-- Gives a row a PENDING entry. An extra field at its end collects the former texts of the row, whose words must be removed later.
-- `row` is nil if the row was removed.
local function mark_pending(index, key, old_text, row)
    local entry = word_indexes.build_entry(index, word_indexes.PENDING, key)
    local stored_entry = index.handle:get(entry)
    local earlier_texts = stored_entry and stored_entry[index.width + 1] or ''
    if pcall(replace_with_extra_field, index, entry, earlier_texts .. old_text) then
        return
    end

    -- There is no room for the former texts, so storage/word_backlog.lua must search the index for their words.
    if row == nil then
        -- A removal must succeed even if the memory is full.
        pcall(mark_stale, index, key)
    else
        mark_stale(index, key)
        index.space:replace(entry)
    end
end

local function replace_words(index, key, old_text, new_text)
    local old_words = words.collect_keys(old_text)
    local new_words = words.collect_keys(new_text)
    for word in pairs(old_words) do
        if not new_words[word] then
            index.space:delete(word_indexes.build_entry(index, word, key))
        end
    end
    for word in pairs(new_words) do
        if not old_words[word] then
            index.space:replace(word_indexes.build_entry(index, word, key))
        end
    end
end

-- Updates the entries for a changed row, in the open transaction. `previous` is nil for a new row, and `row` is nil for a removed
-- row. Returns false if the row was only marked as pending.
function word_entries.update(index, previous, row)
    local fields = index.definition.fields
    local old_text = previous and words.text_of(fields, previous) or ''
    local new_text = row and words.text_of(fields, row) or ''
    if old_text == new_text then
        return true
    end

    local key = word_indexes.extract_row_key(index, row or previous)
    local total_bytes = add_transaction_bytes(#old_text + #new_text)
    if total_bytes > MAX_BYTES then
        mark_pending(index, key, old_text, row)
        return false
    end
    replace_words(index, key, old_text, new_text)
    return true
end

-- The result of word_indexes.all() for which the triggers are set. That function returns the same table until the schema changes.
local attached_indexes = {}

-- Sets a trigger on each space that has a word index, and removes it from the other spaces. Idempotent.
function word_entries.attach()
    local indexes_by_space = word_indexes.all()
    if indexes_by_space == attached_indexes then
        return
    end

    for space_name in pairs(attached_indexes) do
        triggers.set_indexer(space_name, nil)
    end
    for space_name in pairs(indexes_by_space) do
        triggers.set_indexer(space_name, function(previous, row)
            for _, index in ipairs(word_indexes.all()[space_name] or {}) do
                word_entries.update(index, previous, row)
            end
        end)
    end
    attached_indexes = indexes_by_space
end

-- A trigger on the system space `_index`: sets the triggers again when a word index is created or dropped.
local function attach_when_changed(previous, row)
    local space_id = (row or previous).id
    local space = box.space[space_id]
    if space ~= nil and space.name:startswith(word_indexes.PREFIX) then
        fibers.start('word_triggers', word_entries.attach)
    end
end

local index_trigger

-- Sets all triggers. Runs on every node, because any node can be the next leader. The triggers stay even if the role stops: the
-- leader has recorded that it keeps the indexes current for its whole term (schema/word_schema.lua).
function word_entries.start()
    if index_trigger == nil then
        index_trigger = box.space._index:on_replace(attach_when_changed)
    end
    word_entries.attach()
end

return word_entries
