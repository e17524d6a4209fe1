-- Keeps the indexes of words (catalog/word_indexes.lua) current in each transaction that changes a row, from any client. vshard
-- moves a bucket by such transactions, too. What would take too long there is left to storage/word_backlog.lua.
local fibers = require('replicaset.fibers')
local triggers = require('records.catalog.triggers')
local word_indexes = require('records.catalog.word_indexes')
local words = require('records.values.words')

local word_entries = {}

-- Of the texts of one transaction, before and after. Their words take about 10 ms of Tarantool's thread; a mutation of 2 MiB
-- would stop the heartbeats of the leader.
local MAX_BYTES = 10000

-- The last transaction, and the bytes of its texts so far.
local transaction, spent = nil, 0

-- The former texts only tell which entries can go, so they are dropped if there is no room. A removal never fails.
local function postpone(index, key, before, row)
    local space, entry = index.space, word_indexes.entry_of(index, word_indexes.PENDING, key)
    local former = ((index.handle:get(entry) or {})[index.width + 1] or '') .. before
    if not pcall(space.replace, space, box.tuple.new(entry):update({{'!', -1, former}})) and row ~= nil then
        space:replace(entry)
    end
end

-- In the open transaction. Either row can be nil. Returns false if the words are postponed.
function word_entries.update(index, previous, row)
    local fields = index.definition.fields
    local before, after = previous and words.text_of(fields, previous) or '', row and words.text_of(fields, row) or ''
    if before == after then
        return true
    end
    local key, id = word_indexes.key_of_row(index, row or previous), triggers.transaction_id()
    transaction, spent = id, (id == transaction and spent or 0) + #before + #after
    if spent > MAX_BYTES then
        postpone(index, key, before, row)
        return false
    end
    local had, has = words.keys_of(before), words.keys_of(after)
    for word in pairs(had) do
        if not has[word] then
            index.space:delete(word_indexes.entry_of(index, word, key))
        end
    end
    for word in pairs(has) do
        if not had[word] then
            index.space:replace(word_indexes.entry_of(index, word, key))
        end
    end
    return true
end

-- The result of word_indexes.all() that has its triggers.
local attached = {}

-- Sets the triggers of the stored indexes. Idempotent.
function word_entries.attach()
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
                word_entries.update(index, previous, row)
            end
        end)
    end
    attached = all
end

local function attach_when_changed(previous, row)
    local space = box.space[(row or previous).id]
    if space ~= nil and space.name:startswith(word_indexes.PREFIX) then
        fibers.start('word_triggers', word_entries.attach)
    end
end

local index_trigger

-- On every node: any can lead next. The triggers stay if the role stops, because the term that it has stored still holds.
function word_entries.start()
    index_trigger = index_trigger or box.space._index:on_replace(attach_when_changed)
    word_entries.attach()
end

return word_entries
