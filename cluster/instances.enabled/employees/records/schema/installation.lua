-- Lets a gateway give a cluster its first declaration, so that a first deployment needs no command. The user of a gateway may not change
-- a stored schema, so the leader takes a declaration only if it has none, and only if that alters nothing that is stored.
local activation = require('records.schema.activation')
local alterations = require('records.schema.alterations')
local catalog = require('records.catalog.catalog')
local declarations = require('records.catalog.declarations')
local fun = require('fun')
local leadership = require('replicaset.leadership')
local ownership = require('records.catalog.ownership')
local removed_spaces = require('records.catalog.removed_spaces')
local slices = require('records.storage.slices')
local storage = require('records.releases.storage')
local stored = require('records.releases.stored')

local NOT_LEADER = {status = 'not_applied', code = 'READ_ONLY', message = 'This node may not write now'}
local INTERRUPTED = {status = 'not_applied', code = 'TRY_AGAIN', message = 'The declaration could not be stored yet'}

local function list_no_catalogs()
    return {}
end

---@param space BoundSpace
local function would_alter(space)
    if box.space[space.name] == nil or ownership.is_existing(space) then
        return false
    end
    local is_taken_over = not ownership.is_claimed(space.name)
    return is_taken_over or fun.any(function(step) return not step.makes_room end, alterations.list_steps(space, list_no_catalogs))
end

---@param declaration SentDeclaration
---@param loaded LoadedDeclaration
local function is_harmless(declaration, loaded)
    local list = storage.read_list()
    local is_first_use = #list == 0 and ownership.requests() == nil
    local is_only_stored = #list == 1 and list[1].hash == declaration.hash
    if not is_first_use and not is_only_stored then
        return false
    end
    -- Nodes compute no hashes, so the hash alone proves nothing.
    for _, space in pairs((catalog.bind(loaded.parsed))) do
        if would_alter(space) then
            return false
        end
    end
    return #removed_spaces.match(declaration.summary.removed_spaces, loaded.all).spaces == 0
end

---@param request {declaration: SentDeclaration}
local function install(request)
    local declaration = request.declaration
    local loaded = declarations.build(declaration.summary, declaration.spaces, slices.new_pause())
    if not leadership.may_write() then
        return NOT_LEADER
    elseif stored.find_current() ~= nil then
        return {status = 'ok'}
    elseif not is_harmless(declaration, loaded) then
        local command = stored.needs_upgrade() and 'upgrade' or 'release'
        local message = 'This declaration could change stored rows, so a gateway cannot install it. Run `employee-gateway %s`'
        return {status = 'rejected', code = 'NEEDS_COMMAND', message = message:format(command)}
    end

    if not pcall(storage.write, {declaration}, declaration.hash) then
        box.rollback()
        return INTERRUPTED
    end
    activation.follow()
    return {status = 'ok'}
end

return install
