-- Enforces row-level rules on a write. A rule is a filter (read/rules.lua), and the gateway sends them as `access`:
--
--   read   by space: the filter for the rows that the caller can see
--   write  a list of filters
--   rows   for each target: the position in `write` of the filter that its row must match before and after the change. An upsert
--          has a pair of positions: for an update, and for a new row
--   cases  optional, for each target: a list of {before, after}, with positions in `write`. An update must also match one of these
--
-- A target (write/targets.lua) is one row of the write. Each target gets a Guard, which its step asks inside the transaction.
--
-- A rule can have relations: conditions on related rows. They are evaluated before the first change, so that writing one row of a list
-- cannot permit the next row. A meter (read/meters.lua) caches their results, and limits the number of related rows that are read.
-- Steps that must see earlier steps get a new meter, which has the memory of the write (read/rule_memory.lua).
local advice = require('records.read.advice')
local buckets = require('records.catalog.buckets')
local children = require('records.write.children')
local constraints = require('records.write.constraints')
local filter = require('records.read.filter')
local indexes = require('records.catalog.indexes')
local msgpack = require('msgpack')
local outdated_findings = require('records.write.outdated_findings')
local rejections = require('records.write.rejections')
local relations = require('records.read.relations')
local rules = require('records.read.rules')
local validation = require('records.values.validation')

local guards = {}

local ACCESS_KEYS = validation.set({'read', 'write', 'rows', 'cases'})
local NO_FILTERS = {}
local NONE = {}

---@class WriteRules The state that all guards of one write share.
---@field targets table[]
---@field read_rules table<string, table> by the stored name of a space
---@field write_rules table<string, table> by the position in `access.write`, joined with the name of a space
---@field is_restricting table<table, boolean> by rule: false if it has no condition
---@field rules_with_relations table[]
---@field reads_other_engine boolean? true if a rule reads vinyl while the write is to memtx, or the reverse: no transaction can do both
---@field has_clauses boolean? true if a rule is more than a list of conditions on stored fields, and so needs a meter
---@field meter table? has the results of the relations from before the first change
---@field changes WrittenChange[]? the changes of this attempt since the relations were last evaluated

---@class Guard
---@field shared WriteRules
---@field rule table the write rule
---@field new_row_rule table? replaces `rule` if an upsert adds its row
---@field cases {before: table, after: table}[] alternative rules for the stored and the changed row; empty if any change is allowed
---@field meter table? replaces the shared meter after solve_again()
local Guard = {}
Guard.__index = Guard

-- True if the caller can see a row that the write changes or refers to.
function Guard:shows(space_name, row)
    local rule = self.shared.read_rules[space_name]
    return rule == nil or filter.matches(rule, row, self.meter or self.shared.meter)
end

-- True if a row whose relations are not cached matches a rule, or if the rule is nil. False also if the rule cannot be evaluated in this
-- transaction.
local function holds_uncached(shared, rule, row)
    if rule == nil then
        return true
    elseif shared.reads_other_engine and rule.has_relations then
        return false
    end
    local is_evaluated, is_matching = pcall(rules.hold, rule, {row})
    return is_evaluated and is_matching
end

-- True if the caller can see a row that is no part of the write, such as a duplicate in a unique index.
function Guard:shows_other(space_name, row)
    return holds_uncached(self.shared, self.shared.read_rules[space_name], row)
end

-- True if the caller could add a row that is no part of the write.
function Guard:permits_adding(space_name, row)
    return self:shows_other(space_name, row) and holds_uncached(self.shared, self.new_row_rule or self.rule, row)
end

-- False if the caller can add any row.
function Guard:restricts_new_rows(space_name)
    local is_restricting = self.shared.is_restricting
    return is_restricting[self.shared.read_rules[space_name]] or is_restricting[self.new_row_rule or self.rule]
end

-- Returns nil if the caller may write a row, otherwise a rejection. `row` is the state before or after the change.
-- `id` is nil for a new row.
function Guard:check(space, row, id)
    local rule = self.rule
    if id == nil and self.new_row_rule then
        rule = self.new_row_rule
    end
    local meter = self.meter or self.shared.meter
    local is_read_rule = rule == self.shared.read_rules[space.name]
    if self:shows(space.name, row) and (is_read_rule or filter.matches(rule, row, meter)) then
        return nil
    end
    -- The code begins with the singular of the space, as in EMPLOYEE_FORBIDDEN.
    return rejections.of_row(space, '_FORBIDDEN', {id = id})
end

-- Like check(), for both states of an updated row.
function Guard:check_update(space, stored, changed, id)
    local rejection = self:check(space, stored, id) or self:check(space, changed, id)
    if rejection ~= nil or #self.cases == 0 then
        return rejection
    end
    local meter = self.meter or self.shared.meter
    for _, case in ipairs(self.cases) do
        if filter.matches(case.before, stored, meter) and filter.matches(case.after, changed, meter) then
            return nil
        end
    end
    return rejections.of_row(space, '_FORBIDDEN', {id = id})
end

-- Must be called for each row that a step has stored or removed, also for its dependents.
function Guard:note_change(space, previous, row)
    local changes = self.shared.changes
    if changes ~= nil then
        table.insert(changes, {space = space, previous = previous, row = row})
    end
end

-- Must be called after steps were rolled back, if the write goes on.
function Guard:note_rollback()
    if self.shared.changes ~= nil then
        self.shared.meter.memory = {}
    end
end

-- Returns the reference fields to which a target gives a value.
local function list_given_references(target)
    local fields = {}
    for _, field in ipairs(target.space.reference_fields) do
        if target.values[field.number] ~= nil then
            table.insert(fields, field)
        end
    end
    return fields
end

-- Returns the stored row that a target changes, or nil. The target of an upsert has no `key`; its function `find` looks the row up.
local function find_stored_row(target)
    local row = target.key and indexes.get(target.space.name, target.key)
    if row then
        return row
    end
    local find = target.write.find
    return find and find(target.values)
end

-- Returns {name of a space -> rows} with all rows that the guards of these targets can be asked about: the new values, the stored
-- rows, and the referenced rows.
local function collect_guarded_rows(shared, targets)
    local rows_by_space = {}
    local function add_row(space_name, row)
        if row ~= nil then
            rows_by_space[space_name] = rows_by_space[space_name] or {}
            table.insert(rows_by_space[space_name], row)
        end
    end

    for _, target in ipairs(targets) do
        add_row(target.space.name, target.values)
        add_row(target.space.name, find_stored_row(target))
        for _, field in ipairs(list_given_references(target)) do
            local is_already_checked = target.write.known and target.write.known[field] ~= nil
            if shared.read_rules[field.references] ~= nil and not is_already_checked then
                add_row(field.references, constraints.find_target(field, target.values))
            end
        end
    end
    return rows_by_space
end

-- Keeps a relation from being evaluated for values that are not cached yet. Such a late evaluation would see the changes of this write.
local function freeze_cache(relation, meter)
    local cache = meter:cache(relation)
    if getmetatable(cache) ~= nil then
        -- rules.prepare() has already given the cache a result for every value, or another rule has the same relation.
        return
    end

    local function handle_cache_miss()
        -- `near` is the field by which the tested row is joined to the related rows. Its values are the keys of the cache.
        if relation.near.is_key then
            -- The value is an id that this write has generated, so no row refers to it yet.
            return false
        end
        -- The cache was filled before the transaction, and the row has changed since. The gateway retries after this error.
        box.error(box.error.TRANSACTION_CONFLICT)
    end
    setmetatable(cache, {__index = handle_cache_miss})
end

-- Evaluates the relations of all rules for the rows of these targets, and caches the results in the meter.
local function cache_relations(shared, targets, meter)
    if #shared.rules_with_relations == 0 then
        return
    end
    local rows_by_space = collect_guarded_rows(shared, targets)
    for _, rule in ipairs(shared.rules_with_relations) do
        rules.prepare(rule, meter)
        relations.visit(rule, function(relation)
            for _, row in ipairs(rows_by_space[rule.space.name] or {}) do
                filter.matches_clause(relation, row, meter)
            end
        end)
    end
    -- Not earlier, because another rule can evaluate the same relation for further values.
    for _, rule in ipairs(shared.rules_with_relations) do
        relations.visit(rule, function(relation) freeze_cache(relation, meter) end)
    end
end

local function cache_all_relations(shared)
    shared.meter = rules.new_meter({})
    if #shared.rules_with_relations > 0 then
        shared.changes = {}
    end
    cache_relations(shared, shared.targets, shared.meter)
end

local function cache_relations_again(shared, targets, meter)
    outdated_findings.forget(shared.rules_with_relations, shared.changes, meter)
    shared.changes = {}
    cache_relations(shared, targets, meter)
end

-- Calls evaluate(shared, ...). Returns a rejection if that has read too many rows or levels of a tree, or else nil. Raises other errors.
local function catch_row_limit(evaluate, shared, ...)
    local has_succeeded, err = pcall(evaluate, shared, ...)
    if has_succeeded then
        return nil
    elseif type(err) == 'table' and err.exceeded then
        local missing_index = advice.for_rules(shared.rules_with_relations)
        return {status = 'rejected', code = 'TOO_MANY_EXAMINED', max = rules.MAX_ROWS, missing_index = missing_index}
    elseif type(err) == 'table' and err.code == 'LIMIT_EXCEEDED' then
        return err
    end
    error(err, 0)
end

-- True if the change of a target can alter the result of a relation in any rule of its write.
function guards.depend_on(target)
    local guard = target.write.guard
    if guard == nil then
        return false
    end
    local can_cascade = target.is_removed and target.space.has_dependents
    for _, rule in ipairs(guard.shared.rules_with_relations) do
        if can_cascade or rules.reads_space(rule, target.space.name) then
            return true
        end
    end
    return false
end

-- Evaluates the relations again for the targets of one step, so that its rules see the earlier steps of the write: the rule of a
-- child can depend on its new parent. Returns a rejection or nil.
function guards.solve_again(targets)
    local first_write = targets[1].write
    local shared = first_write.guard and first_write.guard.shared
    if shared == nil or #shared.rules_with_relations == 0 then
        return nil
    end
    if shared.reads_other_engine then
        -- The open transaction cannot read the other engine, so the earlier results must do. They are insufficient only for a new
        -- child (a row with a `reference` to its parent), whose parent may not have existed then.
        if first_write.reference then
            return validation.not_possible('new children cannot have rules that read both memtx and vinyl: add them in a later mutation')
        end
        return nil
    end

    -- The new meter has an empty cache, but continues `steps`, the count of the rows that the whole write has read.
    local meter = rules.new_meter(shared.meter.memory)
    meter.steps = shared.meter.steps
    for _, target in ipairs(targets) do
        target.write.guard.meter = meter
    end
    local rejection = catch_row_limit(cache_relations_again, shared, targets, meter)
    shared.meter.steps = meter.steps
    return rejection
end

-- References to the other engine (memtx or vinyl) are looked up before the transaction, and `write.known` has the results, as
-- {field -> the referenced row, or false}. This function marks such a row as missing if the caller cannot see it.
local function hide_invisible_references(shared, target)
    if target.write.known == nil then
        return
    end
    for field, exists in pairs(target.write.known) do
        local rule = shared.read_rules[field.references]
        if exists and rule ~= nil then
            local row = constraints.find_target(field, target.values)
            target.write.known[field] = row ~= nil and rules.hold(rule, {row}) and row
        end
    end
end

-- Evaluates all that needs the other engine, because a transaction cannot read both memtx and vinyl.
local function evaluate_before_transaction(shared)
    for _, target in ipairs(shared.targets) do
        hide_invisible_references(shared, target)
    end
    if shared.reads_other_engine then
        cache_all_relations(shared)
    end
end

-- Returns the compiled filter. Notes in `shared` whether it has relations, and whether these read the engine that the write does not use.
local function register_rule(shared, space, given_filter)
    local rule = filter.compile_rule(space, given_filter)
    shared.is_restricting[rule] = next(given_filter) ~= nil
    shared.has_clauses = shared.has_clauses or rule.clauses ~= nil
    if rule.has_relations then
        table.insert(shared.rules_with_relations, rule)
        local is_other_engine_vinyl = not shared.targets[1].space.is_vinyl
        shared.reads_other_engine = shared.reads_other_engine or rules.reads_engine(rule, is_other_engine_vinyl)
    end
    return rule
end

local function find_read_filter(declared, read_filters)
    return read_filters[declared.declared_name] or read_filters[declared.renamed_from]
end

-- Adds the read rule of a space to `shared`, once. Refuses the request if the space has rules, but is not in `read_filters`.
local function register_read_rule(shared, catalog, space_name, read_filters)
    local declared = catalog.declared[space_name] or {}
    local given_filter = find_read_filter(declared, read_filters)
    filter.require_access(declared, given_filter)
    if given_filter == nil or shared.read_rules[space_name] ~= nil then
        return
    end

    -- An unsharded space is only on one shard, the home shard. On the other shards, the gateway has checked the references to it.
    local is_on_this_shard = declared.sharding_key ~= nil or buckets.is_home()
    if is_on_this_shard then
        shared.read_rules[space_name] = register_rule(shared, catalog:find_stored(space_name), given_filter)
    end
end

-- Returns the compiled read rule of a space if it has this filter, or nil. Most spaces have one rule for reading and writing.
local function find_equal_read_rule(shared, space, access, given_filter)
    local rule = shared.read_rules[space.name]
    if rule == nil or rule.space ~= space then
        return nil
    end
    local read_filter = find_read_filter(space.catalog.declared[space.name], access.read)
    return msgpack.encode(read_filter) == msgpack.encode(given_filter) and rule or nil
end

-- Returns the rule at a position of `access.write`, which is compiled once for each space.
local function register_write_rule(shared, space, access, position)
    local key = position .. space.name
    if shared.write_rules[key] == nil then
        local given_filter = access.write[position]
        shared.write_rules[key] = find_equal_read_rule(shared, space, access, given_filter) or register_rule(shared, space, given_filter)
    end
    return shared.write_rules[key]
end

---@return Guard
local function new_guard(shared, space, access, target_number)
    local cases = {}
    for i, case in ipairs(access.cases and access.cases[target_number] or NONE) do
        local before = register_write_rule(shared, space, access, case.before)
        local after = register_write_rule(shared, space, access, case.after)
        cases[i] = {before = before, after = after}
    end

    -- Only an upsert has a second position: that of the rule for a new row.
    local position, new_row_position = access.rows[target_number], nil
    if type(position) == 'table' then
        position, new_row_position = position[1], position[2]
    end
    local new_row_rule = new_row_position and register_write_rule(shared, space, access, new_row_position)
    local rule = register_write_rule(shared, space, access, position)
    return setmetatable({shared = shared, rule = rule, new_row_rule = new_row_rule, cases = cases}, Guard)
end

-- Adds the read rules of the space of a target, and of the spaces to which it refers. With NO_FILTERS, `shared` is not used.
local function register_read_rules(shared, target, read_filters)
    local space = target.space
    register_read_rule(shared, space.catalog, space.name, read_filters)
    for _, field in ipairs(list_given_references(target)) do
        register_read_rule(shared, space.catalog, field.references, read_filters)
    end
    for _, pair in ipairs(children.list_inherited(space, target.values, target.write.reference)) do
        if pair.own.references ~= nil then
            register_read_rule(shared, space.catalog, pair.own.references, read_filters)
        end
    end
end

-- For a write without `access`: refuses it if a target is in a space with rules, or refers to one.
function guards.refuse_spaces_with_rules(targets)
    for _, target in ipairs(targets) do
        register_read_rules(nil, target, NO_FILTERS)
    end
end

-- Sets `write.guard` of each target; must be called before the transaction. Returns the function to call in the transaction before
-- the first change, which returns a rejection or nil.
function guards.parse(access, targets)
    validation.check_keys(access, ACCESS_KEYS, 'the access of a write')
    local shared = {targets = targets, read_rules = {}, write_rules = {}, is_restricting = {}, rules_with_relations = {}}
    for i, target in ipairs(targets) do
        register_read_rules(shared, target, access.read)
        target.write.guard = new_guard(shared, target.space, access, i)
    end

    local early_rejection = catch_row_limit(evaluate_before_transaction, shared)
    return function()
        if early_rejection ~= nil then
            return early_rejection
        elseif shared.reads_other_engine or not shared.has_clauses then
            -- The relations are already cached, or there are none.
            return nil
        end
        return catch_row_limit(cache_all_relations, shared)
    end
end

return guards
