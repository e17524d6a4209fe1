-- The rules by row of a write (read/rules.lua). Its `access` is {read, write, rows}: `read` has, by space, the filter of the rows
-- that exist for the caller; `rows` has, for each target (write/targets.lua), the number of the filter in `write` that its row must
-- match before and after; for an upsert, one for an update and one for a new row.
-- Each target gets a guard, which its step asks in the transaction.
--
-- All relations are solved before the first change, so no row of a list permits the next. See solve_again() for other steps.
local buckets = require('records.catalog.buckets')
local constraints = require('records.write.constraints')
local filter = require('records.read.filter')
local indexes = require('records.catalog.indexes')
local rejections = require('records.write.rejections')
local relations = require('records.read.relations')
local rules = require('records.read.rules')
local validation = require('records.values.validation')

local guards = {}

local ACCESS = validation.set({'read', 'write', 'rows'})
local TOO_EXPENSIVE = {status = 'rejected', code = 'TOO_MANY_EXAMINED', max = rules.MAX_ROWS}

local Guard = {}
Guard.__index = Guard

-- False if the row does not exist for the caller.
function Guard:shows(name, row)
    local rule = self.all.read[name]
    return rule == nil or filter.matches(rule, row, self.meter or self.all.meter)
end

-- For a row that was not known before the first change. False also if that cannot be told in this transaction.
function Guard:shows_other(name, row)
    local rule = self.all.read[name]
    if rule == nil or (self.all.is_mixed and rule.has_relations) then
        return rule == nil
    end
    local done, is_shown = pcall(rules.hold, rule, {row})
    return done and is_shown
end

-- Returns a rejection unless the caller may write this row: a stored one, or what it is to become. A new row has no `id`.
function Guard:check(space, row, id)
    local rule = id == nil and self.rule_of_new or self.rule
    local is_allowed = self:shows(space.name, row) and filter.matches(rule, row, self.meter or self.all.meter)
    return not is_allowed and rejections.of_row(space, '_FORBIDDEN', {id = id}) or nil
end

-- The references that a target sets.
local function references_of(target)
    local fields = {}
    for _, field in ipairs(target.space.fields) do
        fields[#fields + 1] = field.references ~= nil and target.values[field.number] ~= nil and field or nil
    end
    return fields
end

-- The rows that the steps can test, by the names of their spaces. The new values of an update stand for its new row.
local function rows_of(all, targets)
    local found = {}
    local function add(name, row)
        found[name] = found[name] or {}
        table.insert(found[name], row)
    end
    for _, target in ipairs(targets) do
        add(target.space.name, target.values)
        local find = target.write.find
        add(target.space.name, target.key and indexes.get(target.space.name, target.key) or find and find(target.values))
        for _, field in ipairs(references_of(target)) do
            if all.read[field.references] ~= nil and (target.write.known or {})[field] == nil then
                add(field.references, constraints.find_target(field, target.values))
            end
        end
    end
    return found
end

-- A value that was not solved is a generated id, to which nothing refers yet; or its row has changed since is_mixed was solved.
local function freeze(relation, meter)
    local known = meter:cache(relation)
    if getmetatable(known) == nil then
        setmetatable(known, {__index = function() return not relation.near.is_key and box.error(box.error.TRANSACTION_CONFLICT) end})
    end
end

local function solve_for(all, targets, meter)
    local rows = #all.related > 0 and rows_of(all, targets)
    for _, rule in ipairs(all.related) do
        rules.prepare(rule, meter)
        rules.each_relation(rule, function(relation)
            for _, row in ipairs(rows[rule.space.name] or {}) do
                relations.has_match(relation, row, meter, filter.examine)
            end
            freeze(relation, meter)
        end)
    end
end

local function solve(all)
    all.meter = rules.new_meter()
    solve_for(all, all.targets, all.meter)
end

-- Calls solve_some(all, ...). Returns a rejection if it has read too many rows.
local function within_limit(solve_some, ...)
    local done, err = pcall(solve_some, ...)
    if not done and not (type(err) == 'table' and err.exceeded) then
        error(err, 0)
    end
    return not done and table.copy(TOO_EXPENSIVE) or nil
end

-- Lets the rules of a step see the earlier steps, as if each were a write of its own: the rule of a child can ask for its new
-- parent. Returns a rejection or nil.
function guards.solve_again(targets)
    local all = targets[1].write.guard and targets[1].write.guard.all
    if all == nil or #all.related == 0 then
        return nil
    elseif all.is_mixed then
        return targets[1].write.reference and validation.not_available('new children cannot have rules that read both memtx and vinyl')
    end
    local meter = rules.new_meter()
    meter.steps = all.meter.steps
    for _, target in ipairs(targets) do
        target.write.guard.meter = meter
    end
    local rejection = within_limit(solve_for, all, targets, meter)
    all.meter.steps = meter.steps
    return rejection
end

-- A transaction cannot read both memtx and vinyl, so what needs the other engine is tested before it.
local function look_ahead(all)
    for _, target in ipairs(all.targets) do
        for field, exists in pairs(target.write.known or {}) do
            local rule = exists and all.read[field.references]
            local row = rule and constraints.find_target(field, target.values)
            target.write.known[field] = exists and (rule == nil or (row ~= nil and rules.hold(rule, {row})))
        end
    end
    if all.is_mixed then
        solve(all)
    end
end

local function compile(all, space, given)
    local rule = filter.compile_rule(space, given)
    if rule.has_relations then
        table.insert(all.related, rule)
        all.is_mixed = all.is_mixed or rules.reads_engine(rule, not all.targets[1].space.is_vinyl)
    end
    return rule
end

local function compile_read(all, catalog, name, access)
    local declared = catalog.declared[name] or {}
    local given = access.read[declared.declared_name] or access.read[declared.renamed_from]
    filter.require_access(declared, given)
    -- The gateway has tested a reference to a space of another shard.
    if given ~= nil and all.read[name] == nil and (declared.sharding_key ~= nil or buckets.is_home()) then
        all.read[name] = compile(all, catalog:find_stored(name), given)
    end
end

-- Before the transaction: gives each target its guard. Returns the function to call before the first change, which returns a
-- rejection or nil. Refuses the request if a space has rules, and it says nothing about them.
function guards.parse(access, targets)
    validation.check_keys(access, ACCESS, 'the access of a write')
    local all, writable = {targets = targets, read = {}, related = {}}, {}
    local function rule_at(number, space)
        local key = number .. space.name
        writable[key] = writable[key] or compile(all, space, access.write[number])
        return writable[key]
    end
    for i, target in ipairs(targets) do
        compile_read(all, target.space.catalog, target.space.name, access or {read = {}})
        for _, field in ipairs(references_of(target)) do
            compile_read(all, target.space.catalog, field.references, access or {read = {}})
        end
        if access ~= nil then
            local numbers = type(access.rows[i]) == 'table' and access.rows[i] or {access.rows[i]}
            local rule_of_new = numbers[2] and rule_at(numbers[2], target.space)
            target.write.guard = setmetatable({all = all, rule = rule_at(numbers[1], target.space), rule_of_new = rule_of_new}, Guard)
        end
    end
    local rejection = access ~= nil and within_limit(look_ahead, all) or nil
    return function() return rejection or (access ~= nil and not all.is_mixed and within_limit(solve, all)) or nil end
end

return guards
