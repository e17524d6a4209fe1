-- The steps of `employee-gateway upgrade`, which compiles the declarations that an earlier release has stored. The command sends this
-- module and releases/storage.lua along (src/admin/release/upgrade.ts), so the nodes can still run the previous release.
local steps = require('records.operator.steps')
local storage = require('records.releases.storage')

local upgrade = {}

upgrade.read = steps.on_leader(storage.list_sources_to_upgrade)

upgrade.read_all = steps.on_leader(storage.list_sources)

-- Takes {declarations, current_hash}.
upgrade.store = steps.writing_on_leader(function(request)
    storage.write(request.declarations, request.current_hash)
    return true
end)

return upgrade
