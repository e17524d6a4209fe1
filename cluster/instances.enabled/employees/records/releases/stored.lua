-- Keeps the declarations that gateways can have during a release. Each leader stores its declaration in the replicated key-value space
-- `_schema`, so that every node can serve it, whatever its own file says. Earlier declarations are removed when no node and no gateway
-- has them any more (schema/agreement.lua).
local hash = require('records.declaration.hash')
local leadership = require('replicaset.leadership')
local own_file = require('records.releases.own_file')
local variant = require('records.declaration.variant')

local stored = {}

-- The keys in `_schema` for the list of declarations, and for the last announced release.
local LIST_KEY = 'records_declarations'
local RELEASE_KEY = 'records_release'
-- Limits the list, which would grow with each release for as long as one host keeps an old file.
local MAX_DECLARATIONS = 10

-- Returns the key in `_schema` for one space of a declaration. A whole declaration could exceed the maximum size of a tuple.
local function build_space_key(declaration_hash, space_name)
    return ('records_declaration_%s_%s'):format(declaration_hash, space_name)
end

local function build_access_key(declaration_hash)
    return 'records_access_' .. declaration_hash
end

local function read_value(key)
    local row = box.space._schema:get(key)
    return row and row[2]
end

-- The row with the list, and its value. Each status poll needs the list, which has the names of all spaces.
local list_row
local decoded_list = {}

---@class StoredEntry
---@field hash string
---@field variant string?
---@field former_variants string[]? The variants that `variant` has replaced, the newest first.
---@field names string[] The names of the spaces.

--- Returns an entry for each stored declaration, oldest first. The result must not be changed.
---@return StoredEntry[]
function stored.list()
    local row = box.space._schema:get(LIST_KEY)
    if row ~= list_row then
        list_row = row
        decoded_list = row and row[2] or {}
    end
    return decoded_list
end

---@return StoredEntry?
function stored.find_entry(declaration_hash)
    for _, entry in ipairs(stored.list()) do
        if entry.hash == declaration_hash then
            return entry
        end
    end
    return nil
end

function stored.has(declaration_hash)
    return stored.find_entry(declaration_hash) ~= nil
end

-- True if the declaration with this hash was stored before the declaration of this node. Nil if neither of the two is stored.
function stored.is_older(declaration_hash)
    for _, entry in ipairs(stored.list()) do
        if entry.hash == declaration_hash then
            return true
        elseif entry.hash == own_file.hash then
            return false
        end
    end
    return nil
end

-- Returns the key `spaces` of a declaration as config.yaml had it. The hash must be stored.
function stored.read(declaration_hash)
    local declaration = {}
    for _, name in ipairs(stored.find_entry(declaration_hash).names) do
        local row = box.space._schema:get(build_space_key(declaration_hash, name))
        declaration[name] = row[2]
    end
    return declaration
end

-- Returns the key `access` of a stored declaration, or nil if its config.yaml had none.
---@param declaration_hash string
---@return table?
function stored.read_access(declaration_hash)
    return read_value(build_access_key(declaration_hash))
end

-- Stores the entries of `list` for which should_keep(entry, position) is true, and deletes the declarations of the other entries.
local function store_filtered_list(list, should_keep)
    local kept = {}
    for position, entry in ipairs(list) do
        if should_keep(entry, position) then
            table.insert(kept, entry)
        else
            for _, name in ipairs(entry.names) do
                box.space._schema:delete(build_space_key(entry.hash, name))
            end
            box.space._schema:delete(build_access_key(entry.hash))
        end
    end
    box.space._schema:replace({LIST_KEY, kept})
end

-- Replaces another variant that is stored under the hash of this node. Both have the same names of spaces, and the same `access`.
local function update_variant(former_variant)
    local list = table.deepcopy(stored.list())
    box.begin({is_sync = true})
    for name, space in pairs(hash.extract_essence(own_file.given)) do
        box.space._schema:replace({build_space_key(own_file.hash, name), space})
    end
    for _, entry in ipairs(list) do
        if entry.hash == own_file.hash then
            entry.variant = own_file.variant
            entry.former_variants = entry.former_variants or {}
            table.insert(entry.former_variants, 1, former_variant)
            entry.former_variants[MAX_DECLARATIONS] = nil
        end
    end
    box.space._schema:replace({LIST_KEY, list})
    leadership.commit()
end

-- Stores the declaration of this node, which must be the leader. Idempotent.
function stored.add_own()
    local existing = stored.find_entry(own_file.hash)
    if existing ~= nil then
        -- A declaration can be stored without its variant.
        local stored_variant = existing.variant or variant.compute(stored.read(existing.hash), existing.hash)
        if stored_variant ~= own_file.variant then
            update_variant(stored_variant)
        end
        return
    end
    local list = table.copy(stored.list())
    local entry = {hash = own_file.hash, variant = own_file.variant, names = {}}

    box.begin({is_sync = true})
    for name, space in pairs(hash.extract_essence(own_file.given)) do
        box.space._schema:replace({build_space_key(entry.hash, name), space})
        table.insert(entry.names, name)
    end
    if own_file.access ~= nil then
        box.space._schema:replace({build_access_key(entry.hash), own_file.access})
    end
    table.insert(list, entry)
    local excess_count = #list - MAX_DECLARATIONS
    store_filtered_list(list, function(_, position) return position > excess_count end)
    leadership.commit()
end

-- Removes all declarations except the declaration of this node, which must be the leader.
function stored.remove_others()
    box.begin({is_sync = true})
    store_filtered_list(stored.list(), function(entry) return entry.hash == own_file.hash end)
    leadership.commit()
end

--- Tells the gateways whose file has the declaration with this hash to start serving it. Runs on the leader.
---@param release {id: any, hash: string, variant: string?}
function stored.announce(release)
    box.begin({is_sync = true})
    box.space._schema:replace({RELEASE_KEY, release})
    leadership.commit()
end

-- Returns the last announced release, {id, hash}, or nil.
function stored.announced()
    return read_value(RELEASE_KEY)
end

return stored
