-- A final check (final-checks.ts) that runs on a node. Returns the first difference between what the node keeps about its spaces and what
-- a restarted node would compute, or nil. A second instance of the modules, which remembers nothing, does that computation. Nothing
-- here yields, so both instances see the same schema.
local tested_version = ...

if package.loaded['records.releases.version'] ~= tested_version then
    return nil
end

local active = require('records.releases.active')
local stored = require('records.releases.stored')

if stored.find_current() == nil then
    return nil
elseif not stored.is_followed() then
    return 'the node has not activated the current declaration'
end

local ffi = require('ffi')
local fiber = require('fiber')
local json = require('json')

-- Hundreds of spaces can take longer than the second for which Tarantool 3 lets a fiber run.
local SLICE_SECONDS = 60

-- The modules of the catalog that set triggers or declare C functions, and so must exist only once. They keep nothing about spaces.
local IS_SINGLETON = {
    ['records.catalog.bucket_states'] = true,
    ['records.catalog.buckets'] = true,
    ['records.catalog.indexes'] = true,
    ['records.catalog.vshard'] = true,
}

local IGNORED_KEYS = {
    -- The input of a catalog; its owner; and caches that are filled on use.
    of_space = {'origin', 'catalog', 'constraints', 'join_indexes', 'memo', 'orders', 'results'},
    of_field = {'origin', 'encoded_default'},
}

-- Returns a function like require() that loads the modules of the catalog and of the declaration again.
local function new_loader()
    local loaded = {}
    local environment = setmetatable({}, {__index = _G})
    function environment.require(name)
        local can_remember = name:startswith('records.catalog.') or name:startswith('records.declaration.')
        if not can_remember or IS_SINGLETON[name] then
            return require(name)
        end
        if loaded[name] == nil then
            local chunk = assert(loadfile(package.search(name)))
            loaded[name] = setfenv(chunk, environment)()
        end
        return loaded[name]
    end
    return environment.require
end

local function do_nothing() end

-- Returns the require() of a second instance that has the declaration of this node.
local function start_fresh_instance()
    local load = new_loader()
    local formats = load('records.catalog.formats')
    formats.allow_editing = do_nothing

    -- A sample of rows is an observation, which cannot be repeated.
    load('records.catalog.samples').conflict = function(space)
        local declared = require('records.catalog.spaces').parsed[space.declared_name]
        return declared ~= nil and require('records.catalog.samples').conflict(declared)
    end

    local spaces = load('records.catalog.spaces')
    spaces.configure(load('records.catalog.declarations').load(stored.find_current()), {})
    return load
end

-- Omits the mistakes of the declaration. Some of them, such as a taken global name, are found only when the role is applied.
local function list_problems(catalog)
    local is_mistake = {}
    for _, mistake in ipairs(catalog.mistakes) do
        is_mistake[mistake] = true
    end
    local found = {}
    for _, problem in ipairs(catalog.problems) do
        if not is_mistake[problem] then
            table.insert(found, problem)
        end
    end
    return found
end

local function list_catalogs(load)
    local spaces = load('records.catalog.spaces')
    return {spaces.catalog(active.hash), unpack(spaces.other_catalogs())}
end

-- Returns all that an instance knows. The first catalog is that of the node.
local function collect_knowledge(load)
    local knowledge = {catalogs = {}, formats = {}}
    for i, catalog in ipairs(list_catalogs(load)) do
        knowledge.catalogs[i] = {
            declared = catalog.declared,
            served = catalog.served,
            stored_names = catalog.stored_names,
            differences = catalog.differences,
            problems = list_problems(catalog),
            have_rules = catalog.have_rules,
            is_translated = catalog.is_translated,
        }
    end
    for _, row in box.space._space:pairs({box.schema.SYSTEM_ID_MAX}, {iterator = 'GT'}) do
        knowledge.formats[row.name] = load('records.catalog.formats').read_shared(row.name)
    end
    return knowledge
end

local function list_ignored_keys(value)
    if type(value.declared_name) == 'string' then
        return IGNORED_KEYS.of_space
    elseif type(value.type_name) == 'string' then
        return IGNORED_KEYS.of_field
    end
    return {}
end

-- Returns the entries of a table that both instances must have alike. False counts as nil.
local function select_comparable(value)
    local entries = {}
    for key, item in pairs(value) do
        local name = type(key) == 'table' and 'field ' .. key.number or key
        entries[name] = item or nil
    end
    for _, key in ipairs(list_ignored_keys(value)) do
        entries[key] = nil
    end
    return entries
end

local function describe(value)
    if type(value) == 'function' then
        local info = debug.getinfo(value, 'S')
        return ('the function at %s:%d'):format(info.short_src, info.linedefined)
    elseif type(value) == 'table' then
        return 'a table'
    end
    local is_key_definition, parts = pcall(function() return value:totable() end)
    if is_key_definition then
        return json.encode(parts)
    end
    -- The text of a boxed double is its address.
    local is_double = ffi.istype('double', value)
    return tostring(is_double and tonumber(value) or value)
end

-- Returns the path to the first difference with both values, or nil. `compared` has the visited pairs of tables, which ends cycles.
local function find_difference(kept, fresh, compared)
    if rawequal(kept, fresh) then
        return nil
    elseif type(kept) ~= 'table' or type(fresh) ~= 'table' then
        local is_same = describe(kept) == describe(fresh)
        return not is_same and (' is %s, but should be %s'):format(describe(kept), describe(fresh)) or nil
    elseif compared[kept] ~= nil and compared[kept][fresh] then
        return nil
    end
    compared[kept] = compared[kept] or {}
    compared[kept][fresh] = true

    local kept_entries = select_comparable(kept)
    local fresh_entries = select_comparable(fresh)
    -- A field has no `newer` if both declarations share its parsed space, which depends on the order in which they were parsed.
    if kept_entries.newer == nil or fresh_entries.newer == nil then
        kept_entries.newer = nil
        fresh_entries.newer = nil
    end
    for key, item in pairs(kept_entries) do
        local difference = find_difference(item, fresh_entries[key], compared)
        if difference ~= nil then
            return '.' .. key .. difference
        end
    end
    for key, item in pairs(fresh_entries) do
        if type(kept_entries[key]) == 'nil' then
            return ('.%s is nil, but should be %s'):format(key, describe(item))
        end
    end
    return nil
end

local function any_depends_on_rows(catalogs)
    for _, catalog in ipairs(catalogs) do
        if catalog.depends_on_rows then
            return true
        end
    end
    return false
end

if fiber.extend_slice ~= nil then
    fiber.extend_slice(SLICE_SECONDS)
end
-- Writes drop no catalog, so such a catalog may lag. What it is built from must still be current.
if any_depends_on_rows(list_catalogs(require)) then
    require('records.catalog.spaces').invalidate()
end
local difference = find_difference(collect_knowledge(require), collect_knowledge(start_fresh_instance()), {})
return difference and 'kept' .. difference
