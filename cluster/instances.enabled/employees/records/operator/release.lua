-- The steps of `employee-gateway plan` and `release` (src/admin/release), and of a save under `start`.
local agreement = require('records.schema.agreement')
local alterations = require('records.schema.alterations')
local binding = require('records.catalog.binding')
local entries = require('records.declaration.entries')
local layout = require('records.catalog.layout')
local on_leader = require('records.operator.steps').on_leader
local own_file = require('records.releases.own_file')
local ownership = require('records.catalog.ownership')
local problems = require('records.declaration.problems')
local schema = require('records.schema.schema')
local spaces = require('records.catalog.spaces')
local stored = require('records.releases.stored')
local word_backlog = require('records.storage.word_backlog')
local wait_until = require('records.operator.steps').wait_until

local RELOADING = require('records.operator.steps').RELOADING
-- Seconds.
local TIMEOUT = 20

local steps = {plan = on_leader(require('records.operator.plan'))}

-- Returns the hash of the declaration that the file has.
function steps.reload()
    local config = require('config')
    -- Tarantool 2.6 has no status.
    if config.info ~= nil and config:info().status:endswith('_in_progress') then
        error(RELOADING, 0)
    end
    config:reload()
    agreement.publish()
    return own_file.hash
end

local function own_position()
    return {id = box.info.id, lsn = box.info.lsn}
end

local function is_complete(space, served)
    for _, field in ipairs(served and space.listed or {}) do
        if served.by_name[field.name] == nil then
            return false
        end
    end
    for _, fields in ipairs(served and space.sorted_by or {}) do
        if layout.find_index(box.space[space.name], layout.sort_index(space, fields)) == nil then
            return false
        end
    end
    return served ~= nil
end

-- The problems of the spaces of this project that lack something. Rows that only contradict a constraint are no such problem.
local function obstacles()
    local own, found = spaces.catalog(own_file.hash), {}
    for _, problem in ipairs(schema.problems()) do
        local space = own.declared[own.stored_names[problem.space]]
        local is_in_the_way = space == nil or not ownership.is_existing(space) and not is_complete(space, own.served[space.name])
        found[#found + 1] = is_in_the_way and problem or nil
    end
    return problems.texts(found)
end

-- Gateways that search must not get the declaration before the words have their index.
local function is_ensured()
    return schema.is_ensured() and not word_backlog.is_filling()
end

steps.progress = on_leader(function()
    agreement.condition:signal()
    return {
        hash = own_file.hash, is_ensured = is_ensured(), is_changing = schema.is_changing(), stage = agreement.stage(),
        remaining = schema.remaining(), problems = problems.texts(schema.problems()), obstacles = obstacles(), position = own_position(),
    }
end)

-- Returns `space.field` for each field that this leader has erased since its start, or will erase by its config.yaml.
steps.erasures = on_leader(function()
    local is_erased = table.copy(alterations.erased)
    for _, space in pairs(spaces.declared()) do
        local format = box.space[space.name] and box.space[space.name]:format() or {}
        for _, name in ipairs(space.conflict == nil and space.removed or {}) do
            if binding.find_field(format, name) ~= nil then
                is_erased[('%s.%s'):format(space.declared_name, name)] = true
            end
        end
    end
    return setmetatable(entries.sorted_keys(is_erased), {__serialize = 'seq'})
end)

-- `release` is {id, hash}.
steps.announce = on_leader(function(release)
    stored.announce(release)
    return true
end)

-- For `employee-gateway/testing`.
steps.wait_for_schema = on_leader(function()
    wait_until(is_ensured, TIMEOUT, 'changing the spaces takes more than %d s')
    return obstacles()[1] and error(table.concat(obstacles(), '\n'), 0) or own_position()
end)

function steps.wait_for_position(position)
    wait_until(function() return (box.info.vclock[position.id] or 0) >= position.lsn end, TIMEOUT, 'replication takes more than %d s')
end

return steps
