-- Remembers the declarations that releases have replaced, so that the nodes can refuse a gateway that has missed a release
-- (releases/refusals.lua). The list is in the replicated space `_schema`, and outlives the stored declarations. Its states:
--
--   harmless   no later release has changed who has access. A gateway with this declaration is served
--   in_use     a later release has changed who has access, but is not complete: gateways still have this declaration
--   refused    that release is complete
--
-- A declaration leaves the list when it is released again. One that was never stored is not in the list: it can be the next one.
local are_same = require('records.values.same_values')
local json = require('json')
local leadership = require('replicaset.leadership')
local active = require('records.releases.active')
local storage = require('records.releases.storage')
local stored = require('records.releases.stored')
local validation = require('records.values.validation')

local retired = {}

---@class RetiredEntry
---@field name string A hash, which calls have; or a variant, which only status polls have.
---@field state 'harmless'|'in_use'|'refused'

---@alias DeclarationId {hash: string, variant: string?}

local LIST_KEY = 'records_retired'
-- About 40 kB. `start` adds an entry for each saved file.
local MAX_ENTRIES = 1000
local NO_ENTRIES = {}

local list_row
local decoded_list = NO_ENTRIES

--- Returns the entries, oldest first. The result is the same table until the list changes, and must not be changed.
---@return RetiredEntry[]
function retired.list()
    local row = box.space._schema:get(LIST_KEY)
    if row ~= list_row then
        list_row = row
        decoded_list = row and row[2] or NO_ENTRIES
    end
    return decoded_list
end

---@param list RetiredEntry[]
local function store(list)
    while #list > MAX_ENTRIES do
        table.remove(list, 1)
    end
    if are_same(list, retired.list()) then
        return
    end
    box.begin({is_sync = true})
    box.space._schema:replace({LIST_KEY, list})
    leadership.commit()
end

-- True if a gateway with the `earlier` space could allow what the `later` space does not. Gateways apply the rules, so a node only
-- compares their digests. A gateway does not know the fields that only the later space has.
local function has_other_access(earlier, later)
    for subject, digest in pairs(earlier.access) do
        if (later.access[subject] or later.former_access[subject]) ~= digest then
            return true
        end
    end
    return false
end

-- Returns the compiled spaces of a declaration that the other one lacks or declares differently.
---@param entry StoredEntry
---@param other StoredEntry
local function read_differing_spaces(entry, other)
    local spaces = {}
    for name, digest in pairs(entry.compiled.digests) do
        if digest ~= other.compiled.digests[name] then
            spaces[name] = json.decode(storage.read_compiled(digest))
        end
    end
    return spaces
end

---@param earlier StoredEntry
---@param later StoredEntry
local function changes_access(earlier, later)
    local successors = {}
    for name, space in pairs(read_differing_spaces(later, earlier)) do
        successors[name] = space
        successors[space.renamed_from or name] = space
    end
    for name, space in pairs(read_differing_spaces(earlier, later)) do
        if successors[name] == nil or has_other_access(space, successors[name]) then
            return true
        end
    end
    return earlier.compiled.access_digest ~= later.compiled.access_digest
end

-- Returns entries for the stored declarations, and true if one of them differs in access from that of this node.
---@return RetiredEntry[], boolean
local function judge_stored()
    local own = assert(stored.find_entry(active.hash))
    local judged = {}
    local has_changed_access = false
    for _, entry in ipairs(stored.list()) do
        if entry ~= own then
            local differs = changes_access(entry, own)
            table.insert(judged, {name = entry.hash, state = differs and 'in_use' or 'harmless'})
            has_changed_access = has_changed_access or differs
        end
        -- Their content is overwritten, and a rule can have had the empty string in which they differ.
        for _, variant in ipairs(entry.former_variants or NO_ENTRIES) do
            table.insert(judged, {name = variant, state = 'in_use'})
        end
    end
    return judged, has_changed_access
end

---@param list RetiredEntry[]
---@param declaration DeclarationId
---@return RetiredEntry[]
local function omit(list, declaration)
    local others = {}
    for _, entry in ipairs(list) do
        if entry.name ~= declaration.hash and entry.name ~= declaration.variant then
            table.insert(others, entry)
        end
    end
    return others
end

--- Retires all declarations but that of this node, which must be the leader. Idempotent.
---@param names_in_use string[] The hashes or variants that gateways still have, and must keep for now.
function retired.add_others(names_in_use)
    local judged, has_changed_access = judge_stored()
    local list = table.deepcopy(retired.list())
    local by_name = {}
    for _, entry in ipairs(list) do
        by_name[entry.name] = entry
        if has_changed_access and entry.state == 'harmless' then
            entry.state = 'in_use'
        end
    end
    for _, entry in ipairs(judged) do
        local known = by_name[entry.name]
        if known == nil then
            table.insert(list, entry)
            by_name[entry.name] = entry
        elseif known.state ~= 'refused' then
            known.state = entry.state
        end
    end

    local is_in_use = validation.set(names_in_use)
    for _, entry in ipairs(list) do
        if entry.state == 'in_use' and not is_in_use[entry.name] then
            entry.state = 'refused'
        end
    end
    store(omit(list, active))
end

--- Takes a declaration off the list, on the leader. Idempotent.
---@param declaration DeclarationId
function retired.reinstate(declaration)
    store(omit(retired.list(), declaration))
end

return retired
