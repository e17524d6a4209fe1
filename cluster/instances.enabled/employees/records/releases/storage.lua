-- Reads and writes the rows of the stored declarations, in the replicated key-value space `_schema`:
--
--   records_declarations                the list of the declarations, oldest first
--   records_declaration_HASH_SPACE      the source of a space: its entry in config.yaml. Only commands read it
--   records_access_HASH                 the source of `access`
--   records_compiled_DIGEST/NUMBER      a piece of a compiled space, as JSON. Declarations share the spaces that they declare alike
--
-- Earlier releases store only the list and the sources. `employee-gateway upgrade` also runs this module on the nodes of the previous
-- release, so it may require only what these have.
local fun = require('fun')
local json = require('json')
local leadership = require('replicaset.leadership')
local readiness = require('replicaset.readiness')

local storage = {LIST_KEY = 'records_declarations'}

local COMPILED_PREFIX = 'records_compiled_'
-- Half of the default limit of a tuple. A space can be larger, with its initial rows.
local PIECE_BYTES = 512 * 1024
-- Limits the list, which would grow with each release for as long as one gateway keeps an old file.
local MAX_DECLARATIONS = 10
local NO_ENTRIES = {}

--- What src/records/declaration/compile.ts makes of a whole declaration.
---@class CompiledSummary
---@field variant string
---@field digest string
---@field digests table<string, string> By the name of a space.
---@field access_digest string
---@field removed_spaces string[]
---@field settings table The other keys of the role.
---@field settings_by_node table<string, table> For the nodes that have other settings.

--- A declaration as a command or a gateway sends it.
---@class SentDeclaration
---@field hash string
---@field summary CompiledSummary
---@field access string? The source of `access`, as JSON.
---@field spaces table<string, {source: string, compiled: string}> As JSON. Can lack the spaces that the current declaration has alike.

---@class StoredEntry
---@field hash string
---@field variant string?
---@field former_variants string[]? The variants that `variant` has replaced, the newest first.
---@field names string[] The names of the spaces.
---@field compiled CompiledSummary
---@field is_current boolean? True for the declaration that was released last.

local function build_source_key(hash, space_name)
    return ('records_declaration_%s_%s'):format(hash, space_name)
end

local function build_access_key(hash)
    return 'records_access_' .. hash
end

local function build_piece_key(digest, number)
    return ('%s%s/%d'):format(COMPILED_PREFIX, digest, number)
end

local function read_value(key)
    local row = box.space._schema:get(key)
    return row and row[2]
end

-- The row with the list, and its value. Each status poll needs the list, which has the names of all spaces.
local list_row
local decoded_list = NO_ENTRIES

--- Returns all entries, also those that are not compiled. The result is the same table until the list changes, and must not be changed.
---@return StoredEntry[]
function storage.read_list()
    local row = box.space._schema:get(storage.LIST_KEY)
    if row ~= list_row then
        list_row = row
        decoded_list = row and row[2] or NO_ENTRIES
    end
    return decoded_list
end

--- False for a declaration that an earlier release has stored, or has replaced by another variant.
---@param entry StoredEntry
function storage.is_compiled(entry)
    return entry.compiled ~= nil and entry.compiled.variant == entry.variant
end

---@param list StoredEntry[]
---@return StoredEntry?
function storage.find_current(list)
    for _, entry in ipairs(list) do
        if entry.is_current then
            return entry
        end
    end
    return nil
end

--- Returns the keys `spaces` and `access` of a declaration as config.yaml had them, without initial rows and labels.
---@param entry StoredEntry
---@return {spaces: table, access: table?}
function storage.read_source(entry)
    local spaces = setmetatable({}, {__serialize = 'map'})
    for _, name in ipairs(entry.names) do
        spaces[name] = read_value(build_source_key(entry.hash, name))
    end
    return {spaces = spaces, access = read_value(build_access_key(entry.hash))}
end

---@alias StoredSource {hash: string, variant: string?, spaces: table, access: table?}

--- Returns each declaration with its source, oldest first.
---@return StoredSource[]
function storage.list_sources()
    local sources = setmetatable({}, {__serialize = 'seq'})
    for i, entry in ipairs(storage.read_list()) do
        local source = storage.read_source(entry)
        sources[i] = {hash = entry.hash, variant = entry.variant, spaces = source.spaces, access = source.access}
    end
    return sources
end

--- Returns what `employee-gateway upgrade` must compile: all sources, or none if nothing is missing.
---@return StoredSource[]
function storage.list_sources_to_upgrade()
    local list = storage.read_list()
    if storage.find_current(list) ~= nil and fun.all(storage.is_compiled, list) then
        return setmetatable({}, {__serialize = 'seq'})
    end
    return storage.list_sources()
end

--- Returns a compiled space as JSON.
---@param digest string
---@return string
function storage.read_compiled(digest)
    local pieces = {}
    repeat
        local piece = read_value(build_piece_key(digest, #pieces + 1))
        pieces[#pieces + 1] = piece
    until piece == nil
    return table.concat(pieces)
end

local function write_compiled(digest, text)
    for number = 1, math.ceil(#text / PIECE_BYTES) do
        local key = build_piece_key(digest, number)
        if box.space._schema:get(key) == nil then
            box.space._schema:insert({key, text:sub((number - 1) * PIECE_BYTES + 1, number * PIECE_BYTES)})
        end
    end
end

---@param list StoredEntry[]
local function delete_unused_compiled(list)
    local is_used = {}
    for _, entry in ipairs(list) do
        for _, digest in pairs(entry.compiled and entry.compiled.digests or {}) do
            is_used[digest] = true
        end
    end

    local keys = box.space._schema:pairs(COMPILED_PREFIX, {iterator = 'GE'})
        :map(function(row) return row[1] end)
        :take_while(function(key) return key:startswith(COMPILED_PREFIX) end)
        :totable()
    for _, key in ipairs(keys) do
        if not is_used[key:match('(%x+)/%d+$')] then
            box.space._schema:delete(key)
        end
    end
end

-- Stores the entries of `list` for which should_keep(entry, position) is true, and deletes all rows of the other entries.
local function write_list(list, should_keep)
    local kept = {}
    for position, entry in ipairs(list) do
        if should_keep(entry, position) then
            table.insert(kept, entry)
        else
            for _, name in ipairs(entry.names) do
                box.space._schema:delete(build_source_key(entry.hash, name))
            end
            box.space._schema:delete(build_access_key(entry.hash))
        end
    end
    box.space._schema:replace({storage.LIST_KEY, kept})
    delete_unused_compiled(kept)
end

---@param declaration SentDeclaration
---@param base StoredEntry? Has the spaces that were not sent.
local function write_spaces(declaration, base)
    for name, digest in pairs(declaration.summary.digests) do
        local sent = declaration.spaces[name]
        local source
        if sent ~= nil then
            source = json.decode(sent.source)
            write_compiled(digest, sent.compiled)
        elseif base ~= nil and base.compiled.digests[name] == digest then
            source = read_value(build_source_key(base.hash, name))
        else
            error('Another declaration has been released meanwhile; release again', 0)
        end
        box.space._schema:replace({build_source_key(declaration.hash, name), source})
    end
    if declaration.access ~= nil then
        box.space._schema:replace({build_access_key(declaration.hash), json.decode(declaration.access)})
    end
end

-- A declaration that is listed already keeps its place, which says what is older.
---@param list StoredEntry[]
---@param declaration SentDeclaration
local function put_entry(list, declaration)
    local summary = declaration.summary
    local entry
    for _, listed in ipairs(list) do
        if listed.hash == declaration.hash then
            entry = listed
        end
    end
    if entry == nil then
        entry = {hash = declaration.hash}
        table.insert(list, entry)
    elseif entry.variant ~= nil and entry.variant ~= summary.variant then
        entry.former_variants = entry.former_variants or {}
        table.insert(entry.former_variants, 1, entry.variant)
        entry.former_variants[MAX_DECLARATIONS] = nil
    end

    entry.variant = summary.variant
    entry.compiled = summary
    entry.names = {}
    for name in pairs(summary.digests) do
        table.insert(entry.names, name)
    end
    -- Each host restores a backup by itself, and must get the same row.
    table.sort(entry.names)
end

local function begin()
    -- Nodes that only serve reads for another program can be unable to ask for a quorum.
    box.begin({is_sync = readiness.problem() == nil or nil})
end

--- Stores declarations in one transaction, on the leader. Idempotent. The caller rolls back after an error.
---@param declarations SentDeclaration[]
---@param current_hash string? The declaration that the nodes serve as their own from now on.
function storage.write(declarations, current_hash)
    begin()
    local base = storage.find_current(storage.read_list())
    local list = table.deepcopy(storage.read_list())
    for _, declaration in ipairs(declarations) do
        write_spaces(declaration, base)
        put_entry(list, declaration)
    end
    for _, entry in ipairs(list) do
        entry.is_current = entry.hash == current_hash or nil
    end
    local excess_count = #list - MAX_DECLARATIONS
    write_list(list, function(_, position) return position > excess_count end)
    leadership.commit()
end

--- Removes all other declarations, if the one with this hash is still the current one. Runs on the leader.
---@param hash string
function storage.remove_others(hash)
    begin()
    local list = storage.read_list()
    local current = storage.find_current(list)
    if current ~= nil and current.hash == hash then
        write_list(list, function(entry) return entry.is_current end)
    end
    leadership.commit()
end

return storage
