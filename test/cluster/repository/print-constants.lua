-- Loads the application, and prints each numeric constant of its modules as a line "records/write/shifts LEASE_SECONDS 0.4". A constant is
-- a local variable or a field of the module whose name is in upper case. So no module needs to export a constant only for a test.
local MAX_DEPTH = 2

local function print_numbers(module_path, name, value, depth)
    if type(value) == 'number' then
        print(('%s %s %.17g'):format(module_path, name, value))
    elseif type(value) == 'table' and depth < MAX_DEPTH then
        for key, item in pairs(value) do
            if type(key) == 'string' and key:match('^[%a_]+$') then
                print_numbers(module_path, name .. '.' .. key, item, depth + 1)
            end
        end
    end
end

---@type table<string, table<string, any>> The local variables of each file, as they are when the file returns its module.
local locals_by_path = {}

local function note_locals()
    local frame = debug.getinfo(2, 'S')
    local module_path = frame.what == 'main' and frame.source:match('^@.*/employees/(.+)%.lua$')
    if not module_path then
        return
    end
    local locals = {}
    for index = 1, math.huge do
        local name, value = debug.getlocal(2, index)
        if name == nil then
            break
        end
        locals[name] = value
    end
    locals_by_path[module_path] = locals
end

-- Compiled code calls no hooks.
jit.off()
debug.sethook(note_locals, 'r')
require('replicaset.head_start')
require('roles.failover')
require('roles.records')
debug.sethook()

for module_path, locals in pairs(locals_by_path) do
    local module = package.loaded[module_path:gsub('/', '.')]
    for _, values in ipairs({locals, type(module) == 'table' and module or {}}) do
        for name, value in pairs(values) do
            if type(name) == 'string' and name:match('^%u[%u%d_]*$') then
                print_numbers(module_path, name, value, 0)
            end
        end
    end
end
os.exit(0)
