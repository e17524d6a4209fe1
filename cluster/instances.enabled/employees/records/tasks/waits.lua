-- Knows which kinds of tasks wait for each other. A kind waits for another if the full queue or backlog of that kind refuses its writes.
-- In a cycle, no kind could ever catch up, so the write that would close the cycle is let through: tasks/backlogs.lua.
--
-- The waits are observed, and not derived from the declarations: a task that only could write to a space, but fails at its receiver,
-- excuses no other task. A refusal lists the kinds that it waits for, directly or through others. The gateway reports that list with the
-- failure of the attempt, and so carries it to the shard of the task. The next attempts tell a new leader again.
local waits = {}

---@type table<string, string[]> By the name of a kind: what its last ended attempt has waited for.
local awaited_by_kind = {}

--- Notes the end of an attempt.
---@param awaited string[]? Nil unless a full queue or backlog has refused its writes.
function waits.note(kind_name, awaited)
    awaited_by_kind[kind_name] = awaited
end

--- Lists a kind, and the kinds that it waits for.
---@return string[]
function waits.list_awaited(kind_name)
    local names = {kind_name}
    for _, name in ipairs(awaited_by_kind[kind_name] or {}) do
        if name ~= kind_name then
            table.insert(names, name)
        end
    end
    return names
end

--- True if a kind can make progress only after `other` has, or is that kind.
---@param other string?
function waits.depends_on(kind_name, other)
    for _, name in ipairs(waits.list_awaited(kind_name)) do
        if name == other then
            return true
        end
    end
    return false
end

return waits
