-- Tells changes/recorder.lua which spaces to record in the change log. During a release, gateways can declare spaces that the
-- declaration of this node lacks. These spaces are recorded too, so that their logs have no gap.
local binding = require('records.catalog.binding')
local bound_spaces = require('records.catalog.bound_spaces')
local entries = require('records.declaration.entries')
local recorder = require('records.changes.recorder')
local spaces = require('records.catalog.spaces')
local stored = require('records.releases.stored')

local recorded_spaces = {}

local is_recording = false
-- The joined names of the spaces that the recorder was last given. Nil makes the next update configure the recorder in any case.
local configured_names
-- All that the names of the spaces depend on, at the last update.
local updated_for = {}

-- Returns {stored name -> {declared, declaration}} for all declarations in use. If several declare a space, that of this node wins.
local function collect_declared_spaces()
    local by_name = {}
    for _, declaration in ipairs({spaces.parsed, unpack(spaces.other_declarations())}) do
        for _, declared in pairs(declaration) do
            local name = binding.bound_name(declared)
            by_name[name] = by_name[name] or {declared = declared, declaration = declaration}
        end
    end
    return by_name
end

local function is_current()
    return configured_names ~= nil and updated_for.parsed == spaces.parsed and updated_for.list == stored.list()
        and updated_for.schema_version == binding.schema_version()
end

-- Configures the recorder if the set of spaces has changed. Every node repeats this, because the leader can store another
-- declaration at any time.
function recorded_spaces.update()
    if is_current() then
        return
    end
    updated_for = {parsed = spaces.parsed, list = stored.list(), schema_version = binding.schema_version()}

    local recorded = is_recording and collect_declared_spaces() or {}
    local names = table.concat(entries.sorted_keys(recorded), '\n')
    if names == configured_names then
        return
    end
    configured_names = names
    local bound = {}
    for name, space in pairs(recorded) do
        bound[name] = bound_spaces.get(space.declared, space.declaration)
    end
    recorder.configure(bound)
end

-- Turns the recording on or off.
function recorded_spaces.configure(should_record)
    is_recording = should_record
    configured_names = nil
    recorded_spaces.update()
end

return recorded_spaces
