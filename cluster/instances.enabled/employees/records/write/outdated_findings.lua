-- Removes from the memory of a write (read/rule_memory.lua) what the changes of that write can have made wrong. Most changes leave
-- the findings as they are: a folder gets another name, a leaf moves, or another user gets a membership.
local filter = require('records.read.filter')
local msgpack = require('msgpack')
local relations = require('records.read.relations')
local residuals = require('records.read.residuals')
local triggers = require('records.catalog.triggers')

local outdated_findings = {}

---@class WrittenChange
---@field space table
---@field previous Tuple? Nil for a new row.
---@field row Tuple? Nil for a removed row.

---@param change WrittenChange
local function changes_field(change, field)
    return msgpack.encode(change.previous[field.number]) ~= msgpack.encode(change.row[field.number])
end

---@param change WrittenChange
local function changes_tested_field(change, compiled)
    for _, field_filter in ipairs(compiled.fields) do
        if changes_field(change, field_filter.field) then
            return true
        end
    end
    for _, clause in ipairs(residuals.get_clauses(compiled)) do
        if clause.kind == 'related' then
            if changes_field(change, clause.near) then
                return true
            end
        else
            for _, branch in ipairs(clause.filters) do
                if changes_tested_field(change, branch) then
                    return true
                end
            end
        end
    end
    return false
end

-- True if a change adds or removes a related row, or alters a field that the relation reads there.
---@param change WrittenChange
local function is_seen_by(change, relation)
    if change.space.name ~= relation.space.name then
        return false
    elseif not change.previous or not change.row then
        return true
    elseif changes_field(change, relation.far) or changes_tested_field(change, relation.filters[1]) then
        return true
    end
    local changes_passage = relation.through ~= nil and changes_tested_field(change, relation.through)
    return changes_passage or (relation.is_recursive and changes_field(change, relation.near))
end

-- True if a set of values can have the value that a row has in a field.
local function can_have(values, relation, row, field)
    local value = relations.value_of(field, row)
    return value ~= nil and (not relations.can_list(relation) or values[relations.key_of(relation, value)] ~= nil)
end

-- Removes the findings that depend on one version of a changed row. Returns true if the relation can have other results now.
---@param findings Findings
---@param meter Meter
local function forget_row(findings, relation, row, meter)
    local is_match = filter.matches(relation.filters[1], row, meter)
    -- A walk has looked up the rows by `far`, and a list was extended by `near`.
    if findings.walked ~= nil and can_have(findings.walked.distances, relation, row, relation.far) then
        findings.walked = nil
    end
    local list = findings.list
    if list ~= nil and (is_match or (relation.is_recursive and can_have(list.is_listed, relation, row, relation.near))) then
        findings.list = nil
    end
    return is_match or relation.is_recursive
end

-- Returns true if a relation can have other results now. The nested relations come first, because testing a row uses their findings.
---@param changes WrittenChange[]
---@param meter Meter
---@param is_outdated table<string, boolean> The results so far, by `rule_key`.
local function forget_relation(relation, changes, meter, is_outdated)
    local rule_key = relation.rule_key
    if is_outdated[rule_key] ~= nil then
        return is_outdated[rule_key]
    end

    local has_changed = false
    relations.visit(relation.filters[1], function(nested)
        has_changed = forget_relation(nested, changes, meter, is_outdated) or has_changed
    end)
    if has_changed then
        meter.memory[rule_key] = nil
    else
        local findings = meter.memory[rule_key] or {}
        for _, change in ipairs(changes) do
            if is_seen_by(change, relation) then
                has_changed = change.previous and forget_row(findings, relation, change.previous, meter) or has_changed
                has_changed = change.row and forget_row(findings, relation, change.row, meter) or has_changed
            end
        end
    end
    is_outdated[rule_key] = has_changed
    return has_changed
end

-- True if a trigger of another program can have changed further rows.
---@param changes WrittenChange[]
local function can_be_incomplete(changes)
    for _, change in ipairs(changes) do
        if change.space.is_existing then
            return true
        end
    end
    return triggers.has_foreign()
end

--- Corrects the memory of a new meter. Raises what the meter raises.
---@param rules table[] All compiled rules of the write that have relations.
---@param changes WrittenChange[] All changes since the memory was last used.
---@param meter Meter
function outdated_findings.forget(rules, changes, meter)
    if can_be_incomplete(changes) then
        for rule_key in pairs(meter.memory) do
            meter.memory[rule_key] = nil
        end
        return
    end
    local is_outdated = {}
    for _, rule in ipairs(rules) do
        relations.visit(rule, function(relation) forget_relation(relation, changes, meter, is_outdated) end)
    end
end

return outdated_findings
