-- Repeats the writes of all clients to a space in its copy, in their transactions. See rebuild.lua. A row that the copy refuses does
-- not fail the write: it is left to copier.lua.
local copy = require('records.rebuild.copy')
local key_def = require('key_def')
local triggers = require('records.catalog.triggers')

local mirror = {}

-- Each of these keys rewrites the state. With more of them, the copier goes through all rows again.
local MAX_MISSED_KEYS = 100

---@type string?
local mirrored_name
-- The last election term that this node has won.
local won_term

local function leave_to_copier(key)
    box.space[copy.NAME]:delete(key)
    local state = assert(copy.read_state())
    if #state.missed_keys < MAX_MISSED_KEYS then
        table.insert(state.missed_keys, key)
        copy.write_state(state)
    else
        copy.write_state({term = state.term, row_count = 0, missed_keys = {}})
    end
end

---@param definition CopyDefinition
local function create_observer(definition)
    local write_row = copy.create_writer(definition)
    local primary_key = key_def.new(box.space[copy.NAME].index[0].parts)

    local function repeat_change(previous, row)
        if row == nil then
            box.space[copy.NAME]:delete(primary_key:extract_key(previous))
        elseif not pcall(write_row, row) then
            leave_to_copier(primary_key:extract_key(row))
        end
    end

    return function(previous, row)
        -- The copy is gone while its swap or drop waits for the quorum. A rollback of that also rolls back this write.
        if box.space[copy.NAME] ~= nil and not pcall(repeat_change, previous, row) then
            -- The memory is full.
            copy.clear_state()
        end
    end
end

function mirror.detach()
    if mirrored_name ~= nil then
        triggers.set_mirror(mirrored_name, nil)
        mirrored_name = nil
    end
end

--- Mirrors the source of the current copy, if there is one. No write may have reached the source without the copy.
function mirror.attach()
    mirror.detach()
    local definition = copy.find()
    if definition ~= nil then
        triggers.set_mirror(definition.space_name, create_observer(definition))
        mirrored_name = definition.space_name
    end
end

---@param space_name string
function mirror.is_attached_to(space_name)
    return mirrored_name == space_name
end

-- Runs before the node can become writable.
local function attach_if_elected()
    local election = box.info.election
    if election.state == 'leader' and election.term ~= won_term then
        won_term = election.term
        mirror.attach()
    end
end

--- Makes this node mirror from its next election on. Can be called before the first box.cfg(). Idempotent.
function mirror.start()
    if type(box.cfg) == 'table' and not box.info.ro then
        won_term = box.info.election.term
    end
    require('trigger').set('box.ctl.on_election', 'records.rebuild', attach_if_elected)
end

return mirror
