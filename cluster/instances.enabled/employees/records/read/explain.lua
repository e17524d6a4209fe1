-- Describes a plan (read/planner.lua) in one line, for the report of slow requests. It names spaces and fields, but never a value:
--
--   scan issues by [org_id =, created_at, id], test status; for last_reply_at: scan comments by [issue_id = each, id]
local paths = require('records.read.paths')
local residuals = require('records.read.residuals')

local explain = {}

local function describe_column(path, column)
    local name = column.field.name
    if column.position == path.parameter_position then
        return name .. ' = each'
    elseif column.position <= paths.count_fixed_columns(path) then
        return name .. ' ='
    elseif column.position <= paths.count_restricted_columns(path) then
        return name .. ' range'
    end
    return name
end

local function describe_path(path)
    local columns = {}
    for i, column in ipairs(path.index.columns) do
        columns[i] = describe_column(path, column)
    end
    return ('[%s]'):format(table.concat(columns, ', '))
end

local function describe_candidates(found)
    local descriptions = {}
    local is_described = {}
    for _, source in ipairs(found) do
        local description = source.path and describe_path(source.path) or 'words'
        if source.relation ~= nil then
            description = ('%s of %s'):format(description, source.relation.space.declared_name)
        end
        if not is_described[description] then
            is_described[description] = true
            table.insert(descriptions, description)
        end
    end
    return #found > 0 and table.concat(descriptions, ' or ') or 'nothing'
end

local function describe_tests(compiled)
    local names = {}
    for _, field_filter in ipairs(compiled.fields) do
        table.insert(names, field_filter.field.name)
    end
    for _, clause in ipairs(residuals.get_clauses(compiled)) do
        table.insert(names, clause.kind == 'related' and 'related ' .. clause.space.declared_name or ('(%s)'):format(clause.kind))
    end
    table.sort(names)
    return table.concat(names, ' and ')
end

-- The format for each method of a plan. Its arguments are the name of the space, and the description of the indexes.
local FORMATS = {
    nothing = 'read no %s',
    length = 'count all %s',
    buckets = 'collect %s by bucket',
    ranks = 'count %s in %s',
    count = 'count %s in %s',
    skip = 'skip and scan %s by %s',
    scan = 'scan %s by %s',
    seek = 'seek %s by %s',
    candidates = 'collect %s by %s',
}
local TESTS_ROWS = {buckets = true, scan = true, candidates = true}

local function sorts_rows(query, plan)
    if query.kind ~= 'page' then
        return false
    end
    return plan.method == 'candidates' or (plan.method == 'scan' and plan.path.depth < #query.parts)
end

---@param query Query
---@param plan Plan
---@return string
function explain.describe(query, plan)
    local steps = {}
    if plan.key_filter ~= nil and not residuals.is_empty(plan.key_filter) then
        table.insert(steps, ('test %s for each parent'):format(describe_tests(plan.key_filter)))
    end

    local access = plan.path and describe_path(plan.path)
    if plan.candidates ~= nil then
        access = describe_candidates(plan.candidates)
    end
    table.insert(steps, FORMATS[plan.method]:format(query.space.declared_name, access))

    if TESTS_ROWS[plan.method] and not residuals.is_empty(plan.filter) then
        table.insert(steps, 'test ' .. describe_tests(plan.filter))
    end
    if sorts_rows(query, plan) then
        table.insert(steps, 'sort')
    end
    return table.concat(steps, ', ')
end

-- Describes the index through which a total finds the related rows of one value.
---@param state TotalState
local function describe_related_index(state)
    local relation = state.total.relation
    local path = state.plan.path or state.meter:state_of(relation).path
    if path then
        return describe_path(path)
    end
    return ('[%s = each]'):format(relation.far.name)
end

--- Describes how a derived field has read its related rows. Returns nil if it has only looked up rows by their ids.
---@param state TotalState
---@return string?
function explain.describe_total(state)
    local total = state.total
    local plan = state.plan
    local space_name = total.relation.space.declared_name
    local steps = {}
    local tested = plan.filter
    if state.scanned ~= nil then
        table.insert(steps, 'scan all ' .. space_name)
        tested = total.relation.filters[1]
    elseif total.relation.is_list then
        if plan.key_filter ~= nil then
            table.insert(steps, ('test %s for each parent'):format(describe_tests(plan.key_filter)))
        end
        table.insert(steps, FORMATS[plan.method]:format(space_name, describe_related_index(state)))
    else
        return nil
    end
    if not residuals.is_empty(tested) then
        table.insert(steps, 'test ' .. describe_tests(tested))
    end
    return ('for %s: %s'):format(total.field.name, table.concat(steps, ', '))
end

return explain
