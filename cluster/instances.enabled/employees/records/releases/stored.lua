-- The declarations that gateways can have during a release. Each leader stores its own in `_schema`, so that every node can serve
-- them, whatever its config.yaml is. The others are removed when no node and no gateway has them: schema/agreement.lua.
local hash = require('records.declaration.hash')
local leadership = require('replicaset.leadership')
local own_file = require('records.releases.own_file')

local stored = {}

-- Keys in `_schema`. The first row has a list of {hash, names of the spaces}, oldest first; the second {id, hash}.
local LIST, RELEASE = 'records_declarations', 'records_release'
-- While a host keeps an old file, the list only grows.
local MAX_DECLARATIONS = 10

-- One row for each space, because a tuple has a maximum size.
local function key_of(declaration_hash, name)
    return ('records_declaration_%s_%s'):format(declaration_hash, name)
end

-- The hashes, each with the `names` of its spaces.
function stored.list()
    return (box.space._schema:get(LIST) or {})[2] or {}
end

local function find(wanted)
    for _, entry in ipairs(stored.list()) do
        if entry.hash == wanted then
            return entry
        end
    end
    return nil
end

function stored.has(wanted)
    return find(wanted) ~= nil
end

-- True if a stored hash has come before that of this node.
function stored.is_older(wanted)
    for _, entry in ipairs(stored.list()) do
        if entry.hash == wanted or entry.hash == own_file.hash then
            return entry.hash == wanted
        end
    end
end

-- `spaces` of the config.yaml with a stored hash.
function stored.read(wanted)
    local given = {}
    for _, name in ipairs(find(wanted).names) do
        given[name] = box.space._schema:get(key_of(wanted, name))[2]
    end
    return given
end

-- Commits the open transaction with the entries for which is_kept(entry, position) holds.
local function commit_with(list, is_kept)
    local kept = {}
    for position, entry in ipairs(list) do
        kept[#kept + 1] = is_kept(entry, position) and entry or nil
        for _, name in ipairs(kept[#kept] ~= entry and entry.names or {}) do
            box.space._schema:delete(key_of(entry.hash, name))
        end
    end
    box.space._schema:replace({LIST, kept})
    leadership.commit()
end

-- On the leader, like the next two functions. Idempotent.
function stored.add_own()
    if stored.has(own_file.hash) then
        return
    end
    local list, entry = stored.list(), {hash = own_file.hash, names = {}}
    box.begin({is_sync = true})
    for name, space in pairs(hash.essence_of(own_file.given)) do
        box.space._schema:replace({key_of(entry.hash, name), space})
        table.insert(entry.names, name)
    end
    table.insert(list, entry)
    commit_with(list, function(_, position) return position > #list - MAX_DECLARATIONS end)
end

function stored.remove_others()
    box.begin({is_sync = true})
    commit_with(stored.list(), function(entry) return entry.hash == own_file.hash end)
end

-- Tells the gateways that have this declaration in their file to serve it: `release` is {id, hash}.
function stored.announce(release)
    box.begin({is_sync = true})
    box.space._schema:replace({RELEASE, release})
    leadership.commit()
end

function stored.announced()
    return (box.space._schema:get(RELEASE) or {})[2]
end

return stored
