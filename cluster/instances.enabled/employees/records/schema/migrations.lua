-- Loads the schema migrations. Each is a file in migrations/, named after its version, such as 0002_department.lua. It
-- returns a function that the leader runs. The function must be idempotent: it runs again if the leader fails midway.
-- It may only add, because nodes and gateways of the previous version keep running. docs/maintenance.md has an example.
local fio = require('fio')
local files = require('replicaset.files')

local RECORDS = fio.dirname(fio.dirname(fio.abspath(debug.getinfo(1, 'S').source:sub(2))))
local DIRECTORIES = {
    -- Of the project. Not of the working directory, where another application can have its own.
    os.getenv('RECORDS_MIGRATIONS_DIR') or fio.pathjoin(fio.dirname(RECORDS), 'migrations'),
    -- As in version 0.3.0.
    fio.pathjoin(RECORDS, 'migrations'),
}
-- The version that schema.lua creates.
local FIRST_VERSION = 1

local migrations = {}

local function find_all()
    local paths = {}
    for _, directory in ipairs(DIRECTORIES) do
        for _, path in ipairs(files.find(directory, '*.lua')) do
            table.insert(paths, path)
        end
    end
    table.sort(paths, function(a, b) return fio.basename(a) < fio.basename(b) end)
    return paths
end

-- Returns {version, name, run} of each migration, in order. Raises an error that names an invalid file.
local function load_all()
    local all = {}
    for i, path in ipairs(find_all()) do
        local file = fio.basename(path, '.lua')
        local expected = FIRST_VERSION + i
        if tonumber(file:match('^(%d%d%d%d)_[%w_]+$')) ~= expected then
            error(('%s: the next migration must be named %04d_<name>.lua'):format(path, expected), 0)
        end
        local run = dofile(path)
        if type(run) ~= 'function' then
            error(('%s: must return a function'):format(path), 0)
        end
        table.insert(all, {version = expected, name = file, run = run})
    end
    return all
end

migrations.first_version = FIRST_VERSION
migrations.all = load_all()
migrations.last_version = FIRST_VERSION + #migrations.all

return migrations
