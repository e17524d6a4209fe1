-- The functions that gateways of versions 0.1 and 0.2 call, for a rolling upgrade. They know one space.
local query = require('records.read.query')
local write = require('records.write.write')
local diagnosis = require('records.diagnosis')
local spaces = require('records.catalog.spaces')

local SPACE = spaces.FIRST
local UPDATE_KEYS = {id = true, expected = true}

local function with_space(request)
    request.space = SPACE
    return request
end

local function page(request, options)
    local reply = query.pages({with_space(request)}, options)
    if reply.status ~= 'ok' then
        return reply
    end
    reply = reply.pages[1]
    reply.status = 'ok'
    return reply
end

-- In these versions, an update has its changed fields next to `id`, not in `changes`.
local function write_employee(request, options)
    local given = request.arguments
    if request.operation == 'update' and type(given) == 'table' then
        request.arguments = {id = given.id, expected = given.expected, changes = {}}
        for name, value in pairs(given) do
            if not UPDATE_KEYS[name] then
                request.arguments.changes[name] = value
            end
        end
    end
    return write.write(with_space(request), options)
end

local version_0_2 = {}

version_0_2.functions = {
    ['employees.get'] = function(ids, options) return query.get({space = SPACE, ids = ids}, options) end,
    ['employees.page'] = page,
    ['employees.count'] = function(request, options) return query.count(with_space(request), options) end,
    ['employees.write'] = write_employee,
    ['employees.diagnosis'] = diagnosis,
}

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
