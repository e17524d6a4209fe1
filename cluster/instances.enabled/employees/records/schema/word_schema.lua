-- Creates and drops the indexes of words (catalog/word_indexes.lua), on the leader. storage/word_backlog.lua fills them.
-- Each function is idempotent.
local attempts = require('records.schema.attempts')
local internal_spaces = require('records.storage.internal_spaces')
local leadership = require('replicaset.leadership')
local log = require('log')
local problems = require('records.declaration.problems')
local spaces = require('records.catalog.spaces')
local word_backlog = require('records.storage.word_backlog')
local word_indexes = require('records.catalog.word_indexes')
local write_pause = require('records.storage.write_pause')

local word_schema = {}

local NO_MEMORY = 'its index of words is incomplete, so `search` scans: raise memtx.memory'

local function commit(change)
    box.begin({is_sync = true})
    change(box.space._schema)
    leadership.commit()
end

local function drop(name)
    local source = box.space[name]:format()[1].definition.space
    log.info('Dropping %s', name)
    commit(function(marks) marks:delete(name) end)
    write_pause.alter(box.space[source] and source or name, function() box.space[name]:drop() end)
end

local function create(name, definition)
    local format, parts = {{name = 'word', type = 'string', definition = definition}}, {{1, 'string'}}
    for i, part in ipairs(box.space[definition.space].index[0].parts) do
        parts[i + 1] = {i + 1, part.type, collation = part.collation}
    end
    log.info('Building %s', name)
    commit(function(marks) marks:delete(name) end)
    word_backlog.start_over()
    local space = internal_spaces.create(name, {format = format})
    commit(function()
        space:create_index('word', {parts = parts})
        if #parts == 2 and word_indexes.IS_PLAIN[parts[2][2]] then
            space:create_index('entry', {parts = parts, type = 'hash'})
        end
    end)
end

local function store_term()
    local term = leadership.led_terms()
    if word_indexes.stored_term() ~= term then
        word_backlog.start_over()
        commit(function(marks) marks:replace({word_indexes.TERM, term}) end)
    end
end

-- The first step of a leader: if it fails before, the next one builds all indexes again.
function word_schema.take_over()
    local names = word_indexes.names()
    for _, name in ipairs(word_indexes.are_valid() and {} or names) do
        drop(name)
    end
    if #names > 0 then
        store_term()
    end
end

-- An index stays for as long as a gateway can have its declaration. Adds problems to `found`.
function word_schema.ensure(found)
    -- Other nodes can have led during the earlier steps.
    word_schema.take_over()
    local wanted = {}
    for _, catalog in ipairs({{declared = spaces.declared()}, unpack(spaces.other_catalogs())}) do
        for _, space in pairs(catalog.declared) do
            local name, definition = word_indexes.define(space)
            if name ~= nil then
                wanted[name] = wanted[name] or {space = space, definition = definition}
            end
        end
    end
    for _, name in ipairs(word_indexes.names()) do
        if wanted[name] == nil then
            drop(name)
        end
    end
    for name, each in pairs(wanted) do
        if box.space[name] == nil or box.space[name].index[0] == nil then
            store_term()
            attempts.run(found, each.space, nil, name, function() create(name, each.definition) end)
        elseif not word_indexes.is_complete(name) and word_backlog.lacks_memory() then
            table.insert(found, problems.new(each.space, nil, NO_MEMORY))
        end
    end
end

return word_schema
