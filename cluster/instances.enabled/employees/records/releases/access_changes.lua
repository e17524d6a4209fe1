-- Tells whether a gateway with an earlier declaration could allow what a later declaration does not. Gateways apply the permissions and
-- the rules, so the nodes only compare the keys that decide access, and do not interpret them.
local are_same = require('records.values.same_values')
local entries = require('records.declaration.entries')

local access_changes = {}

---@class GivenDeclaration
---@field spaces table The key `spaces`, as config.yaml has it.
---@field access table? The key `access`.

-- `expires` turns an update into a removal.
local SPACE_KEYS = {'read', 'write', 'add', 'update', 'remove', 'rules', 'read_only', 'mutations', 'expires'}
-- Rules follow references.
local FIELD_KEYS = {'read', 'write', 'update', 'permission', 'immutable', 'references', 'same'}

local function differ_in(keys, earlier, later)
    for _, key in ipairs(keys) do
        if not are_same(earlier[key], later[key]) then
            return true
        end
    end
    return false
end

local function differ_in_claims(earlier, later)
    if entries.table_of(earlier.default).claim ~= entries.table_of(later.default).claim then
        return true
    end
    -- The nodes clear the author of an update through a gateway that does not know its claim.
    local author_claim = entries.table_of(earlier.on_update).claim
    return author_claim ~= nil and author_claim ~= entries.table_of(later.on_update).claim
end

-- Returns the entries of a map or a list by their names, and also by their former names.
local function index_by_name(collection)
    local by_name = {}
    for key, given in pairs(entries.table_of(collection)) do
        local entry = entries.table_of(given)
        by_name[entry.name or key] = entry
        if type(entry.renamed_from) == 'string' then
            by_name[entry.renamed_from] = by_name[entry.renamed_from] or entry
        end
    end
    return by_name
end

-- True if an entry of `earlier` has no successor in `later`, which hides it, or if `differ` holds for the two. A gateway does not know
-- the entries that only `later` has.
local function has_changed_entry(earlier, later, differ)
    local successors = index_by_name(later)
    for key, given in pairs(entries.table_of(earlier)) do
        local entry = entries.table_of(given)
        local successor = successors[entry.name or key]
        if successor == nil or differ(entry, successor) then
            return true
        end
    end
    return false
end

local function do_fields_differ(earlier, later)
    return differ_in(FIELD_KEYS, earlier, later) or differ_in_claims(earlier, later)
end

local function do_derived_fields_differ(earlier, later)
    return not are_same(earlier, later)
end

local function do_spaces_differ(earlier, later)
    return differ_in(SPACE_KEYS, earlier, later)
        or has_changed_entry(earlier.fields, later.fields, do_fields_differ)
        or has_changed_entry(earlier.derived, later.derived, do_derived_fields_differ)
end

--- True if `later` has changed `access`, a rule, a permission or a preset of `earlier`, or hides one of its spaces or fields.
---@param earlier GivenDeclaration
---@param later GivenDeclaration
---@return boolean
function access_changes.exist(earlier, later)
    return not are_same(earlier.access, later.access) or has_changed_entry(earlier.spaces, later.spaces, do_spaces_differ)
end

return access_changes
