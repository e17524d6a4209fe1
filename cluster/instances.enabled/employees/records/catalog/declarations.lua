-- Loads the stored declarations (releases/stored.lua), and keeps one record for each. Only follow_stored() drops a record.
-- catalog/spaces.lua explains what else a node remembers.
local declared_space = require('records.declaration.declared_space')
local layout = require('records.catalog.layout')
local storage = require('records.releases.storage')
local stored = require('records.releases.stored')

local declarations = {}

---@class LoadedDeclaration
---@field digest string
---@field parsed table<string, table> The spaces that this Tarantool can serve, by name: declaration/declared_space.lua.
---@field all table<string, table> Also the others.
---@field mistakes table[] The problems of the others.

--- The spaces that any declaration has, by their digests. Declarations share them, so all that is known about a space stays.
---@type table<string, table>
local shared_spaces = setmetatable({}, {__mode = 'v'})
---@type table<string, LoadedDeclaration>
local by_hash = {}
--- The declarations that the leader has removed last, by hash.
---@type table<string, LoadedDeclaration>
local removed = {}
--- The result of stored.list() at the last follow_stored().
---@type StoredEntry[]
local followed_list = {}

--- Loads a declaration, which need not be stored. Raises an error if it is not well formed.
---@param summary CompiledSummary
---@param sent_spaces table<string, {compiled: string}> Any other space must be stored.
---@param pause fun()? Called after each space. Can yield.
---@return LoadedDeclaration
function declarations.build(summary, sent_spaces, pause)
    local has_text_times = layout.has_text_times()
    local function build_key(name)
        return ('%s %s'):format(summary.digests[name], has_text_times)
    end

    -- All rows are read before the first pause, in which the leader can remove them.
    local loaded = {digest = summary.digest, parsed = {}, all = {}, mistakes = {}}
    local texts = {}
    for name, digest in pairs(summary.digests) do
        loaded.parsed[name] = shared_spaces[build_key(name)]
        loaded.all[name] = loaded.parsed[name]
        if loaded.parsed[name] == nil then
            texts[name] = sent_spaces[name] and sent_spaces[name].compiled or storage.read_compiled(digest)
        end
    end

    for name, text in pairs(texts) do
        local space, found = declared_space.load(text, has_text_times)
        if #found == 0 then
            -- Another fiber can have loaded the space during a pause.
            space = shared_spaces[build_key(name)] or space
            shared_spaces[build_key(name)] = space
            loaded.parsed[name] = space
        end
        loaded.all[name] = space
        table.move(found, 1, #found, #loaded.mistakes + 1, loaded.mistakes)
        if pause ~= nil then
            pause()
        end
    end
    return loaded
end

--- True if load() has nothing to do.
---@param entry StoredEntry
function declarations.is_loaded(entry)
    local loaded = by_hash[entry.hash]
    return loaded ~= nil and loaded.digest == entry.compiled.digest
end

--- Returns a stored declaration.
---@param entry StoredEntry
---@param pause fun()? Called after each space that was not loaded yet. Can yield.
---@return LoadedDeclaration
function declarations.load(entry, pause)
    if not declarations.is_loaded(entry) then
        by_hash[entry.hash] = declarations.build(entry.compiled, {}, pause)
    end
    return by_hash[entry.hash]
end

--- Returns the spaces of a declaration that the leader has removed last, or nil.
---@param hash string
---@return table<string, table>?
function declarations.find_removed(hash)
    return removed[hash] and removed[hash].parsed
end

--- Makes the records match the stored declarations. Returns true if these have changed.
---@return boolean
function declarations.follow_stored()
    if followed_list == stored.list() then
        return false
    end
    followed_list = stored.list()

    local newly_removed = {}
    for hash, loaded in pairs(by_hash) do
        if not stored.has(hash) then
            newly_removed[hash] = loaded
            by_hash[hash] = nil
        end
    end
    if next(newly_removed) ~= nil then
        removed = newly_removed
    end
    -- A declaration cannot be read after its removal.
    for _, entry in ipairs(followed_list) do
        declarations.load(entry)
    end
    return true
end

return declarations
