-- Loads the data files in the working directory, for a script that works on a scratch copy of a backup or an archive.
local json = require('json')
local tarantool_versions = require('replicaset.tarantool_versions')

local scratch = {}

-- High enough for any stored row. The real limit was enforced by the nodes when they wrote the rows.
scratch.MAX_TUPLE_BYTES = 2 ^ 30
local LOG_LEVEL_ERROR = 2

---@param memory integer The limit for the rows of memtx, in bytes.
function scratch.load(memory)
    tarantool_versions.assert_supported()
    box.cfg({
        memtx_memory = memory,
        memtx_max_tuple_size = scratch.MAX_TUPLE_BYTES,
        vinyl_max_tuple_size = scratch.MAX_TUPLE_BYTES,
        replication_synchro_quorum = 1,
        checkpoint_interval = 0,
        feedback_enabled = false,
        log_level = LOG_LEVEL_ERROR,
    })
end

-- Calls `main` with the JSON of the standard input, prints its result as one line of JSON, and exits. After an error, exits with 1.
---@param main fun(request: table): table
function scratch.run_script(main)
    local ok, result = pcall(main, json.decode(io.read('*a')))
    if not ok then
        io.stderr:write(tostring(result))
        os.exit(1)
    end
    io.stdout:write(json.encode(result), '\n')
    io.stdout:flush()
    os.exit(0)
end

return scratch
