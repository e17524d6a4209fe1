-- Tells whether this node still waits for grants of its config.yaml. Tarantool refuses a call in the same way whether the
-- grant is on its way or will never come; a gateway waits only for the former.
local members = require('replicaset.members')

local grants = {}

-- {user -> names of functions}
local expected = {}
-- The term in which this node, as the leader, has made all grants.
local granted_in

-- `functions`: {name -> function}.
function grants.configure(functions)
    expected, granted_in = {}, nil
    for user, settings in pairs(members.users()) do
        expected[user] = {}
        for _, privilege in ipairs(settings.privileges or {}) do
            for _, name in ipairs(privilege.functions or {}) do
                if functions[name] ~= nil then
                    table.insert(expected[user], name)
                end
            end
        end
    end
end

function grants.mark_granted(term)
    granted_in = term
end

-- True if the user of this session lacks a grant that a leader has yet to make, or this node to replicate.
function grants.are_pending(term)
    if granted_in == term then
        return false
    end
    for _, name in ipairs(expected[box.session.user()] or {}) do
        local func = box.space._func.index.name:get(name)
        if func == nil or box.space._priv:get({box.session.uid(), 'function', func.id}) == nil then
            return true
        end
    end
    return false
end

return grants
