-- Tells the recorder the spaces of all declarations that gateways can have, so that a leader with an older file leaves no gap.
local recorder = require('records.changes.recorder')
local spaces = require('records.catalog.spaces')

local recorded_spaces = {}

local is_on = false
-- The names that the recorder has, as one text.
local last

-- On every node: a release on the leader can add a declaration at any time.
function recorded_spaces.update()
    local all = {spaces.declared()}
    for _, catalog in ipairs(spaces.other_catalogs()) do
        table.insert(all, catalog.declared)
    end
    local declared, names = {}, {}
    for _, bound in ipairs(is_on and all or {}) do
        for name, space in pairs(bound) do
            names[#names + 1], declared[name] = declared[name] == nil and name or nil, declared[name] or space
        end
    end
    table.sort(names)
    if table.concat(names, '\n') ~= last then
        last = table.concat(names, '\n')
        recorder.configure(declared)
    end
end

function recorded_spaces.configure(wanted)
    is_on, last = wanted, nil
    recorded_spaces.update()
end

return recorded_spaces
