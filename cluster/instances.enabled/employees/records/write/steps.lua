-- A write is one step, {space, operation, arguments}; a batch is a step with others. The operation names a kind:
--
--   arguments                     the set of their names. write/fingerprints.lua covers new ones by itself
--   parse(space, arguments)       validates them before the transaction. Returns `parsed`, a list if it has several rows. At
--                                 an invalid value, it returns what it has so far, and the result of rejections.of_value()
--   targets(space, parsed, list)  with sharding or rules: adds its rows to the list, as write/targets.lua describes them
--   apply(space, parsed)          returns the reply, in the open transaction. The caller rolls back after a rejection.
--                                 It must ask the `guard` of each target, if there is one: write/guards.lua
local constraints = require('records.write.constraints')
local new_rows = require('records.write.new_rows')
local spaces = require('records.catalog.spaces')
local stored_rows = require('records.write.stored_rows')
local validation = require('records.values.validation')
local write_pause = require('records.storage.write_pause')

local steps = {}

local STEP = validation.set({'space', 'operation', 'arguments'})

local batch = {arguments = validation.set({'writes'})}

local KINDS = {
    add = new_rows.add,
    update = stored_rows.update,
    remove = stored_rows.remove,
    update_many = stored_rows.update_many,
    remove_many = stored_rows.remove_many,
    batch = batch,
}

-- Returns {kind, space, parsed, problem}.
function steps.parse(given)
    if given.space ~= nil then
        write_pause.wait(given.space)
    end
    local kind, space = KINDS[given.operation], spaces.find(given.space)
    if kind == nil then
        validation.refuse('the operation %s', given.operation)
    elseif kind ~= batch and space == nil then
        validation.refuse('the space %s', given.space)
    end
    validation.check_keys(given.arguments, kind.arguments, 'a write')
    if space ~= nil and space.write_obstacle ~= nil then
        validation.lack(space.write_obstacle)
    end
    local parsed, problem = kind.parse(space, given.arguments)
    return {kind = kind, space = space, parsed = parsed, problem = problem}
end

function steps.targets(step, list)
    if step.parsed ~= nil then
        step.kind.targets(step.space, step.parsed, list)
    end
    return list
end

function steps.apply(step)
    return step.kind.apply(step.space, step.parsed)
end

-- True if a valid step changes vinyl spaces.
function steps.is_vinyl(given)
    local writes = given.arguments.writes
    local existing = box.space[(writes and writes[1] or given).space]
    return existing ~= nil and existing.engine == 'vinyl'
end

-- The gateway computes a batch from rows that can change before a retry. An invalid batch is therefore rejected inside
-- the transaction, so that every retry gets the stored outcome of the first attempt.
function batch.parse(_, given)
    if #given.writes > constraints.MAX_ROWS then
        return {steps = {}, rejection = {status = 'rejected', code = 'TOO_MANY_WRITES'}}
    end
    local list, first = {}, given.writes[1]
    for i, write in ipairs(given.writes) do
        validation.check_keys(write, STEP, 'a write')
        list[i] = steps.parse(write)
        if list[i].problem ~= nil then
            return {steps = list, rejection = {status = 'rejected', code = 'INVALID_WRITE', id = write.arguments.id}}
        elseif steps.is_vinyl(write) ~= steps.is_vinyl(first) then
            validation.lack(('one transaction cannot write to %s and %s: their engines differ'):format(first.space, write.space))
        end
    end
    return {steps = list}
end

function batch.targets(_, parsed, list)
    for _, step in ipairs(parsed.steps) do
        steps.targets(step, list)
    end
end

-- Replies with the rows of each step, or with the first rejection.
function batch.apply(_, parsed)
    local rows = {}
    for i, step in ipairs(parsed.rejection == nil and parsed.steps or {}) do
        local reply = steps.apply(step)
        if reply.status ~= 'ok' then
            reply.place = i - 1
            return reply
        end
        rows[i] = reply.rows
    end
    return parsed.rejection or {status = 'ok', rows = rows}
end

return steps
