-- Keeps what a meter has found out about a relation of a rule for the next meters, so that a request walks each branch of a tree once.
-- Findings depend only on the rule with its caller's claims (`rule_key`), and on the rows. So a memory is for one state of the rows:
--
--   reads    have one memory for each mark or moment (moments/moments.lua), with the relations that walk a tree
--   a write  has its own memory, from which write/outdated_findings.lua removes what the steps of the write have changed
--
-- The reads that a transaction repeats between two of its steps have one more memory.
local binding = require('records.catalog.binding')
local fiber = require('fiber')
local fibers = require('replicaset.fibers')

local rule_memory = {
    -- The most values that the memories of all reads have together, and that the walks of one relation record: about 10 MB.
    MAX_VALUES = 200000,
}

-- The tables of one relation take as much memory as this many values.
local VALUES_PER_RELATION = 20
local BYTES_PER_VALUE = 50
local WEAK_KEYS = {__mode = 'k'}

---@class Findings
---@field list RelatedValues? All matches (read/sources.lua).
---@field walked WalkedValues? See read/rule_walks.lua.
---@field is_shared boolean? True in the memory of a mark or moment.

---@alias RuleMemory table<string, Findings> By `rule_key`.

---@type table<Catalog, table<integer|Moment, RuleMemory>> By the number of a mark, or by a moment without a mark.
local memories = setmetatable({}, WEAK_KEYS)
---@type table<Moment, integer>
local mark_numbers = setmetatable({}, WEAK_KEYS)
---@type table<integer, RuleMemory> By the id of the fiber that is in rule_memory.between_steps().
local of_transactions = {}
local value_count = 0
local schema_version

-- Running reads keep the findings that they have.
local function forget_all()
    memories = setmetatable({}, WEAK_KEYS)
    value_count = 0
end

--- Counts values that were added to findings.
---@param findings Findings
function rule_memory.note_growth(findings, count)
    if findings.is_shared then
        value_count = value_count + count
        if value_count > rule_memory.MAX_VALUES then
            forget_all()
        end
    end
end

local function has_walk(clause)
    if clause.limit ~= nil then
        return true
    end
    for _, branch in ipairs(clause.filters) do
        for i = 1, branch.clauses and #branch.clauses or 0 do
            if has_walk(branch.clauses[i]) then
                return true
            end
        end
    end
    return false
end

-- Returns nil for a read of the present rows.
---@param meter Meter
---@return RuleMemory?
local function open_for_read(relation, meter)
    local state = meter.mark and meter.mark.number or mark_numbers[meter.moment] or meter.moment
    if box.is_in_txn() then
        return state == nil and of_transactions[fiber.id()] or nil
    elseif state == nil then
        return nil
    elseif schema_version ~= binding.schema_version() then
        -- A read that meets a change of the schema can find wrong results before it fails.
        schema_version = binding.schema_version()
        forget_all()
    end
    -- The catalog of a request with derived fields stands in for another catalog.
    local catalog = relation.space.catalog.catalog or relation.space.catalog
    memories[catalog] = memories[catalog] or setmetatable({}, WEAK_KEYS)
    local by_state = memories[catalog]
    by_state[state] = by_state[state] or {}
    return by_state[state]
end

--- Returns the findings about a relation, which the caller completes. Returns nil if they are not worth keeping.
---@param meter Meter
---@return Findings?
function rule_memory.open(relation, meter)
    local rule_key = relation.rule_key
    if rule_key == nil or (meter.memory == nil and not has_walk(relation)) then
        return nil
    end
    local memory = meter.memory or open_for_read(relation, meter)
    if memory == nil then
        return {}
    elseif memory[rule_key] == nil then
        memory[rule_key] = {is_shared = meter.memory == nil and not box.is_in_txn()}
        rule_memory.note_growth(memory[rule_key], VALUES_PER_RELATION + #rule_key / BYTES_PER_VALUE)
    end
    return memory[rule_key]
end

--- Lets the calls that continue a read at a moment use the memory of the mark from which the moment was made.
---@param moment Moment
---@param mark ReadMark
function rule_memory.note_mark(moment, mark)
    mark_numbers[moment] = mark.number
end

--- Returns the first result of fn(...), which must change no row. The reads that it makes in the open transaction share a memory.
function rule_memory.between_steps(fn, ...)
    local id = fiber.id()
    of_transactions[id] = {}
    return fibers.finally(function() of_transactions[id] = nil end, fn, ...)
end

return rule_memory
