-- Keeps the declared spaces out of the processing of config.yaml by Tarantool 3. Since version 3.6, that walks through all settings of
-- the roles several times for each node, to look for {{ variables }}. With 400 spaces it takes seconds without a yield, and so causes
-- elections.
--
-- The spaces are put back into the configuration of this node afterwards. config:get() for another instance lacks them.
local msgpack = require('msgpack')

local withheld_spaces = {}

local ROLE = 'roles.records'
-- The keys of the nested scopes of config.yaml, from the outside in.
local SCOPE_KEYS = {'groups', 'replicasets', 'instances'}

local function find_settings(scope)
    local settings = type(scope.roles_cfg) == 'table' and scope.roles_cfg[ROLE]
    if type(settings) == 'table' and type(settings.spaces) == 'table' then
        return settings
    end
    return nil
end

-- Removes the spaces without variables from one scope, and returns them by name. Changes no table that the scope may share with others.
local function withhold(scope)
    local withheld = {}
    local settings = find_settings(scope)
    if settings == nil then
        return withheld
    end

    local remaining = {}
    for name, space in pairs(settings.spaces) do
        if msgpack.encode({name, space}):find('{{', 1, true) then
            remaining[name] = space
        else
            withheld[name] = space
        end
    end
    scope.roles_cfg = table.copy(scope.roles_cfg)
    scope.roles_cfg[ROLE] = table.copy(settings)
    scope.roles_cfg[ROLE].spaces = remaining
    return withheld
end

local function withhold_in_all_scopes(scope, depth)
    withhold(scope)
    local children = scope[SCOPE_KEYS[depth]]
    for _, child in pairs(type(children) == 'table' and children or {}) do
        if type(child) == 'table' then
            withhold_in_all_scopes(child, depth + 1)
        end
    end
end

local function put_back(scope, withheld)
    local settings = find_settings(scope)
    if settings == nil then
        return
    end
    for name, space in pairs(withheld) do
        settings.spaces[name] = space
    end
end

-- Tarantool passes get('roles_cfg') to the roles. Newer versions would walk through the result once more, to copy it.
local function skip_copy_of_settings(config_data)
    local get = config_data.get
    config_data.get = function(self, path, options)
        local is_for_roles = path == 'roles_cfg' and options ~= nil and options.use_default and options.instance == nil
        if is_for_roles then
            return self._iconfig_def.roles_cfg
        end
        return get(self, path, options)
    end
end

local is_installed = false

--- Takes effect whenever Tarantool reads config.yaml from now on. Idempotent.
function withheld_spaces.install()
    -- Tarantool 2 has no such module, and tarantool2/start.lua provides one without `_store`.
    local has_module, config = pcall(require, 'config')
    if is_installed or not has_module or config._store == nil then
        return
    end
    is_installed = true

    local store = config._store
    config._store = function(self, instance_config, cluster_config, ...)
        local withheld = withhold(instance_config)
        withhold_in_all_scopes(cluster_config, 1)
        store(self, instance_config, cluster_config, ...)
        put_back(self._configdata._iconfig, withheld)
        put_back(self._configdata._iconfig_def, withheld)
        skip_copy_of_settings(self._configdata)
    end
end

return withheld_spaces
