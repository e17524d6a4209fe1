-- Warns if the planned changes of a schema need more time or memory than this node has. operator/estimates.lua measures the needs.
local capacity = require('records.storage.capacity')
local fio = require('fio')
local leadership = require('replicaset.leadership')
local write_pause = require('records.storage.write_pause')

local plan_warnings = {}

local MAX_FILE_BYTES = 4096
local TOO_LONG = '%s: "%s" takes about %.1f s on the leader, and writes wait for at most %d s. '
    .. 'It fails unless no client writes to the space for that long'
local NO_HOST_MEMORY = '%s: "%s" needs about %d MB outside of memtx.memory, and the host of the leader has %d MB available'
local NO_MEMTX_MEMORY = 'the new indexes need about %d MB of memtx.memory, and the leader has %d MB free: raise it first'

local function to_megabytes(bytes)
    return math.ceil(bytes / 1e6)
end

-- Returns the number that `pattern` finds in a file, or nil if the file or the number is missing.
local function read_number(path, pattern)
    local file = fio.open(path, {'O_RDONLY'})
    if file == nil then
        return nil
    end
    local text = file:read(MAX_FILE_BYTES) or ''
    file:close()
    return tonumber(text:match(pattern) or '')
end

-- Returns the bytes that this process can still get from Linux and from its container; infinity if that is unknown.
local function find_available_memory()
    local host_kilobytes = read_number('/proc/meminfo', 'MemAvailable:%s*(%d+)') or math.huge
    local container_limit = read_number('/sys/fs/cgroup/memory.max', '^%d+') or math.huge
    -- memory.current would be too high: it includes cached files, which the kernel frees on demand.
    local container_used = read_number('/sys/fs/cgroup/memory.stat', '^anon (%d+)') or 0
    return math.min(1024 * host_kilobytes, container_limit - container_used)
end

-- Appends warnings if a step takes longer than writes can be paused, or needs more temporary memory than the host has.
local function add_step_warnings(warnings, step)
    local estimate = step.estimate
    -- On Tarantool 3, which has MVCC, a change cannot complete while clients write. On 2.6, it continues when the writes resume.
    local is_tarantool_3 = leadership.has_synchronous_spaces()
    if estimate.seconds > write_pause.LIMIT and is_tarantool_3 then
        table.insert(warnings, TOO_LONG:format(step.subject, step.text, estimate.seconds, write_pause.LIMIT))
    end

    local available = find_available_memory()
    if estimate.temporary_bytes > available then
        local needed = to_megabytes(estimate.temporary_bytes)
        table.insert(warnings, NO_HOST_MEMORY:format(step.subject, step.text, needed, to_megabytes(available)))
    end
end

-- Returns the warnings for each step with an estimate, and a warning if the new indexes together do not fit into memtx.memory.
---@param steps {subject: string, text: string, estimate: Estimate?}[]
---@return string[]
function plan_warnings.find(steps)
    local warnings = {}
    local index_bytes = 0
    for _, step in ipairs(steps) do
        if step.estimate ~= nil then
            index_bytes = index_bytes + (step.estimate.index_bytes or 0)
            add_step_warnings(warnings, step)
        end
    end

    local memory = capacity.memory()
    local free = math.max(0, tonumber(memory.limit - memory.used))
    if index_bytes > free then
        table.insert(warnings, NO_MEMTX_MEMORY:format(to_megabytes(index_bytes), to_megabytes(free)))
    end
    return warnings
end

return plan_warnings
