-- Describes the word indexes, which serve full-text search. Each is a separate space, because MVCC allows no multikey index.
-- An entry is a word (values/words.lua), followed by the primary key of a row. Entries only find candidates, so a stale entry is
-- harmless. A row whose words are not indexed yet has one entry with the word PENDING, which makes it a candidate of every search.
-- A row that can have entries of unknown former words has one entry with the word STALE, which no search reads.
--
-- Every leader keeps all stored word indexes current (storage/word_entries.lua), also those that are no longer declared.
local binding = require('records.catalog.binding')
local digest = require('digest')
local fun = require('fun')
local indexes = require('records.catalog.indexes')
local json = require('json')
local ownership = require('records.catalog.ownership')
local space_identity = require('records.catalog.space_identity')

--- What a word index covers. It is stored in the format of the space that has the entries.
---@class WordIndexDefinition
---@field space string The stored name of the indexed space.
---@field space_id integer
---@field truncations integer How often the indexed space had been truncated when the index was created.
---@field fields {number: integer, default: string?}[] The indexed fields.

---@class WordIndex
---@field name string
---@field definition WordIndexDefinition
---@field space table The Tarantool space that has the entries.
---@field handle table The primary index of the entries, a tree.
---@field by_entry table The fastest index to look up one entry. A hash index, if there is one, is four times as fast as the tree.
---@field width integer The number of key fields in an entry, including the word.
---@field key_definition table Extracts the primary key from an indexed row.
---@field key_number integer|false|nil The position of the primary key in an indexed row, if the key is one field of a plain type.
---@field is_borrowing boolean True if indexes.open() returns bare pointers to entries, which the garbage collector need not free.

--- The primary key of an indexed row: a Lua value if the index has a `key_number`, and otherwise a tuple. Tuples take three times as
--- long, but preserve the types that a conversion to Lua would change.
---@alias RowKey any

local word_indexes = {
    -- The beginning of the name of each word index.
    PREFIX = 'records.words.',
    -- The word that marks a row as not indexed yet. Such an entry can have one more field, with the former text of its row.
    PENDING = '',
    -- The word that marks a row whose former text was lost. It sorts before all real words. Such an entry has one more field, which
    -- counts the losses.
    STALE = '\1',
    -- The plain types of primary keys: a conversion to Lua does not change them, and equal values have equal hashes.
    IS_PLAIN = {unsigned = true, integer = true, string = true, uuid = true},
}

-- The number of hexadecimal digits at the end of the name of an index.
local HASH_LENGTH = 8

-- Returns a name that changes with the definition, but not with the order of its fields.
local function build_name(definition)
    local encoded_fields = {}
    for i, field in ipairs(definition.fields) do
        encoded_fields[i] = json.encode({field.number, field.default})
    end
    table.sort(encoded_fields)
    local hash = digest.sha1_hex(json.encode({definition.space_id, definition.truncations, encoded_fields}))
    return ('%s%s.%s'):format(word_indexes.PREFIX, definition.space, hash:sub(1, HASH_LENGTH))
end

-- Returns the name and the definition of the word index that a bound space (catalog/binding.lua) needs, or nil if it needs no index.
-- The spaces of other programs get no index: a search scans them.
function word_indexes.define(space)
    local stored_space = box.space[space.name]
    local is_created = stored_space ~= nil and stored_space.index[0] ~= nil
    if space.search == nil or not is_created or ownership.is_existing(space) then
        return nil
    end

    local identity = space_identity.read(stored_space)
    local definition = {space = space.name, space_id = identity.id, truncations = identity.truncations, fields = {}}
    for i, field in ipairs(space.search) do
        definition.fields[i] = {number = field.number, default = field.default}
    end
    return build_name(definition), definition
end

-- Returns the names of all stored word indexes, including the unusable ones.
function word_indexes.names()
    local names = {}
    for _, row in box.space._space.index.name:pairs(word_indexes.PREFIX, {iterator = 'GE'}) do
        if not row.name:startswith(word_indexes.PREFIX) then
            break
        end
        table.insert(names, row.name)
    end
    return names
end

-- Returns the primary index of the indexed space. Returns nil if that space was dropped, even if another space has its name now.
local function find_source_primary(definition)
    local source = box.space[definition.space]
    if source == nil or space_identity.read(source).id ~= definition.space_id then
        return nil
    end
    return source.index[0]
end

---@return WordIndex? index Nil if the index is only partly created, or if the indexed space is gone.
local function load_index(name)
    local space = box.space[name]
    if space == nil or space.index[0] == nil then
        return nil
    end
    local definition = space:format()[1].definition
    local primary = definition and find_source_primary(definition)
    if not primary then
        return nil
    end

    local has_plain_key = #primary.parts == 1 and word_indexes.IS_PLAIN[primary.parts[1].type]
    return {
        name = name,
        definition = definition,
        space = space,
        handle = space.index[0],
        by_entry = space.index[1] or space.index[0],
        width = #space.index[0].parts,
        key_definition = indexes.definition_of(primary),
        key_number = has_plain_key and primary.parts[1].fieldno,
        is_borrowing = indexes.CAN_BORROW,
    }
end

-- Returns the RowKey of an indexed row.
function word_indexes.extract_row_key(index, row)
    if index.key_number then
        return row[index.key_number]
    end
    return index.key_definition:extract_key(row)
end

-- Returns the RowKey and the word of an entry.
function word_indexes.split_entry(index, entry)
    local word, first_key_part = box.tuple.slice(entry, 0, 2)
    if index.key_number then
        return first_key_part, word
    end

    -- transform(position, 1) returns a tuple without the field at that position.
    local has_extra_field = #entry > index.width
    if has_extra_field then
        entry = entry:transform(-1, 1)
    end
    return entry:transform(1, 1), word
end

-- Returns the entry for a word and a RowKey.
function word_indexes.build_entry(index, word, key)
    if index.key_number then
        return {word, key}
    end
    -- The operation '!' inserts a field.
    return key:update({{'!', 1, word}})
end

-- True if the index has an entry for this word and this RowKey.
function word_indexes.has(index, word, key)
    return indexes.has(index.by_entry, word_indexes.build_entry(index, word, key))
end

local function load_all_indexes()
    local by_space = {}
    for _, name in ipairs(word_indexes.names()) do
        local index = load_index(name)
        if index then
            local space_name = index.definition.space
            by_space[space_name] = by_space[space_name] or {}
            table.insert(by_space[space_name], 1, index)
        end
    end
    return by_space
end

local cached_indexes
local cached_schema_version

-- Returns {stored name of a space -> list of its word indexes}: the same table until the schema changes. A space can have several
-- indexes during a release.
function word_indexes.all()
    if cached_schema_version ~= binding.schema_version() then
        cached_indexes = load_all_indexes()
        cached_schema_version = binding.schema_version()
    end
    return cached_indexes
end

-- True if all rows that are older than the index have been indexed. `_schema` then has a row with the name of the index.
function word_indexes.is_complete(name)
    return box.space._schema:get(name) ~= nil
end

-- Keeps searches from using an index. Must run in a transaction.
function word_indexes.mark_incomplete(name)
    box.space._schema:delete(name)
end

-- True if the index has a PENDING entry.
function word_indexes.has_pending(index)
    return index.handle:select(word_indexes.PENDING, {limit = 1})[1] ~= nil
end

-- True if the index has a STALE entry.
function word_indexes.has_stale(index)
    return index.handle:select(word_indexes.STALE, {limit = 1})[1] ~= nil
end

-- True if the indexed space was truncated. That runs no trigger, so the index still has the entries of the removed rows.
function word_indexes.is_truncated(index)
    return space_identity.read(box.space[index.definition.space]).truncations ~= index.definition.truncations
end

local function covers_field(index, wanted)
    for _, field in ipairs(index.definition.fields) do
        if field.number == wanted.number and field.default == wanted.default then
            return true
        end
    end
    return false
end

-- Returns a complete index that covers all of these fields, or nil.
function word_indexes.find(space, fields)
    for _, index in ipairs(word_indexes.all()[space.name] or {}) do
        local covers_all = fun.all(function(field) return covers_field(index, field) end, fields)
        if covers_all and word_indexes.is_complete(index.name) then
            return index
        end
    end
    return nil
end

return word_indexes
