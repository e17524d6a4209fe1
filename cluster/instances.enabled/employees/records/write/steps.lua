-- A write is one step, {space, operation, arguments}; a batch and a sequence are steps with others, which can also have a
-- `parent` (write/children.lua). The operation names a kind:
--
--   arguments                     the set of their names. write/fingerprints.lua covers new ones by itself
--   parse(space, arguments)       validates them before the transaction. Returns `parsed`, a list if it has several rows. At
--                                 an invalid value, it returns what it has so far, and the result of rejections.of_value().
--                                 More arguments can follow: the place of an item, the field that refers to a parent,
--                                 the hash of the gateway's declaration, and whether the write is a trial
--   targets(space, parsed, list)  with sharding or rules: adds its rows to the list, as write/targets.lua describes them
--   apply(space, parsed, progress)  returns the reply, in the open transaction. The caller rolls back after a rejection.
--                                 It must ask the `guard` of each target, if there is one: write/guards.lua
--
-- `progress` belongs to one attempt. It has the id of each row so far by its place, from 1, and what write/dependents.lua and
-- write/written_bytes.lua have counted. Its `deferred_rows` are those of write/deferred_ranges.lua.
-- In a trial, which has only additions, upserts and updates, a step checks its rows and stores none.
-- With `omits_rows`, no step has a parent and the reply is sent without its rows, so they need no conversion.
local children = require('records.write.children')
local deferred_ranges = require('records.write.deferred_ranges')
local guards = require('records.write.guards')
local new_rows = require('records.write.new_rows')
local rejections = require('records.write.rejections')
local spaces = require('records.catalog.spaces')
local stored_rows = require('records.write.stored_rows')
local upserts = require('records.write.upserts')
local validation = require('records.values.validation')
local write_pause = require('records.storage.write_pause')

local steps = {}

local STEP = validation.set({'space', 'operation', 'arguments', 'parent'})
-- The rows of a sequence, or of a custom operation. The gateway has the same limit.
local MAX_ROWS = 1000
-- In `progress`, instead of an id.
local REJECTED = {}

local batch = {arguments = validation.set({'writes'})}
local sequence = {arguments = batch.arguments}

local KINDS = {
    add = new_rows.add,
    update = stored_rows.update,
    remove = stored_rows.remove,
    update_many = stored_rows.update_many,
    remove_many = stored_rows.remove_many,
    upsert = upserts,
    batch = batch,
    sequence = sequence,
}

-- Returns {kind, space, first_space, parent, parsed, problem}. `first_space` is nil for an empty batch. A write, a batch or a
-- sequence adds its `targets`.
function steps.parse(given, hash, is_trial)
    local catalog = spaces.catalog(hash)
    if given.space ~= nil and write_pause.wait(catalog.stored_names[given.space] or given.space) then
        catalog = spaces.catalog(hash)
    end
    local kind, space = KINDS[given.operation], catalog:find(given.space)
    if kind == nil then
        validation.refuse('the operation %s', given.operation)
    elseif kind ~= batch and kind ~= sequence and space == nil then
        validation.refuse('the space %s', given.space)
    end
    validation.check_keys(given.arguments, kind.arguments, 'a write')
    if space ~= nil and space.write_obstacle ~= nil then
        validation.lack(space.write_obstacle)
    end
    local parent = given.parent and children.parse_parent(space, given.parent)
    local parsed, problem = kind.parse(space, given.arguments, nil, parent and parent.field, hash, is_trial)
    local first_space = kind ~= batch and space or parsed.first_space
    local step = {kind = kind, space = space, first_space = first_space, parsed = parsed, problem = problem}
    if parent then
        step.parent = parent
    end
    return step
end

function steps.targets(step, list)
    if step.parsed ~= nil then
        step.kind.targets(step.space, step.parsed, list)
    end
    return list
end

-- True if a parsed step adds and updates no row.
function steps.only_removes(step)
    if step.kind ~= batch and step.kind ~= sequence then
        return step.kind == KINDS.remove or step.kind == KINDS.remove_many
    end
    for _, part in ipairs(step.parsed.steps) do
        if not steps.only_removes(part) then
            return false
        end
    end
    return true
end

-- A reply with rows has their `row_spaces`, which storage/outcomes.lua takes from it.
function steps.apply(step, progress)
    local reply = step.kind.apply(step.space, step.parsed, progress)
    if reply.status == 'ok' and reply.row_spaces == nil then
        reply.row_spaces = step.space.name
    end
    return reply
end

--- Like apply(), for the step that is a whole write. If one of its rows can free a range for another, the ranges are tested last.
function steps.apply_whole(step, progress)
    if step.kind == KINDS.add or step.kind == KINDS.update then
        return steps.apply(step, progress)
    end
    progress.deferred_rows = {}
    local reply = steps.apply(step, progress)
    if reply.status ~= 'ok' or progress.deferred_rows[1] == nil then
        return reply
    end
    return deferred_ranges.check(progress.deferred_rows, steps.targets(step, {})) or reply
end

-- Applies a step of a batch or a sequence. Returns nil for children of a rejected row that have no mistake of their own.
function steps.apply_next(step, progress, sees_earlier)
    if step.kind == batch then
        return steps.apply(step, progress)
    end
    local targets, parent, reply = step.targets, step.parent, nil
    if parent ~= nil and progress[parent.place + 1] == REJECTED then
        reply = children.check_orphans(targets, parent.field)
    else
        reply = parent and children.attach(targets, parent.field, progress[parent.place + 1])
            or (sees_earlier or parent) and guards.solve_again(targets) or steps.apply(step, progress)
    end
    for i = 1, #targets do
        table.insert(progress, REJECTED)
        if reply ~= nil and reply.status == 'ok' and not progress.omits_rows then
            progress[#progress] = reply.rows[i][step.space.key[1].number]
        end
    end
    return reply
end

-- Notes the space of a step in the `parsed` of its batch or sequence.
local function add_space(parsed, space)
    local first = parsed.first_space or space
    if space ~= nil and space.is_vinyl ~= first.is_vinyl then
        local message = ('one transaction cannot write to %s and %s: their engines differ'):format(first.name, space.name)
        validation.lack(message, message .. ', so send a mutation for each')
    end
    parsed.first_space = first
end

-- The gateway computes a batch from rows that can change before a retry. An invalid batch is therefore rejected inside
-- the transaction, so that every retry gets the stored outcome of the first attempt.
function batch.parse(_, given, _, _, hash)
    if #given.writes > MAX_ROWS then
        return {steps = {}, rejection = {status = 'rejected', code = 'TOO_MANY_WRITES'}}
    end
    local parsed = {steps = {}}
    for i, write in ipairs(given.writes) do
        validation.check_keys(write, STEP, 'a write')
        local step = steps.parse(write, hash)
        step.targets = steps.targets(step, {})
        parsed.steps[i] = step
        add_space(parsed, step.first_space)
        if step.problem ~= nil then
            parsed.rejection = {status = 'rejected', code = 'INVALID_WRITE', id = write.arguments.id}
            break
        end
    end
    return parsed
end

function batch.targets(_, parsed, list)
    for _, step in ipairs(parsed.steps) do
        table.move(step.targets, 1, #step.targets, #list + 1, list)
    end
end

-- Replies with the rows of each step, or with the first rejection.
function batch.apply(_, parsed, progress)
    local rows = {}
    local lists = {}
    for i, step in ipairs(parsed.rejection == nil and parsed.steps or {}) do
        local reply = steps.apply_next(step, progress)
        if reply.status ~= 'ok' then
            reply.place = i - 1
            return reply
        end
        rows[i] = reply.rows
        lists[i] = reply.row_spaces
    end
    return parsed.rejection or {status = 'ok', rows = rows, row_spaces = {lists = lists}}
end

-- A sequence has what a client has given, in steps that are lists. Its places count their rows.
function sequence.parse(_, given, _, _, hash, is_trial)
    local parsed, count = {steps = {}}, 0
    for i, write in ipairs(given.writes) do
        validation.check_keys(write, STEP, 'a write')
        local step = steps.parse(write, hash, is_trial)
        if step.problem ~= nil then
            return parsed, type(step.problem) == 'table' and rejections.join(nil, step.problem, count) or step.problem
        end
        step.targets = steps.targets(step, {})
        count = count + #step.targets
        if count > MAX_ROWS then
            validation.refuse('a write of more than %d rows', MAX_ROWS)
        end
        add_space(parsed, step.space)
        parsed.steps[i] = step
    end
    return parsed
end

sequence.targets = batch.targets

-- Replies with the rows that are no children, or with all rejections.
function sequence.apply(_, parsed, progress)
    local rows, added, rejection = {}, {}, nil
    local names = {}
    for _, step in ipairs(parsed.steps) do
        local first = #progress
        local reply = steps.apply_next(step, progress, first > 0)
        if reply == nil or reply.status ~= 'ok' then
            rejection = rejections.join(rejection, reply, first)
        elseif step.parent == nil then
            for _, place in ipairs(reply.added or {}) do
                table.insert(added, #rows + place)
            end
            table.move(reply.rows, 1, #reply.rows, #rows + 1, rows)
            for place = #names + 1, #rows do
                names[place] = step.space.name
            end
        end
    end
    return rejection or {status = 'ok', rows = rows, added = added, row_spaces = {rows = names}}
end

return steps
