-- Tells the spaces and sequences of this project from those of other programs, which are never altered.
local leadership = require('replicaset.leadership')

local ownership = {}

-- Lower ids belong to system spaces.
local FIRST_USER_SPACE = 512
-- Of every sequence that this project creates.
local SEQUENCE_MAX = 2 ^ 53 - 1
-- Of a key in _schema.
local CLAIM_PREFIX = 'records_owns_'
local IS_INTERNAL = {
    election_terms = true, _bucket = true, ['records.changes'] = true, ['records.handovers'] = true, ['records.node'] = true,
    ['records.tasks'] = true, ['records.task_kinds'] = true, ['records.later_rows'] = true,
}

function ownership.is_own_sequence(sequence)
    return sequence.name:match('_ids$') ~= nil and sequence.max == SEQUENCE_MAX
end

-- The name of the sequence of this project that is named after the singular of a space, or nil.
function ownership.sequence_of(space)
    local sequence = box.sequence[space.singular .. '_ids']
    if sequence ~= nil and ownership.is_own_sequence(sequence) then
        return sequence.name
    end
    return nil
end

function ownership.is_claimed(name)
    return box.space._schema:get(CLAIM_PREFIX .. name) ~= nil
end

-- Must precede the creation of a space, so that the next leader completes it.
function ownership.claim(name)
    if not ownership.is_claimed(name) then
        box.begin({is_sync = true})
        box.space._schema:replace({CLAIM_PREFIX .. name})
        leadership.commit()
    end
end

-- For the transaction that drops a space: another program can use the name afterward.
function ownership.disclaim(name)
    box.space._schema:delete(CLAIM_PREFIX .. name)
end

-- True if another program owns a declared space. `existing: false` hands one over, unless it is in vinyl.
function ownership.is_existing(space)
    local found = box.space[space.name]
    if found ~= nil and found.engine ~= 'memtx' then
        return true
    elseif space.existing ~= nil then
        return space.existing
    end
    return found ~= nil and not ownership.is_claimed(space.name)
end

-- Iterates over the spaces of Tarantool, besides those that precede the space of the outcomes.
local function user_spaces()
    return box.space._space:pairs({FIRST_USER_SPACE}, {iterator = 'GE'}):filter(function(space) return not IS_INTERNAL[space.name] end)
end

-- True if a space of this replica set has a row.
function ownership.has_rows()
    return user_spaces():any(function(space)
        local primary = box.space[space.id].index[0]
        return primary ~= nil and primary:len() > 0
    end)
end

-- True if this cluster has a space, or `declared` has one that another program is to create.
function ownership.has_spaces(declared)
    for _, space in pairs(declared) do
        if space.existing then
            return true
        end
    end
    return user_spaces():nth(1) ~= nil
end

-- True if another program had spaces in this cluster before this project.
local function is_shared()
    local format = box.space.requests and box.space.requests:format() or {}
    local is_own = #format >= 4 and format[2].name == 'fingerprint' and format[4].name == 'applied_at'
    return not is_own and ownership.has_spaces({})
end

-- The space for the outcomes of writes. Another program may have the plain name, or want it later.
function ownership.requests_name()
    return is_shared() and 'records.requests' or 'requests'
end

local requests_name

-- That space; nil until a leader has completed it.
function ownership.requests()
    if box.space[requests_name] == nil then
        local found = box.space[ownership.requests_name()]
        requests_name = found and found.index.applied_at and found.name
    end
    return box.space[requests_name]
end

-- True for the stored name of a space that this project or vshard keeps for itself.
function ownership.is_internal(name)
    return IS_INTERNAL[name] or name:startswith('records.') or box.space[name] == ownership.requests()
end

return ownership
