-- The indexes for `search`. Each is a space of its own, because MVCC allows no multikey index. An entry is a key of
-- values/words.lua, followed by the primary key of a row. Entries only find candidates, so one too many is harmless.
-- A row whose words are not entered yet has one entry PENDING, which makes it a candidate of every search.
--
-- The format of such a space has its definition, {space, space_id, truncations, fields}; a field is {number, default}. Every leader
-- keeps all stored indexes current (storage/word_entries.lua), whatever its config.yaml says. An older version does not, so each
-- leader stores its term (schema/word_schema.lua): after a leader that has not, no index is valid.
--
-- An index is {name, definition, space, key_definition, key_number, handle, width, by_entry}. indexes.open() borrows its entries.
local binding = require('records.catalog.binding')
local digest = require('digest')
local fun = require('fun')
local indexes = require('records.catalog.indexes')
local json = require('json')
local leadership = require('replicaset.leadership')
local ownership = require('records.catalog.ownership')

local word_indexes = {
    -- `_schema` has the name of each index that is complete.
    PREFIX = 'records.words.',
    -- In `_schema`: the term of the last leader that has kept the indexes.
    TERM = 'records_words_term',
    -- No text has this key. Such an entry can end in the former texts of its row.
    PENDING = '',
    -- Types of primary keys that Lua does not change, and whose equal values have equal hashes.
    IS_PLAIN = {unsigned = true, integer = true, string = true, uuid = true},
}

local function truncations_of(space_id)
    return (box.space._truncate:get(space_id) or {})[2] or 0
end

-- The name and the definition of the index that a bound space needs, or nil. The spaces of other programs are scanned.
function word_indexes.define(space)
    local existing = box.space[space.name]
    if space.search == nil or existing == nil or existing.index[0] == nil or ownership.is_existing(space) then
        return nil
    end
    local definition = {space = space.name, space_id = existing.id, truncations = truncations_of(existing.id), fields = {}}
    local parts = {}
    for i, field in ipairs(space.search) do
        definition.fields[i] = {number = field.number, default = field.default}
        parts[i] = json.encode({field.number, field.default})
    end
    table.sort(parts)
    local hash = digest.sha1_hex(json.encode({existing.id, definition.truncations, parts}))
    return ('%s%s.%s'):format(word_indexes.PREFIX, space.name, hash:sub(1, 8)), definition
end

-- The names of all, also of those that are not usable.
function word_indexes.names()
    return box.space._space.index.name:pairs(word_indexes.PREFIX, {iterator = 'GE'}):map(function(row) return row.name end)
        :take_while(function(name) return name:startswith(word_indexes.PREFIX) end):totable()
end

local function describe(name)
    local space = box.space[name]
    local definition = space and space.index[0] and space:format()[1].definition
    local source = definition and box.space[definition.space]
    local primary = source and source.id == definition.space_id and source.index[0]
    return primary and {
        name = name, definition = definition, space = space, key_definition = indexes.definition_of(primary),
        key_number = #primary.parts == 1 and word_indexes.IS_PLAIN[primary.parts[1].type] and primary.parts[1].fieldno,
        handle = space.index[0], width = #space.index[0].parts, by_entry = space.index[1] or space.index[0],
        is_borrowing = indexes.CAN_BORROW,
    }
end

-- A hash index is four times as fast at this: the entries of a common word are scattered over the memory.
function word_indexes.has(index, word, key)
    return indexes.has(index.by_entry, word_indexes.entry_of(index, word, key))
end

-- For these three, a primary key is one plain value, or else a tuple: Lua would change other types, but tuples take three times as long.
function word_indexes.key_of_row(index, row)
    return index.key_number and row[index.key_number] or index.key_definition:extract_key(row)
end

-- Also returns the word.
function word_indexes.key_of_entry(index, entry)
    local word, first = box.tuple.slice(entry, 0, 2)
    return index.key_number and first or (#entry > index.width and entry:transform(-1, 1) or entry):transform(1, 1), word
end

function word_indexes.entry_of(index, word, key)
    return index.key_number and {word, key} or key:update({{'!', 1, word}})
end

-- The result of all(), and the version of the schema that it is from.
local cached, version

-- {stored name of a space -> list of its indexes}. A space has several during a release.
function word_indexes.all()
    if version ~= binding.schema_version() then
        local found = {}
        for _, name in ipairs(word_indexes.names()) do
            local index = describe(name)
            if index then
                found[index.definition.space] = {index, unpack(found[index.definition.space] or {})}
            end
        end
        cached, version = found, binding.schema_version()
    end
    return cached
end

function word_indexes.stored_term()
    return (box.space._schema:get(word_indexes.TERM) or {})[2]
end

-- False if a leader has written without keeping the indexes. A follower cannot tell before the new leader has stored its term.
function word_indexes.are_valid()
    local stored, last, previous = word_indexes.stored_term(), leadership.led_terms()
    return stored ~= nil and (stored == last or (stored == previous and not box.info.ro))
end

function word_indexes.is_complete(name)
    return box.space._schema:get(name) ~= nil
end

function word_indexes.has_pending(index)
    return index.handle:select(word_indexes.PENDING, {limit = 1})[1] ~= nil
end

-- True if the index has the entries of rows that were removed without a trigger.
function word_indexes.is_truncated(index)
    return truncations_of(index.definition.space_id) ~= index.definition.truncations
end

local function has_field(index, wanted)
    return fun.any(function(field) return field.number == wanted.number and field.default == wanted.default end, index.definition.fields)
end

-- An index that has all words of these fields now, or nil.
function word_indexes.find(space, fields)
    for _, index in ipairs(word_indexes.all()[space.name] or {}) do
        local has_all = fun.all(function(field) return has_field(index, field) end, fields)
        if has_all and word_indexes.is_complete(index.name) and word_indexes.are_valid() then
            return index
        end
    end
    return nil
end

return word_indexes
