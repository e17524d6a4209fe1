-- Keeps one record for each declaration that this node serves: that of its config.yaml, and the stored ones (releases/stored.lua).
-- Only follow_stored() drops a record. catalog/spaces.lua explains what else a node remembers.
local declaration = require('records.declaration.declaration')
local layout = require('records.catalog.layout')
local own_file = require('records.releases.own_file')
local stored = require('records.releases.stored')

local declarations = {}

---@class KeptDeclaration: ParseResult
---@field variant string? The variant that was parsed. Nil if the declaration is stored without one.

--- The declaration of config.yaml.
---@type KeptDeclaration
local own = {parsed = {}, is_flawless = false}
---@type table<string, KeptDeclaration>
local by_hash = {}
--- The declarations that the leader has removed last, by hash.
---@type table<string, KeptDeclaration>
local removed = {}
--- The result of stored.list() at the last follow_stored().
---@type StoredEntry[]
local followed_list = {}
--- A release plans, validates and applies the same declaration in a row.
---@type ParseResult
local last_parse = {parsed = {}, is_flawless = false}

--- Like declaration.parse(). The spaces that this node declares alike are shared, so all that is known about them stays.
---@param pause fun()? Called after each space. Can yield.
function declarations.parse(given, pause)
    local parsed, mistakes = declaration.parse(given, layout.has_text_times(), {earlier = {own, last_parse}, pause = pause})
    last_parse = {parsed = parsed, is_flawless = #mistakes == 0}
    return parsed, mistakes
end

--- Sets the declaration of config.yaml, after own_file.configure().
---@param parsed table<string, table>
---@param mistakes table[]
function declarations.configure(parsed, mistakes)
    own = {parsed = parsed, is_flawless = #mistakes == 0, variant = own_file.variant}
    -- The next release needs this declaration as an earlier one. A mistake can be in the initial rows, which are not stored.
    if #mistakes == 0 then
        by_hash[own_file.hash] = own
    end
end

--- True if load() would not have to parse.
---@param hash string
function declarations.is_loaded(hash)
    return by_hash[hash] ~= nil
end

--- Returns the parsed spaces of a stored declaration, by name. The first call parses them.
---@param hash string
---@param pause fun()? Called after each parsed space. Can yield.
---@return table<string, table>
function declarations.load(hash, pause)
    if by_hash[hash] == nil then
        local variant = stored.find_entry(hash).variant
        local parsed, mistakes = declarations.parse(stored.read(hash), pause)
        -- A request can have loaded the declaration during a pause.
        by_hash[hash] = by_hash[hash] or {parsed = parsed, is_flawless = #mistakes == 0, variant = variant}
    end
    return by_hash[hash].parsed
end

--- Returns the parsed spaces of a declaration that the leader has removed last, or nil.
---@param hash string
---@return table<string, table>?
function declarations.find_removed(hash)
    return removed[hash] and removed[hash].parsed
end

local function remember_removed()
    local newly_removed = {}
    for _, entry in ipairs(followed_list) do
        if not stored.has(entry.hash) then
            newly_removed[entry.hash] = by_hash[entry.hash]
        end
    end
    if next(newly_removed) ~= nil then
        removed = newly_removed
    end
end

-- Drops each record that is neither stored nor that of config.yaml. Returns true if one is stored with another variant by now.
local function drop_outdated()
    local has_other_variant = false
    for hash, kept in pairs(by_hash) do
        local entry = stored.find_entry(hash)
        local is_replaced = entry ~= nil and entry.variant ~= nil and entry.variant ~= kept.variant
        if hash ~= own_file.hash and (entry == nil or is_replaced) then
            by_hash[hash] = nil
            has_other_variant = has_other_variant or is_replaced
        end
    end
    return has_other_variant
end

---@param list StoredEntry[]
local function join_hashes(list)
    local hashes = {}
    for i, entry in ipairs(list) do
        hashes[i] = entry.hash
    end
    return table.concat(hashes, ' ')
end

-- The declaration of this node counts as the newest even before it is stored, so its addition changes nothing.
local function has_other_order()
    local before = join_hashes(followed_list)
    local now = join_hashes(stored.list())
    return now ~= before and now ~= before .. ' ' .. own_file.hash
end

--- Makes the records match the stored declarations. Returns true if these have changed in a way that matters for catalogs.
---@return boolean
function declarations.follow_stored()
    remember_removed()
    local has_other_variant = drop_outdated()
    local has_changed = has_other_variant or has_other_order()
    followed_list = stored.list()
    -- A declaration cannot be read after its removal.
    for _, entry in ipairs(followed_list) do
        if entry.hash ~= own_file.hash then
            declarations.load(entry.hash)
        end
    end
    return has_changed
end

return declarations
