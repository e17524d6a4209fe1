-- Keeps a large declaration out of the processing of config.yaml by Tarantool 3. That walks through all settings of the roles several
-- times for each node, to look for {{ variables }}. With 400 spaces it takes seconds without a yield, and so causes elections.
--
-- Tarantool's private method config:_store() then gets a placeholder for each space. The spaces are put back wherever the public
-- methods can show them. For a small declaration, no private method is replaced.
local fio = require('fio')
local log = require('log')
local msgpack = require('msgpack')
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

local function find_spaces(scope)
    local settings = type(scope.roles_cfg) == 'table' and scope.roles_cfg[ROLE]
    if type(settings) == 'table' and type(settings.spaces) == 'table' then
        return settings.spaces
    end
    return nil
end

local function list_children(scope, depth)
    local children = scope[SCOPE_KEYS[depth]]
    return type(children) == 'table' and children or {}
end

-- Adds to `overridden` the names that a scope declares again, after one of its outer scopes. Tarantool must merge these spaces.
local function find_overridden(scope, depth, outer_names, overridden)
    local names = table.copy(outer_names)
    for name in pairs(find_spaces(scope) or {}) do
        overridden[name] = overridden[name] or outer_names[name]
        names[name] = true
    end
    for _, child in pairs(list_children(scope, depth)) do
        if type(child) == 'table' then
            find_overridden(child, depth + 1, names, overridden)
        end
    end
    return overridden
end

---@class Withholding The spaces that one reading of config.yaml has withheld.
---@field overridden table<string, boolean> The names of the spaces that are not withheld.
---@field spaces table<string, any> By their placeholders.
---@field count integer

-- Returns a copy of a scope and of its inner scopes, with placeholders for the spaces that have no variables.
---@param withholding Withholding
local function withhold(scope, depth, withholding)
    local copy = table.copy(scope)
    local spaces = find_spaces(scope)
    if spaces ~= nil then
        local remaining = table.copy(spaces)
        for name, space in pairs(spaces) do
            local has_variable = msgpack.encode({name, space}):find('{{', 1, true) ~= nil
            if not has_variable and not withholding.overridden[name] then
                withholding.count = withholding.count + 1
                remaining[name] = ('withheld space %d'):format(withholding.count)
                withholding.spaces[remaining[name]] = space
            end
        end
        copy.roles_cfg = table.copy(scope.roles_cfg)
        copy.roles_cfg[ROLE] = table.copy(scope.roles_cfg[ROLE])
        copy.roles_cfg[ROLE].spaces = remaining
    end

    local children = table.copy(list_children(scope, depth))
    for name, child in pairs(children) do
        if type(child) == 'table' then
            children[name] = withhold(child, depth + 1, withholding)
            copy[SCOPE_KEYS[depth]] = children
        end
    end
    return copy
end

-- Replaces the placeholders in the configuration of one instance. Idempotent.
---@param withholding Withholding
local function put_back(instance_config, withholding)
    local spaces = find_spaces(instance_config) or {}
    for name, value in pairs(spaces) do
        spaces[name] = withholding.spaces[value] or value
    end
end

-- True for the paths of config:get() that can lead to spaces.
local function can_lead_to_spaces(path)
    local first_key = path
    if type(path) == 'table' then
        first_key = path[1]
    end
    return first_key == nil or first_key == '' or tostring(first_key):startswith('roles_cfg')
end

-- Tarantool computes the configuration of a named instance at its first use, from the scopes with the placeholders.
---@param withholding Withholding
local function put_back_on_reads(config_data, withholding)
    local get = assert(config_data.get)
    local instances = assert(config_data._instances)
    config_data.get = function(self, path, options)
        local name = options and options.instance
        if name == nil and path == 'roles_cfg' and options ~= nil and options.use_default then
            -- Tarantool passes this result to the roles, and would walk through it once more, to copy it.
            return self._iconfig_def.roles_cfg
        elseif name ~= nil and instances[name] ~= nil and can_lead_to_spaces(path) then
            put_back(instances[name].iconfig, withholding)
            put_back(instances[name].iconfig_def, withholding)
        end
        return get(self, path, options)
    end
end

-- Raises an error if Tarantool keeps its data in other private fields.
---@param withholding Withholding
local function put_back_everywhere(config_data, cluster_config, withholding)
    put_back(config_data._iconfig, withholding)
    put_back(config_data._iconfig_def, withholding)
    assert(config_data._cconfig ~= nil, 'no _cconfig')
    config_data._cconfig = cluster_config
    put_back_on_reads(config_data, withholding)
end

local function store_without_spaces(config, instance_config, cluster_config, ...)
    local store = private_interfaces.get('config._store')
    local withholding = {overridden = find_overridden(cluster_config, 1, {}, {}), spaces = {}, count = 0}
    store(config, withhold(instance_config, 1, withholding), withhold(cluster_config, 1, withholding), ...)

    local config_data = private_interfaces.get('config._configdata')
    local has_succeeded, err = pcall(put_back_everywhere, config_data, cluster_config, withholding)
    if not has_succeeded then
        log.warn('Tarantool %s must process all spaces of config.yaml, which can take seconds: %s', _TARANTOOL, err)
        store(config, instance_config, cluster_config, ...)
    end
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
