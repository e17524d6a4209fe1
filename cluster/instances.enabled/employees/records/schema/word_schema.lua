-- Creates and drops the word indexes for full-text search, on the leader. A word index is a separate space whose entries are a word
-- and the primary key of a row (catalog/word_indexes.lua). storage/word_backlog.lua fills it. Each exported function is idempotent.
local attempts = require('records.schema.attempts')
local catalog = require('records.catalog.catalog')
local internal_spaces = require('records.storage.internal_spaces')
local leadership = require('replicaset.leadership')
local log = require('log')
local problems = require('records.declaration.problems')
local spaces = require('records.catalog.spaces')
local word_backlog = require('records.storage.word_backlog')
local word_indexes = require('records.catalog.word_indexes')
local write_pause = require('records.storage.write_pause')

local word_schema = {}

local NO_MEMORY = 'its full-text index is incomplete, so `search` scans: raise memtx.memory'

local function run_in_transaction(change)
    box.begin({is_sync = true})
    change()
    leadership.commit()
end

local function mark_incomplete(name)
    run_in_transaction(function() word_indexes.mark_incomplete(name) end)
end

local function drop_word_index(name)
    local indexed_name = box.space[name]:format()[1].definition.space
    log.info('Dropping %s', name)
    mark_incomplete(name)

    -- Writes to the indexed space also write to the word index, so they must wait during the drop. If the indexed space is gone, the
    -- writes to the word index itself are paused instead.
    local paused_name = box.space[indexed_name] and indexed_name or name
    write_pause.alter(paused_name, function() box.space[name]:drop() end)
end

local function create_word_index(name, definition)
    local format = {{name = 'word', type = 'string', definition = definition}}
    local key_parts = box.space[definition.space].index[0].parts
    local can_hash_key = #key_parts == 1 and word_indexes.IS_PLAIN[key_parts[1].type]
    -- Each part is {position, type}: first the word, then the primary key of the indexed space.
    local parts = {{1, 'string'}}
    for i, part in ipairs(key_parts) do
        table.insert(parts, {i + 1, part.type, collation = part.collation})
    end

    log.info('Building %s', name)
    mark_incomplete(name)
    word_backlog.start_over()
    local space = internal_spaces.create(name, {format = format})
    run_in_transaction(function()
        space:create_index('word', {parts = parts})
        if can_hash_key then
            space:create_index('entry', {parts = parts, type = 'hash'})
        end
    end)
end

-- Returns {name of an index -> {space, definition}} for the declaration of this node, and for each one that gateways can still have.
local function collect_wanted_indexes()
    local declarations = {spaces.declared()}
    for _, declaration in ipairs(spaces.other_declarations()) do
        local bound = catalog.bind(declaration)
        table.insert(declarations, bound)
    end

    local wanted = {}
    for _, declared_spaces in ipairs(declarations) do
        for _, space in pairs(declared_spaces) do
            local name, definition = word_indexes.define(space)
            if name ~= nil and wanted[name] == nil then
                wanted[name] = {space = space, definition = definition}
            end
        end
    end
    return wanted
end

-- Creates the missing indexes, and drops the indexes that no declaration needs. Appends failures to the list `found_problems`.
function word_schema.ensure(found_problems)
    local wanted = collect_wanted_indexes()
    for _, name in ipairs(word_indexes.names()) do
        if wanted[name] == nil then
            drop_word_index(name)
        end
    end

    for name, index in pairs(wanted) do
        local is_created = box.space[name] ~= nil and box.space[name].index[0] ~= nil
        if not is_created then
            attempts.run(found_problems, index.space, nil, name, function() create_word_index(name, index.definition) end)
        elseif not word_indexes.is_complete(name) and word_backlog.lacks_memory() then
            table.insert(found_problems, problems.new(index.space, nil, NO_MEMORY))
        end
    end
end

return word_schema
