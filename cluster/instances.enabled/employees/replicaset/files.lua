local fio = require('fio')

local files = {}

-- The paths in `directory` whose names match a pattern such as '*.snap'. The directory can have any name.
function files.find(directory, pattern)
    local escaped = directory:gsub('[*?[]', '[%0]')
    return fio.glob(fio.pathjoin(escaped, pattern))
end

return files
