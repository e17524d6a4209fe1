-- Keeps a large declaration out of the processing of config.yaml by Tarantool 3. A node ignores the spaces in its file, but Tarantool
-- walks through all settings of the roles several times for each node, to look for {{ variables }}. With 400 spaces it takes seconds
-- without a yield, and so causes elections.
--
-- Tarantool's private method config:_store() then gets the file without the spaces. For a small declaration, no private method is replaced.
local fio = require('fio')
local private_interfaces = require('replicaset.private_interfaces')
local tarantool_versions = require('replicaset.tarantool_versions')
local yaml = require('yaml')

local withheld_spaces = {}

local ROLE = 'roles.records'
-- The keys of the nested scopes of config.yaml, from the outside in.
local SCOPE_KEYS = {'groups', 'replicasets', 'instances'}
-- A declaration with this many values is large: about 12 spaces of 10 fields. Each such space costs a reload of one node 8 ms.
local MIN_LARGE_VALUES = 500
-- A longer file counts as large, and is not parsed a second time.
local MAX_PARSED_BYTES = 32 * 1024
-- Where `roles_cfg` of an instance is, in a conditional section. Also ends the walk through a cycle of YAML aliases.
local MAX_SCOPE_DEPTH = 8

-- Counts the values in all `roles_cfg` of a parsed file, until they are many.
local function has_large_settings(file)
    local count = 0
    local function count_values(value)
        count = count + 1
        for _, item in pairs(type(value) == 'table' and value or {}) do
            if count >= MIN_LARGE_VALUES then
                return
            end
            count_values(item)
        end
    end
    local function search(scope, depth)
        for key, value in pairs(scope) do
            if key == 'roles_cfg' then
                count_values(value)
            elseif type(value) == 'table' and depth < MAX_SCOPE_DEPTH then
                search(value, depth + 1)
            end
        end
    end
    search(file, 0)
    return count >= MIN_LARGE_VALUES
end

-- Returns nil for a long file.
local function parse_short_file(path)
    local file = assert(fio.open(path, {'O_RDONLY'}))
    local text = file:read()
    file:close()
    if #text > MAX_PARSED_BYTES then
        return nil
    end
    return yaml.decode(text)
end

-- True unless the file shows that the declaration is small. Tarantool itself reports an invalid file.
local function can_be_large()
    local is_read, file = pcall(parse_short_file, private_interfaces.get('config._config_file'))
    if not is_read or type(file) ~= 'table' or file.include ~= nil then
        return true
    end
    return has_large_settings(file)
end

-- Returns a copy of a scope and of its inner scopes, without the spaces.
local function omit_spaces(scope, depth)
    local copy = table.copy(scope)
    if type(scope.roles_cfg) == 'table' and type(scope.roles_cfg[ROLE]) == 'table' then
        copy.roles_cfg = table.copy(scope.roles_cfg)
        copy.roles_cfg[ROLE] = table.copy(scope.roles_cfg[ROLE])
        copy.roles_cfg[ROLE].spaces = nil
    end

    local key = SCOPE_KEYS[depth]
    if type(scope[key]) == 'table' then
        copy[key] = {}
        for name, child in pairs(scope[key]) do
            copy[key][name] = type(child) == 'table' and omit_spaces(child, depth + 1) or child
        end
    end
    return copy
end

local function store_without_spaces(config, instance_config, cluster_config, ...)
    local store = private_interfaces.get('config._store')
    return store(config, omit_spaces(instance_config, 1), omit_spaces(cluster_config, 1), ...)
end

-- Decides for the next reading of config.yaml. Without a field of its own, `config` has the method of its metatable.
local function replace_store_if_large(config)
    if can_be_large() then
        config._store = store_without_spaces
    else
        config._store = nil
    end
end

local is_installed = false

--- Takes effect whenever Tarantool reads config.yaml from now on. Idempotent.
function withheld_spaces.install()
    if is_installed or private_interfaces.get('config._store') == nil then
        return
    end
    is_installed = true

    local config = require('config')
    replace_store_if_large(config)
    -- A reload can bring the first large declaration.
    local reload = config.reload
    config.reload = function(...)
        replace_store_if_large(config)
        return reload(...)
    end
end

--- Returns the version of Tarantool if its private method is replaced, although no test has run with that release. Otherwise nil.
function withheld_spaces.find_untested_version()
    local is_replaced = is_installed and require('config')._store == store_without_spaces
    if is_replaced and tarantool_versions.is_untested() then
        return tarantool_versions.get_running()
    end
    return nil
end

return withheld_spaces
