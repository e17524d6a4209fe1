-- The anonymous replica of an archive, for src/admin/backup/archive/replica.ts. It keeps its files in the working directory, does not
-- listen, and runs no role. Each line of its input is a request in JSON, {id, name, argument}. Each line of its output is a reply,
-- {id, result} or {id, error}. It exits at the end of its input, so it never outlives the command.
local fio = require('fio')

package.path = fio.dirname(fio.dirname(arg[0])) .. '/?.lua;' .. package.path

local archive_mark = require('records.storage.archive_mark')
local ffi = require('ffi')
local fibers = require('replicaset.fibers')
local json = require('json')
local scratch = require('backup.scratch')
local socket = require('socket')
local tarantool_versions = require('replicaset.tarantool_versions')
local unanswered_copy = require('replicaset.joins.unanswered_copy')

-- The command reads a whole log file into its memory.
local MAX_LOG_BYTES = 32 * 2 ^ 20
-- How long the start waits for a node that is down.
local CONNECT_TIMEOUT_SECONDS = 3
-- Includes the time to connect, and the default of `replication.synchro_timeout`.
local COPY_TIMEOUT_SECONDS = 15
local STANDARD_INPUT = 0

ffi.cdef('void _exit(int status);')

local requests = {}

-- The command then starts another replica.
local function exit_without_copy()
    io.stderr:write(unanswered_copy.CAUSE, '\n')
    -- os.exit() would wait for the start to end.
    ffi.C._exit(1)
end

-- Loads the files of the working directory, or copies the data from the nodes. Then follows the nodes.
---@param settings {nodes: table[], hasData: boolean, memory: integer, replicationTimeout: number}
function requests.start(settings)
    tarantool_versions.assert_supported()
    local options = {
        replication_anon = true,
        read_only = true,
        replication_timeout = settings.replicationTimeout,
        replication_connect_timeout = CONNECT_TIMEOUT_SECONDS,
        memtx_memory = settings.memory,
        memtx_max_tuple_size = scratch.MAX_TUPLE_BYTES,
        vinyl_max_tuple_size = scratch.MAX_TUPLE_BYTES,
        -- Hides a mark until it is confirmed.
        memtx_use_mvcc_engine = true,
        -- After a power failure, the log must not be shorter than the segments that were copied from it.
        wal_mode = 'fsync',
        wal_max_size = MAX_LOG_BYTES,
        -- A snapshot lets Tarantool remove the logs from before the previous one. So only the command asks for snapshots, after it has
        -- copied the logs.
        checkpoint_interval = 0,
        checkpoint_count = 2,
        feedback_enabled = false,
        log_level = 'error',
    }
    -- If Tarantool knows the nodes while it loads its files, and they no longer have the next logs, it silently starts over.
    if not settings.hasData then
        options.replication = settings.nodes
        unanswered_copy.watch(COPY_TIMEOUT_SECONDS, exit_without_copy)
    end
    box.cfg(options)
    box.cfg({replication = settings.nodes})
    return box.info.replicaset.uuid
end

---@param settings {nodes: table[]}
function requests.change_sources(settings)
    box.cfg({replication = settings.nodes})
end

-- Returns the time of the newest confirmed mark, the received position of each node by its id, and the state of each connection.
function requests.status()
    local positions = setmetatable({}, {__serialize = 'map'})
    local upstreams = {}
    for id, node in pairs(box.info.replication) do
        positions[tostring(id)] = node.lsn
        if node.upstream ~= nil then
            table.insert(upstreams, {status = node.upstream.status, message = node.upstream.message})
        end
    end
    local mark = archive_mark.read()
    return {markAt = mark and mark.at, positions = positions, upstreams = upstreams}
end

-- Writes a snapshot. Returns its files, which stay until the next call, and the UUID of one member of the replica set.
function requests.snapshot()
    local member = box.space._cluster.index.primary:min().uuid
    box.backup.stop()
    box.snapshot()
    return {files = box.backup.start(), member = member}
end

local function reply_to(request)
    local ok, result = pcall(requests[request.name], request.argument)
    local reply = {id = request.id}
    if ok then
        reply.result = result
    else
        reply.error = tostring(result)
    end
    io.stdout:write(json.encode(reply), '\n')
    io.stdout:flush()
end

-- Node.js connects the input of a child process through a socket.
local input = socket.from_fd(STANDARD_INPUT)
input:nonblock(true)
while true do
    local line = input:read('\n')
    if line == nil or line == '' then
        os.exit(0)
    end
    fibers.start('request', reply_to, json.decode(line))
end
