-- Tells changes/recorder.lua which spaces to record in the change log. During a release, gateways can declare spaces that the
-- config.yaml of this node lacks. These spaces are recorded too, so that a leader with an older file leaves no gap in their logs.
local binding = require('records.catalog.binding')
local recorder = require('records.changes.recorder')
local spaces = require('records.catalog.spaces')

local recorded_spaces = {}

local is_recording = false
-- The joined names of the spaces that the recorder was last given. Nil makes the next update configure the recorder in any case.
local configured_names

-- Returns {stored name -> space} for all declarations in use. If several declare the same space, that of this node wins.
local function collect_declared_spaces()
    local by_name = table.copy(spaces.declared())
    for _, declaration in ipairs(spaces.other_declarations()) do
        for _, declared in pairs(declaration) do
            local name = binding.bound_name(declared)
            by_name[name] = by_name[name] or binding.bind(declared, declaration)
        end
    end
    return by_name
end

local function join_sorted_names(spaces_by_name)
    local names = {}
    for name in pairs(spaces_by_name) do
        table.insert(names, name)
    end
    table.sort(names)
    return table.concat(names, '\n')
end

-- Configures the recorder if the set of spaces has changed. Every node repeats this, because the leader can store another
-- declaration at any time.
function recorded_spaces.update()
    local declared = collect_declared_spaces()
    local recorded = is_recording and declared or {}
    local names = join_sorted_names(recorded)
    if names ~= configured_names then
        configured_names = names
        recorder.configure(recorded)
    end
end

-- Turns the recording on or off.
function recorded_spaces.configure(should_record)
    is_recording = should_record
    configured_names = nil
    recorded_spaces.update()
end

return recorded_spaces
