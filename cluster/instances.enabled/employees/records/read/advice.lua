-- What a refusal says: {space, fields, can_index, is_order, words}. `words` is 'common' or 'unindexed', for a search by words.
-- A search without advice is never refused, so following it works.
local paths = require('records.read.paths')
local relations = require('records.read.relations')
local residuals = require('records.read.residuals')
local row_versions = require('records.storage.row_versions')
local word_indexes = require('records.catalog.word_indexes')

local advice = {}

-- A related space of this size needs no index: reading all of it takes under a millisecond.
local SMALL_SPACE = 500

-- True if an index begins with the field, after columns that the filter restricts to single values.
local function has_index(compiled, field)
    for _, index in ipairs(compiled.space.indexes) do
        for position = 1, math.min(index.width, #index.columns) do
            local ranges = paths.find_ranges(compiled, index, position)
            local are_values = ranges ~= nil and ranges.are_values
            if index.columns[position].field == field and (index.is_tree or are_values) then
                return true
            elseif not are_values then
                break
            end
        end
    end
    return false
end

local function first_to_index(gaps)
    for _, gap in ipairs(gaps) do
        if gap.can_index then
            return gap
        end
    end
    return nil
end

local function append(list, more)
    for _, item in ipairs(more) do
        table.insert(list, item)
    end
end

local gaps_of

-- An index finds only rare words, so a search by words always has a budget.
local function gaps_of_words(space, clause)
    local gaps, reason = {}, word_indexes.find(space, clause.searched) and 'common' or 'unindexed'
    for i, field in ipairs(clause.searched) do
        gaps[i] = {space = space.declared_name, name = field.name, can_index = false, words = reason}
    end
    return gaps
end

-- If no index can serve one branch, indexes for the other branches save nothing.
local function gaps_of_clause(clause, is_small)
    local gaps = {}
    if clause.kind == 'related' then
        is_small = row_versions.estimate_length(clause.index.handle) <= SMALL_SPACE
    end
    for _, branch in ipairs(clause.filters) do
        local of_branch = gaps_of(branch, is_small)
        for _, gap in ipairs(of_branch) do
            gap.can_index = gap.can_index and clause.kind ~= 'not'
        end
        if #of_branch > 0 and first_to_index(of_branch) == nil then
            return of_branch
        end
        append(gaps, of_branch)
    end
    return gaps
end

-- Returns a {space, name, can_index} for each field that has no index, or only a condition on a part of its text.
function gaps_of(compiled, is_small)
    local gaps = {}
    for _, one in ipairs(is_small and {} or compiled.fields) do
        local field, has_bounds = one.field, next(one.bounds) ~= nil
        if not one.is_rule and (not has_index(compiled, field) or (one.searches_text and not has_bounds)) then
            local can_index = has_bounds and not field.type.is_unordered
            table.insert(gaps, {space = compiled.space.declared_name, name = field.name, can_index = can_index})
        end
    end
    for _, clause in ipairs(compiled.clauses or {}) do
        if clause.kind == 'words' then
            append(gaps, is_small and {} or gaps_of_words(compiled.space, clause))
        elseif not clause.is_rule then
            append(gaps, gaps_of_clause(clause, is_small))
        end
    end
    return gaps
end

-- The fields of one space that each need an index, or else those that no index can serve. Nil if there are none.
function advice.for_filter(compiled)
    local gaps = gaps_of(compiled, false)
    local first, names, is_named = first_to_index(gaps) or gaps[1], {}, {}
    for _, gap in ipairs(gaps) do
        if gap.space == first.space and gap.can_index == first.can_index and not is_named[gap.name] then
            names[#names + 1], is_named[gap.name] = gap.name, true
        end
    end
    table.sort(names)
    return first and {space = first.space, fields = names, can_index = first.can_index, words = first.words}
end

-- Returns a field whose index would spare a one-to-many relation most rows of its lists. Nil if an index serves its filter already.
local function find_unindexed_field(relation)
    if not relation.is_list or row_versions.estimate_length(relation.index.handle) <= SMALL_SPACE then
        return nil
    end
    local compiled = relation.filters[1]
    local of_one_list = residuals.with_parameter(compiled, relation.far)
    local unindexed
    for _, one in ipairs(compiled.fields) do
        if has_index(compiled, one.field) or has_index(of_one_list, one.field) then
            return nil
        elseif next(one.bounds) ~= nil and not one.field.type.is_unordered then
            unindexed = unindexed or one.field
        end
    end
    return unindexed
end

-- An index that would spare related rows when some rules are evaluated for single rows, or nil.
function advice.for_rules(rules)
    local found
    local function visit(relation)
        local field = find_unindexed_field(relation)
        if found == nil and field ~= nil then
            found = {space = relation.space.declared_name, fields = {field.name}, can_index = true}
        end
        relations.visit(relation.filters[1], visit)
    end
    for _, rule in ipairs(rules) do
        relations.visit(rule, visit)
    end
    return found
end

-- The sorted names of the fields that must equal a value, and then those of the order.
local function list_index_fields(query)
    local names, is_named = {}, {}
    for _, one in ipairs(query.filter.fields) do
        if one.operands.eq ~= nil and not one.field.type.is_unordered then
            names[#names + 1], is_named[one.field] = one.field.name, true
        end
    end
    table.sort(names)
    for _, field in ipairs(query.order.fields) do
        names[#names + 1] = not is_named[field] and field.name or nil
    end
    return names
end

-- The fields of one index that would serve the order of a query. Nil if a path has that order.
function advice.for_order(query, path)
    local names = {}
    for _, part in ipairs(query.parts) do
        names[#names + 1] = part.slot <= #query.order.fields and part.field.name or nil
    end
    if path.depth >= #names or query.order.has_derived then
        return nil
    elseif path.depth == 0 then
        names = list_index_fields(query)
    end
    return {space = query.space.declared_name, fields = names, can_index = true, is_order = #names > 1}
end

-- The index for both the filter and the order of a query. Nil if that of a path has all fields that must equal a value.
local function for_path(query, path)
    for _, one in ipairs(query.filter.fields) do
        if one.operands.eq ~= nil and not one.field.type.is_unordered and path.index.by_number[one.field.number] == nil then
            local names = list_index_fields(query)
            return {space = query.space.declared_name, fields = names, is_order = #names > 1}
        end
    end
    return nil
end

-- The index for a page that was sorted because a relation, such as a rule by membership, had fixed a reference: that reference, and
-- then the fields of the query. An index of the order alone would serve only the callers who see most rows.
local function for_relation(query, path)
    local first = path.index.columns[1]
    local is_sorted_here = query.kind == 'page' and path.depth == 0 and #query.order.fields > 0
    if not is_sorted_here or paths.count_fixed_columns(path) == 0 or first.field.references == nil then
        return nil
    elseif query.filter.by_number[first.number] ~= nil or query.order.slots[first.number] ~= nil then
        return nil
    end
    return {space = query.space.declared_name, fields = {first.field.name, unpack(list_index_fields(query))}, is_order = true}
end

local function begins_with(index, names)
    for position, name in ipairs(names) do
        if position > index.width or index.columns[position] == nil or index.columns[position].field.name ~= name then
            return false
        end
    end
    return true
end

-- Returns the advice, or nil if the space has that index. A plan cannot use it for each branch of an `or`, or for mixed directions.
local function unless_declared(space, found)
    for _, index in ipairs(found and space.indexes or {}) do
        if index.is_tree and begins_with(index, found.fields) then
            return nil
        end
    end
    return found
end

-- An index of a range alone would have the rows of all rooms, for a filter such as "of this room, and ending after that time".
-- So its field follows the indexed fields that must equal a value.
local function after_equal_fields(compiled, of_filter)
    local is_own_field = of_filter.space == compiled.space.declared_name and #of_filter.fields == 1
    local field = is_own_field and compiled.space.by_name[of_filter.fields[1]]
    local ranged = field and compiled.by_number[field.number]
    if not ranged or ranged.operands.eq ~= nil or ranged.operands['in'] ~= nil then
        return of_filter
    end
    local names = {}
    for _, one in ipairs(compiled.fields) do
        if one.operands.eq ~= nil and has_index(compiled, one.field) then
            table.insert(names, one.field.name)
        end
    end
    table.sort(names)
    table.insert(names, field.name)
    return #names > 1 and {space = of_filter.space, fields = names, is_order = true} or of_filter
end

-- The index that would spare rows of a query with this plan, or nil: docs/slow-requests.md.
function advice.missing_index(query, plan)
    local of_filter = advice.for_filter(query.filter)
    if of_filter and of_filter.can_index then
        return after_equal_fields(query.filter, of_filter)
    elseif query.order.has_derived then
        return nil
    end
    -- A relation can have made a better index usable than that of the query.
    local source = plan and plan.candidates and plan.candidates[1] or plan
    local used = source and source.path
    local path = used and used.depth > query.path.depth and used or query.path
    local is_joined = used and plan.filter and plan.filter.clauses == nil and #plan.filter.fields == 0
    local found = is_joined and for_relation(query, used) or advice.for_order(query, path) or for_path(query, path)
    return unless_declared(query.space, found)
end

return advice
