-- The catalogs of this node (catalog/catalog.lua): that of its own declaration, and those of the gateways that call it. The database
-- decides what is served: a declaration can be older or newer than the spaces that the leader has created (schema/schema.lua).
--
-- What a node remembers about spaces is a part of one of these records, and ends with that record:
--
--   record            one for each       is dropped by                  when
--   Revision          stored space       revisions.of()                 its row in `_space` or an index has changed, also by a rollback
--   LoadedDeclaration declaration        declarations.follow_stored()   it is no longer stored
--   Memo              parsed space       the garbage collector          no declaration has the space any more
--   BindingResults    bound space        bound_spaces.get()             its Revision, its owner or a stored name has changed
--   Catalogs          node               drop_catalogs()                the schema, the share or a declaration has changed
--
-- Declarations share the spaces that they declare alike, so a change of one space drops only the catalogs and the records of that space.
-- No trigger drops a record. These functions compare it with the database, and so also notice DDL from replication or another program.
local binary = require('records.values.binary')
local binding = require('records.catalog.binding')
local buckets = require('records.catalog.buckets')
local catalog = require('records.catalog.catalog')
local comparisons = require('records.catalog.comparisons')
local declarations = require('records.catalog.declarations')
local formats = require('records.catalog.formats')
local fun = require('fun')
local gateways = require('records.releases.gateways')
local meanings = require('records.catalog.meanings')
local active = require('records.releases.active')
local stored = require('records.releases.stored')

local spaces = {
    -- {name -> space} of the declaration of this node (declaration/declared_space.lua). Each activation makes a new table.
    parsed = {},
    -- The same, with the spaces that this Tarantool cannot serve.
    all = {},
    -- The space whose name the stored fingerprints of writes leave out: write/fingerprints.lua.
    FIRST = 'employees',
}

local UNKNOWN = {status = 'not_applied', code = 'TRY_AGAIN', message = 'This node does not know the declaration of the gateway yet'}

-- The problems of the configuration itself.
local mistakes = {}

--- Each catalog is made on first use.
---@class Catalogs
---@field own Catalog?
---@field by_hash table<string, Catalog>
---@field by_outline table<string, Catalog>
local catalogs = {by_hash = {}, by_outline = {}}

-- The {schema_version, share} for which `catalogs` hold. It has `is_prepared` once follow_schema() has seen it.
local database = {}

---@param kept_own Catalog?
local function drop_catalogs(kept_own)
    catalogs = {own = kept_own, by_hash = {}, by_outline = {}}
end

---@param loaded LoadedDeclaration
---@param found table[] The problems of the declaration and of the node.
function spaces.configure(loaded, found)
    spaces.parsed = table.copy(loaded.parsed)
    spaces.all = loaded.all
    mistakes = found
    drop_catalogs()
    formats.allow_editing()
end

-- Discards the cached comparisons: removing rows can resolve a conflict without a schema change.
function spaces.invalidate()
    drop_catalogs()
end

-- Says which buckets this shard has.
function spaces.describe_share()
    if not buckets.is_on() and box.space._bucket == nil then
        return 'unsharded'
    elseif not buckets.is_on() then
        return 'sharded by another program'
    elseif buckets.has_all() then
        return 'all'
    elseif buckets.is_home() then
        return 'home'
    end
    return 'others'
end

--- Does most of the work for the first catalog of a parsed declaration. Calls `pause`, which can yield, after each space.
function spaces.prepare(parsed, pause)
    comparisons.prepare(parsed, spaces.describe_share(), pause)
end

local function follow_database()
    local schema_version = binding.schema_version()
    local share = spaces.describe_share()
    if schema_version ~= database.schema_version or share ~= database.share then
        database = {schema_version = schema_version, share = share}
        drop_catalogs()
    end
end

local function get_catalogs()
    follow_database()
    return catalogs
end

-- Compares a declaration, {name -> space}, with the stored ones that came before it: catalog/meanings.lua.
function spaces.find_changed_meanings(declared, hash)
    local history = {}
    for _, entry in ipairs(stored.list()) do
        if entry.hash == hash then
            break
        end
        table.insert(history, declarations.load(entry).parsed)
    end
    if #history == 0 then
        return {}
    end
    table.insert(history, declared)
    return meanings.find_changes(history)
end

-- Loads the other stored declarations, and prepares their catalogs, so that no request has to.
local function prepare_stored(pause)
    for _, entry in ipairs(stored.list()) do
        -- The leader can remove a declaration during a pause.
        if not declarations.is_loaded(entry) and stored.find_entry(entry.hash) == entry then
            spaces.prepare(declarations.load(entry, pause).parsed, pause)
        end
    end
end

--- Compares the spaces that have changed since its last call, and yields meanwhile. Otherwise the next request would have to compare
--- them at once: after a first start, all of them.
---@param pause fun()
function spaces.follow_schema(pause)
    follow_database()
    if database.is_prepared then
        return
    end
    database.is_prepared = true
    local share = database.share
    if get_catalogs().own == nil then
        spaces.prepare(spaces.parsed, pause)
    end
    for _, entry in ipairs(stored.list()) do
        if entry.hash ~= active.hash and declarations.is_loaded(entry) and get_catalogs().by_hash[entry.hash] == nil then
            local source = {declared = declarations.load(entry).parsed, share = share, is_older = stored.is_older(entry.hash)}
            catalog.prepare_other(source, spaces.parsed, pause)
        end
    end
end

-- Like invalidate(), but keeps the own catalog if it would only be made again.
function spaces.recheck()
    local kept = get_catalogs().own
    local can_keep = kept ~= nil and kept:is_current(spaces.parsed)
        and next(spaces.find_changed_meanings(spaces.parsed, active.hash)) == nil
    drop_catalogs(can_keep and kept or nil)
end

-- Discards the catalogs if the stored declarations have changed, which the schema version does not show. `pause` can yield.
function spaces.follow_stored(pause)
    prepare_stored(pause)
    if declarations.follow_stored() then
        spaces.recheck()
    end
end

-- Makes a catalog of the declaration with this hash. `source` is for catalog.new().
local function new_catalog(declared, hash, source)
    source.declared, source.mistakes, source.share = declared, mistakes, database.share
    source.changed_meanings = spaces.find_changed_meanings(declared, hash)
    return catalog.new(source)
end

local function own()
    get_catalogs().own = catalogs.own or new_catalog(spaces.parsed, active.hash, {})
    return catalogs.own
end

local function of_stored(hash)
    local all = get_catalogs().by_hash
    if all[hash] == nil then
        local declared = declarations.load(stored.find_entry(hash)).parsed
        all[hash] = new_catalog(declared, hash, {own = own(), is_older = stored.is_older(hash)})
    end
    return all[hash]
end

local function new_outline_catalog(outline, hash)
    local by_name = {}
    local differing = {}
    for _, space in ipairs(outline) do
        local own_space = spaces.parsed[space.name]
        local lowers_operands = fun.any(function(field) return field.lowers_operands end, space.fields)
        if own_space ~= nil and meanings.have_same_names(space, own_space) and not lowers_operands then
            by_name[space.name] = own_space
        else
            by_name[space.name] = space
            table.insert(differing, space)
        end
    end
    local source = {outline = differing, outline_meanings = spaces.find_changed_meanings(by_name, hash)}
    for name in pairs(source.outline_meanings) do
        if by_name[name] == spaces.parsed[name] then
            table.insert(differing, by_name[name])
        end
    end
    return new_catalog(spaces.parsed, active.hash, source)
end

-- A request of several calls can outlast its declaration. Its gateway has another one by then, and so never sends the outline that the
-- request needs. Raises a reply unless the declaration is among those that were removed last.
local function make_outline_of_removed(hash)
    local outline = {}
    for _, space in pairs(declarations.find_removed(hash) or error(UNKNOWN, 0)) do
        table.insert(outline, space)
    end
    return outline
end

-- The catalog for a call with the hash of a declaration, or without. Raises a reply if this node does not know it yet.
function spaces.catalog(hash)
    if hash == nil or hash == active.hash then
        return own()
    end
    local outline = gateways.note_call(hash)
    if stored.has(hash) then
        return of_stored(hash)
    end
    local all = get_catalogs().by_outline
    all[hash] = all[hash] or new_outline_catalog(outline or make_outline_of_removed(hash), hash)
    return all[hash]
end

-- The catalogs of the stored declarations that are not that of this node.
function spaces.other_catalogs()
    local found = {}
    for _, entry in ipairs(stored.list()) do
        found[#found + 1] = entry.hash ~= active.hash and of_stored(entry.hash) or nil
    end
    return found
end

-- The parsed spaces, {name -> space}, of each declaration of other_catalogs(). Builds no catalog.
function spaces.other_declarations()
    local found = {}
    for _, entry in ipairs(stored.list()) do
        if entry.hash ~= active.hash then
            table.insert(found, declarations.load(entry).parsed)
        end
    end
    return found
end

-- Returns the set of the spaces of this node's declaration that another stored declaration lacks or declares differently.
function spaces.find_changing()
    local changing = {}
    for _, other in ipairs(spaces.other_declarations()) do
        for name, declared in pairs(spaces.parsed) do
            if other[name] ~= declared then
                changing[declared] = true
            end
        end
    end
    return changing
end

-- These three are those of the own catalog.
function spaces.declared()
    return own().declared
end

function spaces.differences()
    return own().differences
end

function spaces.problems()
    return own().problems
end

-- Returns a tuple with the changes, {field number -> value}. Pads a short row with nulls.
function spaces.change(row, changes)
    local length, last, adjacent = #row, table.maxn(changes), nil
    for number = 1, last + 1 do
        local value = changes[number]
        if type(value) ~= 'nil' or (number > length and number < last) then
            adjacent = adjacent or table.new(last - number + 1, 0)
            adjacent[#adjacent + 1] = value == nil and box.NULL or value
        elseif adjacent ~= nil then
            row, adjacent = binary.overwrite(row, number - 1 - #adjacent, adjacent), nil
        end
    end
    return row
end

return spaces
