-- Makes the current declaration of the cluster that of this node. Every node does so as soon as it sees that declaration, whatever its
-- config.yaml says.
local attempts = require('records.schema.attempts')
local active = require('records.releases.active')
local declarations = require('records.catalog.declarations')
local members = require('replicaset.members')
local outcomes = require('records.storage.outcomes')
local problems = require('records.declaration.problems')
local rebuild = require('records.rebuild.rebuild')
local recorded_spaces = require('records.changes.recorded_spaces')
local retention = require('records.changes.retention')
local samples = require('records.catalog.samples')
local slices = require('records.storage.slices')
local spaces = require('records.catalog.spaces')
local stored = require('records.releases.stored')
local task_backlogs = require('records.tasks.backlogs')

local activation = {}

---@class ActivationOptions
---@field problems table[] Those of the node itself, which are reported with those of the declaration.
---@field ensure_again fun() Lets the leader check the schema again.
---@field on_switch fun() Called after each switch. Must not yield.

---@type ActivationOptions
local options
-- True if the declaration must be activated even if it is the same.
local is_due = false

-- No request may see a part of this, so it takes no pauses.
---@param entry StoredEntry
---@param loaded LoadedDeclaration
local function switch_to(entry, loaded)
    is_due = false
    active.set(entry)
    spaces.configure(loaded, problems.sorted(loaded.mistakes, options.problems))
    attempts.forget()

    local settings = entry.compiled.settings_by_node[members.self()] or entry.compiled.settings
    outcomes.configure(settings)
    retention.configure(settings.changes, task_backlogs.list_kept)
    recorded_spaces.configure(settings.changes ~= false)
    rebuild.configure({min_rows = tonumber(settings.rebuild_min_rows), ensure_again = options.ensure_again})
    options.on_switch()
end

---@return StoredEntry?
local function find_due()
    if is_due or not stored.is_followed() then
        return stored.find_current()
    end
    return nil
end

--- Switches to the current declaration, if the cluster has one. Can yield, and requests get the former declaration meanwhile.
function activation.follow()
    local entry = find_due()
    while entry ~= nil do
        local pause = slices.new_pause()
        local loaded = declarations.load(entry, pause)
        spaces.prepare(loaded.parsed, pause)
        -- A sharded space is served only if its stored rows fit its buckets.
        samples.take(loaded.parsed)

        local latest = find_due()
        if latest ~= nil and latest.compiled.digest == loaded.digest then
            switch_to(latest, loaded)
        end
        entry = find_due()
    end
end

--- Like follow(), also if the declaration is the same: limits depend on the options of Tarantool, and failed steps run again.
function activation.renew()
    is_due = true
    activation.follow()
end

---@param given ActivationOptions
function activation.configure(given)
    options = given
end

return activation
