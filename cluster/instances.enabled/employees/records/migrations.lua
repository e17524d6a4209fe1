-- Loads the schema migrations. Each is a file in migrations/, named after its version, such as 0002_department.lua. It
-- returns a function that the leader runs. The function must be idempotent: it runs again if the leader fails midway.
-- It may only add, because nodes and gateways of the previous version keep running. docs/operations.md has an example.
local fio = require('fio')

local DIRECTORY = fio.pathjoin(fio.dirname(fio.abspath(debug.getinfo(1, 'S').source:sub(2))), 'migrations')
-- The version that schema.lua creates.
local FIRST_VERSION = 1

local migrations = {}

-- Returns {version, name, run} of each migration, in order. Raises an error that names an invalid file.
local function load_all()
    local paths = fio.glob(fio.pathjoin(DIRECTORY, '*.lua'))
    table.sort(paths)
    local all = {}
    for i, path in ipairs(paths) do
        local file = fio.basename(path, '.lua')
        local expected = FIRST_VERSION + i
        if tonumber(file:match('^(%d%d%d%d)_[%w_]+$')) ~= expected then
            error(('records/migrations: %s.lua stands where %04d_<name>.lua is expected'):format(file, expected), 0)
        end
        local run = require('records.migrations.' .. file)
        if type(run) ~= 'function' then
            error(('records/migrations: %s.lua returns no function'):format(file), 0)
        end
        table.insert(all, {version = expected, name = file, run = run})
    end
    return all
end

migrations.first_version = FIRST_VERSION
migrations.all = load_all()
migrations.last_version = FIRST_VERSION + #migrations.all

return migrations
