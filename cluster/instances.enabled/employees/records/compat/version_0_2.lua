-- The functions that gateways of versions 0.1 and 0.2 call, for a rolling upgrade. They know one space.
local spaces = require('records.catalog.spaces')

local SPACE = spaces.FIRST
local UPDATE_KEYS = {id = true, expected = true}

local function with_space(request)
    request.space = SPACE
    return request
end

local function first_page(reply)
    if reply.status ~= 'ok' then
        return reply
    end
    reply = reply.pages[1]
    reply.status = 'ok'
    return reply
end

-- In these versions, an update has its changed fields next to `id`, not in `changes`.
local function with_changes(request)
    local given = request.arguments
    if request.operation == 'update' and type(given) == 'table' then
        request.arguments = {id = given.id, expected = given.expected, changes = {}}
        for name, value in pairs(given) do
            if not UPDATE_KEYS[name] then
                request.arguments.changes[name] = value
            end
        end
    end
    return request
end

local version_0_2 = {}

-- `api` has the current functions by their names.
function version_0_2.functions(api)
    return {
        ['employees.get'] = function(ids, options) return api['records.get']({space = SPACE, ids = ids}, options) end,
        ['employees.page'] = function(request, options) return first_page(api['records.pages']({with_space(request)}, options)) end,
        ['employees.count'] = function(request, options) return api['records.count'](with_space(request), options) end,
        ['employees.write'] = function(request, options) return api['records.write'](with_space(with_changes(request)), options) end,
        ['employees.diagnosis'] = api['records.diagnosis'],
    }
end

-- {former name -> name in version 0.3}. A config.yaml of these versions grants functions by their former names.
version_0_2.renamed = {
    ['employees.get'] = 'records.get',
    ['employees.page'] = 'records.pages',
    ['employees.count'] = 'records.count',
    ['employees.write'] = 'records.write',
    ['employees.diagnosis'] = 'records.diagnosis',
    ['replicaset.let_stand'] = 'replicaset.yield_candidacy',
    ['replicaset.sees_leader_gone'] = 'replicaset.is_leader_down',
    ['replicaset.may_succeed'] = 'replicaset.can_take_over',
    ['replicaset.is_handing_over'] = 'replicaset.is_transferring',
    ['replicaset.stand_for_election'] = 'replicaset.start_election',
}

return version_0_2
