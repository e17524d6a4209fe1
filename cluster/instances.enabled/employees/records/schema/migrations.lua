-- Loads the schema migrations. Each is a file in migrations/, named after its version, such as 0002_department.lua. It
-- returns a function that the leader runs. The function must be idempotent: it runs again if the leader fails midway.
-- It may only add, because nodes and gateways of the previous version keep running. docs/maintenance.md has an example.
local fio = require('fio')
local files = require('replicaset.files')

local RECORDS = fio.dirname(fio.dirname(fio.abspath(debug.getinfo(1, 'S').source:sub(2))))
-- Of the project. Not of the working directory, where another application can have its own.
local DIRECTORY = os.getenv('RECORDS_MIGRATIONS_DIR') or fio.pathjoin(fio.dirname(RECORDS), 'migrations')
-- Files in this folder would never run.
local FORMER_DIRECTORY = fio.pathjoin(RECORDS, 'migrations')
-- The version that schema.lua creates.
local FIRST_VERSION = 1

local migrations = {}

local function find_all()
    if #files.find(FORMER_DIRECTORY, '*.lua') > 0 then
        error(('%s is no longer read: move its files to %s'):format(FORMER_DIRECTORY, DIRECTORY), 0)
    end
    local paths = files.find(DIRECTORY, '*.lua')
    table.sort(paths)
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
