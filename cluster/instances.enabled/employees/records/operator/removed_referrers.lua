-- Finds the rows that a cascade can have removed, in the copies that outlive the change log: tasks and stored outcomes.
local batches = require('records.storage.batches')
local carried_rows = require('records.tasks.carried_rows')
local history = require('records.changes.history')
local outcomes = require('records.storage.outcomes')
local quoted_rows = require('records.write.quoted_rows')
local wire = require('records.values.wire')

local removed_referrers = {}

---@class ReferrerSearch
---@field space table The referring space.
---@field field table Its reference.
---@field target table The space that the field refers to.
---@field is_target table<string, any> The set of the wanted rows of `target`, keyed by history.encode_id().

-- Calls `visit` for each row of a space in a stored outcome, as it was sent to the gateway.
local function visit_outcome_rows(space, visit)
    local function visit_outcome(outcome)
        local reply = outcomes.reply_about(outcome, space.name)
        local row_spaces = outcomes.row_spaces(outcome)
        if reply ~= nil and reply.rows ~= nil and row_spaces ~= nil then
            for _, row in ipairs(outcomes.collect_rows(reply.rows, row_spaces, space.name, {})) do
                visit(row)
            end
        end
    end
    for _, outcome_space in ipairs(outcomes.spaces()) do
        batches.change_rows(outcome_space.index[0], nil, visit_outcome)
    end
end

-- Returns the parts of an id as strings, because JSON would round a long number.
local function to_texts(id)
    local texts = {}
    for i, part in ipairs(type(id) == 'table' and id or {id}) do
        if type(part) == 'number' then
            texts[i] = ('%.17g'):format(part)
        elseif type(part) == 'cdata' then
            texts[i] = tostring(part):gsub('U?LL$', '')
        else
            texts[i] = tostring(part)
        end
    end
    return texts
end

--- Returns the ids of the rows of which a copy refers to a wanted row. These rows can still exist. Yields.
---@param search ReferrerSearch
---@return string[][]
function removed_referrers.find(search)
    local space, field = search.space, search.field
    local ids = setmetatable({}, {__serialize = 'seq'})
    local is_found = {}
    local function note(id, reference)
        local target_key = reference ~= nil and history.encode_id(search.target, reference)
        local key = target_key and search.is_target[target_key] and history.encode_id(space, id)
        if key and not is_found[key] then
            is_found[key] = true
            table.insert(ids, to_texts(id))
        end
    end

    carried_rows.visit_rows(space, function(row)
        note(wire.id(space.key, row), wire.value(field.type, row[field.number]))
    end)
    visit_outcome_rows(space, function(row)
        note(quoted_rows.extract_id(space, row), wire.parse_row(space, row)[field.number])
    end)
    return ids
end

return removed_referrers
