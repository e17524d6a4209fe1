-- The steps by which `start` applies a saved config.yaml (src/local/node-reloader.ts). They are called on the console
-- of a node, and only in development. A position is {id, lsn} in the log of the leader.
local bucket_field = require('records.catalog.bucket_field')
local enums = require('records.schema.enums')
local fiber = require('fiber')
local json = require('json')
local leadership = require('replicaset.leadership')
local ownership = require('records.catalog.ownership')
local problems = require('records.declaration.problems')
local schema = require('records.schema.schema')
local spaces = require('records.catalog.spaces')
local unused_fields = require('records.schema.unused_fields')

-- Seconds. An index of 1,000,000 rows takes about 5.
local TIMEOUT = 20

local function wait_until(what, condition)
    local deadline = fiber.clock() + TIMEOUT
    while not condition() do
        if fiber.clock() >= deadline then
            error(('%s takes more than %d s'):format(what, TIMEOUT), 0)
        end
        fiber.sleep(0.005)
    end
end

local function own_position()
    return {id = box.info.id, lsn = box.info.lsn}
end

local function refuse_if_any(found)
    if #found > 0 then
        error(table.concat(problems.texts(problems.sorted(found, {})), '\n'), 0)
    end
end

-- Rows that contradict `unique`, `references` or `values` are a problem too, but their space is served completely.
local function problems_of_incomplete_spaces()
    local found = {}
    for _, problem in ipairs(schema.problems()) do
        local existing, declared = box.space[problem.space], spaces.declared[problem.space]
        local is_served = existing ~= nil and declared ~= nil and not spaces.differences()[problem.space]
        if not is_served or (not ownership.is_existing(declared) and #existing:format() < #bucket_field.placed(declared).fields) then
            table.insert(found, problem)
        end
    end
    return found
end

local function is_own(space)
    return not space.is_existing and box.space[space.name] ~= nil and ownership.is_claimed(space.name)
end

local function find_obstacle(space)
    space.bucket_number, space.bucket_rule = bucket_field.find(space.name)
    local conflict = bucket_field.conflict(space)
    return conflict and problems.new(space, nil, conflict) or unused_fields.find_obstacle(space)
end

local steps = {}

-- On the leader: refuses `all`, a list of {name, is_existing, format, unique, sharding_key, is_sharded_by_id}, if rows are in the way.
function steps.check(all)
    local found = {}
    for _, space in ipairs(all) do
        enums.check_change(space, found)
        found[#found + 1] = is_own(space) and find_obstacle(space) or nil
    end
    refuse_if_any(found)
end

-- On the leader, after every shard has passed check(): makes room for `all`.
function steps.prepare(all)
    schema.pause_until_reload(TIMEOUT)
    for _, space in ipairs(all) do
        if is_own(space) then
            unused_fields.drop(space)
        end
    end
    return own_position()
end

function steps.reload()
    require('config'):reload()
end

-- On the leader: returns when the spaces are as declared.
function steps.wait_for_schema()
    wait_until('changing the spaces', function()
        return schema.is_ensured() or not leadership.may_write() and error('it no longer leads', 0)
    end)
    refuse_if_any(problems_of_incomplete_spaces())
    return own_position()
end

function steps.wait_for_position(position)
    wait_until('replication', function() return (box.info.vclock[position.id] or 0) >= position.lsn end)
end

-- Takes an argument, and returns {result} or {refusal}. Both are JSON in hexadecimal, which a console leaves unchanged.
return function(step, argument)
    local done, result = pcall(steps[step], json.decode(argument:fromhex()))
    return 'reply_' .. json.encode(done and {result = result or box.NULL} or {refusal = tostring(result)}):hex()
end
