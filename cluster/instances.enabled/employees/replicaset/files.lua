local fio = require('fio')

local files = {}

-- Bytes. Tarantool preallocates this much for its log, and fails to write without it.
local LOG_RESERVE = 1024 * 1024

-- The paths in `directory` whose names match a pattern such as '*.snap'. The directory can have any name.
function files.find(directory, pattern)
    local escaped = directory:gsub('[*?[]', '[%0]')
    return fio.glob(fio.pathjoin(escaped, pattern))
end

-- True if the directory of the log takes writes. Writes a file, because free space alone says nothing about quotas
-- and limits. Yields for as long as the disk needs.
---@return boolean
function files.can_write_log()
    local path = fio.pathjoin(box.cfg.wal_dir, 'disk_check.tmp')
    local file = fio.open(path, {'O_WRONLY', 'O_CREAT', 'O_TRUNC'}, tonumber('600', 8))
    if file == nil then
        return false
    end
    -- fio reports a partial write as a success.
    local is_written = file:write(('\0'):rep(LOG_RESERVE)) and file:stat().size == LOG_RESERVE
    if is_written and box.cfg.wal_mode == 'fsync' then
        is_written = file:fdatasync()
    end
    file:close()
    fio.unlink(path)
    return is_written
end

return files
