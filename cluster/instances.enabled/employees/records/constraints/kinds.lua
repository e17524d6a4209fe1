-- The kinds of constraints that config.yaml can declare (docs/constraints.md). Each function here returns a Constraint, and
-- write/row_constraints.lua tests them all in the same way: `is_violated` is called only if the write changes one of `fields`.
local binary = require('records.values.binary')
local checks = require('records.constraints.checks')
local decimal = require('decimal')
local field_values = require('records.constraints.field_values')
local indexes = require('records.catalog.indexes')
local trees = require('records.constraints.trees')
local validation = require('records.values.validation')
local values = require('records.values.values')

local kinds = {}

---@class Constraint
---@field name string Such as `ends_after_start` or `status.transitions`.
---@field fields table[] The fields that it reads.
---@field is_violated fun(row: table, previous: table?, write: ConstrainedWrite): boolean `previous` is nil for a new row.
---@field given any What its kind needs, as it was compiled.
---@field is_check boolean? True for an entry of `checks`.
---@field is_tree boolean?
---@field is_scale boolean?
---@field tests_each_update boolean? True if an update is tested even if it changes none of the fields.
---@field reference table? For `same`: the field that refers to the other row.
---@field pairs_of_fields {own: table, target: table}[]? For `same`: the fields that must have the same values.

---@class ConstrainedWrite The state of the write of one row.
---@field written table? Set by an undo, which stores its rows before it tests them.
---@field known table? {reference -> its row, true or false} for the rows that the transaction cannot read: see write/constraints.lua.
---@field applied_changes table<integer, any>? What an update writes, by field number: also its sums, times and authors.
---@field skips_transitions boolean? True for the operator's import and undo.
---@field completes_references boolean? True while an import sets the references between the rows that it has added.

-- True if a reference has the value that an import gives it until the referenced row exists: null, or the id of its own row.
local function is_placeholder(space, field, row)
    if field.references == nil then
        return false
    end
    local value = field_values.get(row, field)
    if value == nil then
        return true
    end
    return field.references == space.name and field_values.are_equal(field, value, row[space.key[1].number])
end

---@return Constraint
function kinds.immutable(space, field)
    return {
        fields = {field},
        is_violated = function(_, previous, write)
            if previous == nil then
                return false
            end
            return not (write.completes_references and is_placeholder(space, field, previous))
        end,
    }
end

---@param given table {value -> the list of the values that it can change to}
---@return Constraint
function kinds.transitions(field, given)
    local allowed = {}
    for _, value in ipairs(field.values) do
        allowed[value] = {}
    end
    for value, next_values in pairs(given) do
        allowed[value] = validation.set(next_values)
    end

    return {
        fields = {field},
        is_violated = function(row, previous, write)
            if write.skips_transitions then
                return false
            end
            local value = field_values.get(row, field)
            if previous == nil then
                local first_value = field.default or field.initial
                return first_value ~= nil and value ~= first_value
            end
            -- Null, and a value of another program that the enum lacks, can change to any value.
            local next_values = allowed[field_values.get(previous, field)]
            return next_values ~= nil and not next_values[value]
        end,
    }
end

--- Returns the row that a reference leads to, if this transaction can read that row. Otherwise returns nil.
function kinds.find_local_target(space, reference, row)
    local id = row[reference.number]
    if reference.references == space.name and field_values.are_equal(reference, id, row[space.key[1].number]) then
        return row
    end
    local stored_space = box.space[reference.references]
    if stored_space == nil or stored_space.engine ~= box.space[space.name].engine then
        return nil
    end
    return indexes.get(reference.references, binary.pack({values.for_index(reference, id)}))
end

---@param pairs_of_fields {own: table, target: table}[]
---@return Constraint
function kinds.same(space, reference, pairs_of_fields)
    local fields = {reference}
    for _, pair in ipairs(pairs_of_fields) do
        table.insert(fields, pair.own)
    end

    local function is_violated(row, _, write)
        if row[reference.number] == nil then
            return false
        end
        local target = write.known and write.known[reference] or kinds.find_local_target(space, reference, row)
        -- The values of a row on another shard or engine are known only if the write gives the reference. Otherwise the write changes
        -- just one side of a pair, and the other side is immutable.
        if target == nil or rawequal(target, true) then
            return true
        end
        for _, pair in ipairs(pairs_of_fields) do
            if not field_values.are_equal(pair.own, field_values.get(row, pair.own), field_values.get(target, pair.target)) then
                return true
            end
        end
        return false
    end
    return {fields = fields, is_violated = is_violated, reference = reference, pairs_of_fields = pairs_of_fields}
end

---@return Constraint
function kinds.tree(space, reference)
    return {fields = {reference}, is_tree = true, is_violated = trees.new_write_test(space, reference)}
end

---@param scale integer The most decimal places, not counting zeros at the end.
---@return Constraint
function kinds.scale(field, scale)
    local function is_violated(row)
        local value = field_values.get(row, field)
        -- A stored row can still have the former type of the field.
        if value ~= nil and field.type.convert ~= nil then
            value = field.type.convert(value)
        end
        return decimal.is_decimal(value) and decimal.scale(decimal.trim(value)) > scale
    end
    return {fields = {field}, is_scale = true, is_violated = is_violated}
end

---@param find_field fun(name: string): table?
---@return Constraint
function kinds.check(space, given, find_field)
    local test, fields = checks.compile(space, given, find_field)
    return {
        fields = fields,
        is_check = true,
        is_violated = function(row) return test(row) == false end,
    }
end

return kinds
