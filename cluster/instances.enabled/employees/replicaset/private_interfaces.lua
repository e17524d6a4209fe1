-- The functions and fields of Tarantool 3 that this application uses although Tarantool does not document them for Lua. Any release
-- can remove one, so a node looks for all of them at its start. It stops if a required one is missing, and logs an optional one.
--
-- Code reaches an optional interface only through get(), and must work if that returns nil. docs/architecture.md says what each is for.
local ffi = require('ffi')
local log = require('log')
local tarantool_versions = require('replicaset.tarantool_versions')

local private_interfaces = {}

---@class PrivateInterface
---@field name string
---@field find fun(): any Returns nil or false, or raises an error, if the interface is missing.
---@field without string? What a node without the interface does. Nil if the interface is required.
---@field needs_database boolean? True if the interface exists only after the first box.cfg().

---@type PrivateInterface[]
local INTERFACES = {
    {name = 'config._register_source', find = function() return require('config')._register_source end},
    {name = 'box.internal.tuple.bless', find = function() return box.internal.tuple.bless end},
    {name = 'box.txn_id', find = function() return box.txn_id end, needs_database = true},
    {name = 'the metatable of box.cfg', find = function() return getmetatable(box.cfg).__call end, needs_database = true},
    {name = 'box_tuple_t', find = function() return ffi.typeof('box_tuple_t') end},
    {name = 'box_iterator_t', find = function() return ffi.typeof('box_iterator_t') end},
    {
        name = 'struct datetime',
        find = function()
            -- values/times.lua passes the first two fields by their positions.
            local time = ffi.new('struct datetime', 1, 2) --[[@as table]]
            return time.epoch == 1 and time.nsec == 2 and time.tzoffset == 0 and time.tzindex == 0
        end,
    },
    {
        name = 'struct tt_uuid',
        find = function() return ffi.offsetof('struct tt_uuid', 'time_low') and ffi.offsetof('struct tt_uuid', 'time_mid') end,
    },
    {
        name = 'config._config_file',
        find = function() return require('config')._config_file end,
        without = 'exits when it needs a restart',
    },
    {
        name = 'config._instance_name',
        find = function() return require('config')._instance_name end,
        without = 'exits when it needs a restart, and can delay writes while it joins',
    },
    {
        name = 'config._configdata',
        find = function()
            local configuration = require('config')._configdata
            return configuration.get and configuration
        end,
        needs_database = true,
        without = 'notices no default password that a variable of config.yaml supplies',
    },
    {
        name = 'config._store',
        find = function() return getmetatable(require('config')).__index._store end,
        without = 'can pause for seconds when it reads a large declaration',
    },
    {
        name = 'internal.config.applier.sharding',
        find = function() return require('internal.config.applier.sharding').stage_2.apply end,
        without = 'can exit at the first start of a shard, and must then be started again',
    },
    {
        name = 'internal.config.utils.snapshot',
        find = function()
            local reader = require('internal.config.utils.snapshot')
            return reader.get_names and reader
        end,
        without = 'can delay writes while it joins',
    },
    {
        name = 'box.internal.memtx_tx_gc',
        find = function() return box.internal.memtx_tx_gc end,
        without = 'counts rows slowly after a large transaction',
    },
    {
        name = 'box.schema.space.format',
        find = function() return box.schema.space.format end,
        without = 'can refuse a format that a migration has read from a large space',
    },
}

-- The C functions that this application calls by Tarantool's own declarations for the FFI.
local DECLARED_FUNCTIONS = {
    'box_index_get', 'box_index_max', 'box_index_min', 'box_iterator_free', 'box_iterator_next', 'box_tuple_bsize', 'box_tuple_field',
    'box_tuple_field_count', 'box_tuple_ref', 'box_tuple_to_buf', 'box_tuple_unref', 'box_txn_make_sync',
}
-- The C functions that their callers declare.
local EXPORTED_FUNCTIONS = {'box_index_iterator', 'box_tuple_compare_with_key', 'box_tuple_format_default', 'box_tuple_new'}

for _, name in ipairs(DECLARED_FUNCTIONS) do
    table.insert(INTERFACES, {name = name, find = function() return ffi.C[name] end})
end
for _, name in ipairs(EXPORTED_FUNCTIONS) do
    -- Under another name, because the FFI keeps the first declaration of a function.
    ffi.cdef(('void probe_%s(void) asm("%s");'):format(name, name))
    table.insert(INTERFACES, {name = name, find = function() return ffi.C['probe_' .. name] end})
end

---@type table<string, PrivateInterface>
private_interfaces.BY_NAME = {}
for _, interface in ipairs(INTERFACES) do
    private_interfaces.BY_NAME[interface.name] = interface
end

local is_checked = false

---@param interface PrivateInterface
---@return any
local function find(interface)
    local is_found, value = pcall(interface.find)
    return is_found and value or nil
end

---@param names string[]
---@return string
local function describe_missing(names)
    local text = 'Tarantool %s lacks %s. This package works with Tarantool %s to %s'
    return text:format(tarantool_versions.get_running(), table.concat(names, ', '), tarantool_versions.MINIMUM, tarantool_versions.TESTED)
end

---@param names string[]
local function refuse(names)
    error(describe_missing(names) .. ': run one of these versions, or upgrade the package', 0)
end

--- Returns an interface by its name in the list above. If it is missing, returns nil for an optional one, and raises an error otherwise.
---@param name string
---@return any
function private_interfaces.get(name)
    local interface = private_interfaces.BY_NAME[name]
    local value = find(interface)
    if value == nil and interface.without == nil then
        refuse({name})
    end
    return value
end

--- Raises an error if this Tarantool is too old, or lacks a required interface. Before the first box.cfg(), looks only for those that
--- exist by then. The first call after it also logs each optional interface that is missing. Does nothing on Tarantool 2.
function private_interfaces.check()
    if is_checked or tarantool_versions.is_older_than('3.0.0') then
        return
    end
    tarantool_versions.assert_supported()

    local has_database = type(box.cfg) ~= 'function'
    local required_names = {}
    for _, interface in ipairs(INTERFACES) do
        local is_missing = (has_database or not interface.needs_database) and find(interface) == nil
        if is_missing and interface.without == nil then
            table.insert(required_names, interface.name)
        elseif is_missing and has_database then
            log.warn('%s. This node goes on, but %s', describe_missing({interface.name}), interface.without)
        end
    end
    if #required_names > 0 then
        refuse(required_names)
    end
    is_checked = has_database
end

return private_interfaces
