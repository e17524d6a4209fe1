-- Applies the test of a single row to a block (blocks/blocks.lua). If its verdict depends on only one field, few rows get that far:
-- a precheck (blocks/prechecks.lua) decides the clear cases, and the verdict for each other value is remembered.
local blocks = require('records.blocks.blocks')
local columns = require('records.blocks.columns')
local derived_columns = require('records.blocks.derived_columns')
local hot_loops = require('records.values.hot_loops')
local verdicts = require('records.blocks.verdicts')

hot_loops.add_module()

local field_tests = {}

local UNDECIDED = verdicts.UNDECIDED
-- The estimated memory of a remembered verdict, without the bytes of its key.
local ENTRY_BYTES = 48

---@class FieldTest
---@field field table
---@field precheck BlockTest? Must not yield, because other fibers would overwrite the located field.
---@field decide fun(row: cdata): Verdict Can yield.

--- Returns the test that calls `decide` for each row.
---@param decide fun(row: cdata): Verdict Can yield.
---@param meter Meter
---@return BlockTest
function field_tests.by_row(decide, meter)
    return function(block, selection)
        for i = 1, selection.count do
            local position = selection.positions[i]
            block.verdicts[position] = decide(blocks.get_row(block, position))
            meter:pause()
        end
    end
end

-- Gives the rows the verdicts that are known for their keys, and selects the other rows in `unknown`.
local function recall(block, selection, verdict_by_key, unknown)
    local found = block.verdicts
    local keys = block.keys
    unknown.count = 0
    for i = 1, selection.count do
        local position = selection.positions[i]
        local verdict = verdict_by_key[keys[position]]
        if verdict == nil then
            blocks.select(unknown, position)
        end
        found[position] = verdict or UNDECIDED
    end
end

local function measure_entry(key)
    return type(key) == 'string' and ENTRY_BYTES + #key or ENTRY_BYTES
end

---@param test FieldTest
local function by_value(test, meter)
    local verdict_by_key = {}
    local unknown = blocks.new_selection()
    return function(block, selection)
        columns.read_keys(block, selection, test.field)
        recall(block, selection, verdict_by_key, unknown)
        for i = 1, unknown.count do
            local position = unknown.positions[i]
            local key = block.keys[position]
            local verdict = verdict_by_key[key]
            if verdict == nil then
                verdict = test.decide(derived_columns.get_row(block, position, test.field))
                if key and meter:reserve(measure_entry(key)) then
                    verdict_by_key[key] = verdict
                end
                meter:pause()
            end
            block.verdicts[position] = verdict
        end
    end
end

--- Returns the test of a block for the test of one field.
---@param test FieldTest
---@param meter Meter
---@return BlockTest
function field_tests.new(test, meter)
    local decide = by_value(test, meter)
    if test.precheck ~= nil then
        decide = verdicts.first_decided({test.precheck, decide})
    end
    return function(block, selection)
        derived_columns.prepare(block, selection, test.field)
        columns.locate(block, selection, test.field)
        decide(block, selection)
        meter:pause()
    end
end

return field_tests
