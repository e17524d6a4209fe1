-- The catalogs of this node (catalog/catalog.lua): that of its config.yaml, and those of the gateways that call it. The database
-- decides what is served: a declaration can be older or newer than the spaces that the leader has created (schema/schema.lua).
local binary = require('records.values.binary')
local binding = require('records.catalog.binding')
local buckets = require('records.catalog.buckets')
local catalog = require('records.catalog.catalog')
local collated_fields = require('records.catalog.collated_fields')
local comparisons = require('records.catalog.comparisons')
local declaration = require('records.declaration.declaration')
local formats = require('records.catalog.formats')
local gateways = require('records.releases.gateways')
local layout = require('records.catalog.layout')
local meanings = require('records.catalog.meanings')
local own_file = require('records.releases.own_file')
local stored = require('records.releases.stored')

local spaces = {
    -- {name -> space} of config.yaml, as declaration/declared_space.lua describes them.
    parsed = {},
    -- The only space of version 0.2.
    FIRST = 'employees',
}

local UNKNOWN = {status = 'not_applied', code = 'TRY_AGAIN', message = 'This node does not know the declaration of the gateway yet'}

-- The problems of the configuration itself.
local mistakes = {}
-- {own, without_hash, by_hash, by_outline}, each made on first use.
local catalogs
-- At their comparison. `share` says which buckets this shard had.
local schema_version, share
-- {hash -> parsed spaces} of stored declarations, and of that of this node.
local parsed_by_hash = {}
-- {hash -> variant} of the stored declarations, when follow_stored() last saw them.
local stored_variants = {}
-- {parsed spaces -> variant} for those of `parsed_by_hash` that come from the config.yaml of this node.
local configured_variants = setmetatable({}, {__mode = 'k'})
-- The hashes of the stored declarations, as one text, when follow_stored() last saw them.
local stored_hashes
-- {hash -> list of parsed spaces} of those declarations, and of the declarations that were removed last. A request of several calls
-- can outlast its declaration. Its gateway has another one by then, and so never sends the outline that the request needs.
local stored_outlines = {}
local removed_outlines = {}

-- The result of the last parse(). A release plans, validates and applies the same declaration in a row.
local last_parsed = {}

--- Like declaration.parse(). The spaces that this node declares alike are shared, so all that is known about them stays.
---@param pause fun()? Called after each space. Can yield.
function spaces.parse(given, pause)
    local parsed, found = declaration.parse(given, layout.has_text_times(), {earlier = {spaces.parsed, last_parsed}, pause = pause})
    last_parsed = parsed
    return parsed, found
end

local function remember_parsed(hash, parsed)
    for other in pairs(parsed_by_hash) do
        parsed_by_hash[other] = stored.has(other) and parsed_by_hash[other] or nil
    end
    parsed_by_hash[hash] = parsed
end

function spaces.configure(parsed, found)
    -- The next release needs this declaration as an earlier one. A mistake can be in the initial rows, which are not stored.
    if #found == 0 then
        remember_parsed(own_file.hash, parsed)
        configured_variants[parsed] = own_file.variant
    end
    spaces.parsed, mistakes, schema_version = parsed, found, nil
    collated_fields.forget_replacements(parsed)
    formats.announce()
    formats.allow_editing()
end

-- Discards the cached comparisons: removing rows can resolve a conflict without a schema change.
function spaces.invalidate()
    schema_version = nil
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

local function current()
    local version = binding.schema_version()
    local part = spaces.describe_share()
    if version ~= schema_version or part ~= share then
        catalogs, schema_version, share = {by_hash = {}, by_outline = {}}, version, part
    end
    return catalogs
end

local function parse_stored(hash)
    if parsed_by_hash[hash] == nil then
        remember_parsed(hash, (spaces.parse(stored.read(hash))))
    end
    return parsed_by_hash[hash]
end

-- Compares a declaration, {name -> space}, with the stored ones that came before it: catalog/meanings.lua.
function spaces.find_changed_meanings(declared, hash)
    local declarations = {}
    for _, entry in ipairs(stored.list()) do
        if entry.hash == hash then
            break
        end
        table.insert(declarations, parse_stored(entry.hash))
    end
    if #declarations == 0 then
        return {}
    end
    table.insert(declarations, declared)
    return meanings.find_changes(declarations)
end

local function to_outline(hash)
    local outline = {}
    for _, space in pairs(hash == own_file.hash and spaces.parsed or parse_stored(hash)) do
        table.insert(outline, space)
    end
    return outline
end

local function update_outlines(hashes)
    local removed = stored_outlines
    stored_outlines = {}
    for _, hash in ipairs(hashes) do
        stored_outlines[hash] = removed[hash] or to_outline(hash)
        removed[hash] = nil
    end
    if next(removed) ~= nil then
        removed_outlines = removed
    end
end

-- Parses the declarations that another node has stored, and prepares their catalogs, so that no request has to.
local function prepare_stored(pause)
    for _, entry in ipairs(stored.list()) do
        local is_unknown = entry.hash ~= own_file.hash and parsed_by_hash[entry.hash] == nil
        -- The leader can remove a declaration during a pause.
        if is_unknown and stored.has(entry.hash) then
            spaces.prepare((spaces.parse(stored.read(entry.hash), pause)), pause)
        end
    end
end

-- The schema version and the share for which follow_schema() has last prepared the catalogs.
local prepared_for = {}

--- Compares the spaces that have changed since its last call, and yields meanwhile. Otherwise the next request would have to compare
--- them at once: after a first start, all of them.
---@param pause fun()
function spaces.follow_schema(pause)
    local state = {version = binding.schema_version(), share = spaces.describe_share()}
    if state.version == prepared_for.version and state.share == prepared_for.share then
        return
    end
    prepared_for = state
    if current().own == nil then
        spaces.prepare(spaces.parsed, pause)
    end
    for _, entry in ipairs(stored.list()) do
        local declared = parsed_by_hash[entry.hash]
        if entry.hash ~= own_file.hash and declared ~= nil and current().by_hash[entry.hash] == nil then
            catalog.prepare_other({declared = declared, share = state.share, is_older = stored.is_older(entry.hash)}, spaces.parsed, pause)
        end
    end
end

-- Like invalidate(), but keeps the catalog of config.yaml if it would only be made again.
function spaces.recheck()
    local kept = current().own
    local can_keep = kept ~= nil and kept:is_current(spaces.parsed)
        and next(spaces.find_changed_meanings(spaces.parsed, own_file.hash)) == nil
    catalogs = {own = can_keep and kept or nil, by_hash = {}, by_outline = {}}
end

-- Discards the catalogs if the stored declarations have changed, which the schema version does not show. `pause` can yield.
function spaces.follow_stored(pause)
    prepare_stored(pause)
    local hashes = {}
    local variants = {}
    local has_changed = false
    for i, entry in ipairs(stored.list()) do
        hashes[i] = entry.hash
        variants[entry.hash] = entry.variant
        local is_parsed_already = entry.variant ~= nil and entry.variant == configured_variants[parsed_by_hash[entry.hash]]
        if entry.variant ~= stored_variants[entry.hash] and not is_parsed_already then
            parsed_by_hash[entry.hash] = nil
            has_changed = true
        end
    end
    stored_variants = variants
    local text = table.concat(hashes, ' ')
    if text ~= stored_hashes then
        -- The declaration of this node counts as the newest even before it is stored.
        local has_only_added_own = text == ('%s %s'):format(stored_hashes, own_file.hash)
        has_changed = has_changed or not has_only_added_own
        stored_hashes = text
        update_outlines(hashes)
    end
    if has_changed then
        spaces.recheck()
    end
end

-- Makes a catalog of the declaration with this hash. `source` is for catalog.new().
local function new_catalog(declared, hash, source)
    source.declared, source.mistakes, source.share = declared, mistakes, share
    source.changed_meanings = spaces.find_changed_meanings(declared, hash)
    return catalog.new(source)
end

local function own()
    current().own = catalogs.own or new_catalog(spaces.parsed, own_file.hash, {})
    return catalogs.own
end

local function of_stored(hash)
    local all = current().by_hash
    all[hash] = all[hash] or new_catalog(parse_stored(hash), hash, {own = own(), is_older = stored.is_older(hash)})
    return all[hash]
end

local function new_outline_catalog(outline, hash)
    local by_name = {}
    local differing = {}
    for _, space in ipairs(outline) do
        local own_space = spaces.parsed[space.name]
        if own_space ~= nil and meanings.have_same_names(space, own_space) then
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
    return new_catalog(spaces.parsed, own_file.hash, source)
end

-- The catalog for a call with the hash of a declaration, or without. Raises a reply if this node does not know it yet.
function spaces.catalog(hash)
    if hash == nil then
        current().without_hash = catalogs.without_hash or new_catalog(spaces.parsed, own_file.hash, {is_in_stored_order = true})
        return catalogs.without_hash
    elseif hash == own_file.hash then
        return own()
    end
    local outline = gateways.note_call(hash) or removed_outlines[hash]
    if stored.has(hash) then
        return of_stored(hash)
    end
    local all = current().by_outline
    all[hash] = all[hash] or new_outline_catalog(outline or error(UNKNOWN, 0), hash)
    return all[hash]
end

-- The catalogs of the stored declarations that are not that of this node.
function spaces.other_catalogs()
    local found = {}
    for _, entry in ipairs(stored.list()) do
        found[#found + 1] = entry.hash ~= own_file.hash and of_stored(entry.hash) or nil
    end
    return found
end

-- The parsed spaces, {name -> space}, of each declaration of other_catalogs(). Builds no catalog.
function spaces.other_declarations()
    local found = {}
    for _, entry in ipairs(stored.list()) do
        if entry.hash ~= own_file.hash then
            table.insert(found, parse_stored(entry.hash))
        end
    end
    return found
end

-- Returns the set of the spaces of config.yaml, as they are parsed, that another stored declaration lacks or declares differently.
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

-- These three are those of the catalog of config.yaml.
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
