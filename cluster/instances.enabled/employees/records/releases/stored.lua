-- The declarations that the cluster has stored: the current one, and during a release those that gateways can still have. A command
-- stores a declaration, replication brings it to every node, and the leader removes the others when the release is complete
-- (schema/agreement.lua).
local active = require('records.releases.active')
local fun = require('fun')
local leadership = require('replicaset.leadership')
local storage = require('records.releases.storage')

local stored = {}

-- The key in `_schema` for the last announced release.
local RELEASE_KEY = 'records_release'
local NO_ENTRIES = {}

local NOT_COMPILED = 'The stored declaration is that of an earlier version. Run `employee-gateway upgrade`'
local NOT_RELEASED = 'The cluster has no declaration yet. Start a gateway, or run `employee-gateway release`'

local examined_list
local is_compiled = true

--- True if an earlier release has stored a declaration that `employee-gateway upgrade` has yet to compile.
function stored.needs_upgrade()
    local list = storage.read_list()
    if list ~= examined_list then
        examined_list = list
        is_compiled = fun.all(storage.is_compiled, list)
    end
    return not is_compiled
end

--- Returns an entry for each stored declaration, oldest first; none until all are compiled. The result must not be changed.
---@return StoredEntry[]
function stored.list()
    return stored.needs_upgrade() and NO_ENTRIES or examined_list
end

---@return StoredEntry?
function stored.find_current()
    return storage.find_current(stored.list())
end

--- Returns the declaration from which a release starts. After an upgrade, the last one is not current if this version refuses it.
---@return StoredEntry?
function stored.find_running()
    return stored.find_current() or stored.list()[#stored.list()]
end

--- Returns what an operator must do if the cluster has no current declaration, and otherwise nil.
---@return string?
function stored.explain_lack()
    if stored.needs_upgrade() then
        return NOT_COMPILED
    end
    return stored.find_current() == nil and NOT_RELEASED or nil
end

--- True if this node serves the current declaration as its own. False for a moment after a release has stored another one.
function stored.is_followed()
    local entry = stored.find_current()
    return entry ~= nil and entry.compiled.digest == active.digest
end

---@return StoredEntry?
function stored.find_entry(hash)
    for _, entry in ipairs(stored.list()) do
        if entry.hash == hash then
            return entry
        end
    end
    return nil
end

function stored.has(hash)
    return stored.find_entry(hash) ~= nil
end

-- True if the declaration with this hash was stored before the declaration of this node. Nil if neither of the two is stored.
function stored.is_older(hash)
    for _, entry in ipairs(stored.list()) do
        if entry.hash == hash then
            return true
        elseif entry.hash == active.hash then
            return false
        end
    end
    return nil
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
    local row = box.space._schema:get(RELEASE_KEY)
    return row and row[2]
end

return stored
