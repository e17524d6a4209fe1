-- Keeps the tasks of a removed row from reaching the row of another tenant. A task runs without rules, and knows its rows by their
-- ids. So while a task can use the id of a removed row, only a caller who may write that row can give the id to a new row. Other
-- callers get the same rejection as before the removal.
--
-- Natural keys are not reserved: the next tenant has no other key to choose.
local ids = require('records.write.ids')
local indexes = require('records.catalog.indexes')
local named_ids = require('records.tasks.named_ids')
local removals = require('records.changes.removals')
local task_storage = require('records.tasks.storage')
local values = require('records.values.values')

local reserved_ids = {}

local function generates_ids(space)
    if #space.key > 1 then
        return false
    end
    return space.has_serial_ids or space.key[1].type_name == 'uuid' or box.space[space.name].index[0].sequence_id ~= nil
end

-- True for a new row whose id a caller under rules has chosen. A transaction in vinyl cannot read the tasks.
local function has_chosen_id(target)
    local space, guard = target.space, target.write.guard
    if not target.is_new or guard == nil or space.is_vinyl or target.write.id_issuer ~= nil then
        return false
    end
    return target.values[space.key[1].number] ~= nil and generates_ids(space) and guard:restricts_new_rows(space.name)
end

-- Returns the targets (write/targets.lua) that mark() must examine. Must precede the transaction, and can yield.
function reserved_ids.prepare(targets)
    local examined = {}
    if task_storage.tasks() == nil then
        return examined
    end
    for _, target in ipairs(targets) do
        if has_chosen_id(target) then
            removals.catch_up(target.space)
            table.insert(examined, target)
        end
    end
    return examined
end

---@param named_by_space table<table, {keys: table?}> Caches named_ids.collect().
local function is_named(space, key, named_by_space)
    named_by_space[space] = named_by_space[space] or {keys = named_ids.collect(space)}
    local keys = named_by_space[space].keys
    return keys == nil or keys[key] == true
end

local function is_reserved(target, named_by_space)
    local space = target.space
    local id = target.values[space.key[1].number]
    local key = values.key_of(space.key, target.values)
    if key == nil or indexes.get(space.name, {id}) ~= nil then
        return false
    end

    local removed_row = removals.find(space, key)
    if removed_row == nil then
        -- The log can have dropped the removal, and then the owner is unknown.
        return named_ids.has_change_task(space, key) or (ids.may_be_generated(space, id) and is_named(space, key, named_by_space))
    elseif target.write.guard:permits_adding(space.name, removed_row) then
        return false
    end
    return named_ids.has_change_task(space, key) or named_ids.has_backlog(space) or is_named(space, key, named_by_space)
end

-- Sets `write.is_reserved` of the targets from prepare(). Must run in the transaction, before it adds tasks.
function reserved_ids.mark(targets)
    if #targets == 0 then
        return
    end
    local named_by_space = {}
    for _, target in ipairs(targets) do
        target.write.is_reserved = is_reserved(target, named_by_space)
    end
end

return reserved_ids
