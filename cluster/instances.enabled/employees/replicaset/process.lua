-- The end of this process: its shutdown, and a restart in place (execve(2)) with the same pid, parent and environment.
-- Some states of Tarantool have no other way out. A restart is as safe as a crash.
local ffi = require('ffi')
local fiber = require('fiber')
local fio = require('fio')
local log = require('log')
local private_interfaces = require('replicaset.private_interfaces')

ffi.cdef([[
    int execv(const char *path, char *const argv[]);
    void _exit(int status);
    unsigned int alarm(unsigned int seconds);
]])
-- Some builds of Tarantool declare it already.
pcall(ffi.cdef, 'int fcntl(int fd, int command, ...);')

-- fcntl(2)
local F_SETFD, FD_CLOEXEC = 2, 1
-- Descriptors that other threads can open while the highest one is looked up.
local FD_MARGIN = 1024

-- Where relative paths of the configuration start; process.work_dir changes it after this module is loaded.
local start_directory = fio.cwd()

local process = {
    -- True if Tarantool has run internal/config/extras.lua. It skips that file in silence if it cannot load it, or has its own.
    has_start_hook = false,
}

local is_stopping = false
box.ctl.on_shutdown(function() is_stopping = true end)

-- True during a shutdown. Yields first, because the caller can be a shutdown trigger that was started before ours.
function process.is_stopping()
    fiber.yield()
    return is_stopping
end

-- Sockets and the lock on the data directory must not stay open in the new program. The kernel closes them when it ends
-- the other threads: closed earlier, they would make one of these threads abort the process.
local function close_files_on_exec()
    local highest = 0
    for _, fd in ipairs(fio.listdir('/proc/self/fd')) do
        highest = math.max(highest, tonumber(fd))
    end
    for fd = 3, highest + FD_MARGIN do
        ffi.C.fcntl(fd, F_SETFD, ffi.cast('int', FD_CLOEXEC))
    end
end

-- Tarantool 3 does not keep its command line, but reads the same from the environment. Exits if that cannot be arranged.
local function pass_command_line()
    local path = private_interfaces.get('config._config_file')
    local name = private_interfaces.get('config._instance_name')
    if path == nil or name == nil then
        log.warn('This Tarantool cannot restart in place: start this node again')
        -- os.exit() would wait for the first box.cfg() to end.
        ffi.C._exit(1)
    end
    os.setenv('TT_CONFIG', path)
    os.setenv('TT_INSTANCE_NAME', name)
end

-- Runs Tarantool again with `arguments`; without any, as this node of Tarantool 3. Does not return. `purpose` completes
-- "Restarting to".
function process.restart(purpose, arguments)
    log.warn('Restarting to %s', purpose)
    if arguments == nil then
        pass_command_line()
    end
    local executable = fio.readlink('/proc/self/exe')
    local words = {executable, unpack(arguments or {})}
    -- Ends in a null pointer.
    local argv = ffi.new('const char *[?]', #words + 1)
    for i, word in ipairs(words) do
        argv[i - 1] = word
    end
    fio.chdir(start_directory)
    close_files_on_exec()
    -- Tarantool 3 has a timer that would survive and end the new program (execve(2), setitimer(2)).
    ffi.C.alarm(0)
    ffi.C.execv(executable, ffi.cast('char *const *', argv))
    os.exit(1)
end

return process
