-- A test of a block (blocks/blocks.lua) gives each selected row a verdict. This module combines such tests.
local bit = require('bit')
local blocks = require('records.blocks.blocks')
local hot_loops = require('records.values.hot_loops')

hot_loops.add_module()

local verdicts = {NO = 0, YES = 1, UNDECIDED = 2}

---@alias Verdict 0|1|2
---Sets `block.verdicts` for the selected rows, and leaves the selection as it is.
---@alias BlockTest fun(block: Block, selection: Selection)

---@return Verdict
function verdicts.of(is_true)
    return is_true and verdicts.YES or verdicts.NO
end

-- Selects the rows of `from` that have a verdict. The loop has no branch, which the CPU could not predict.
local function select_rows(block, from, verdict, into)
    local found = block.verdicts
    local wanted_bit = bit.lshift(1, verdict)
    local count = 0
    for i = 1, from.count do
        local position = from.positions[i]
        into.positions[count + 1] = position
        count = bit.tobit(count + bit.band(bit.rshift(wanted_bit, found[position]), 1))
    end
    into.count = count
end

--- Tests the selected rows, and keeps only those in the selection that get the verdict YES.
---@param test BlockTest
function verdicts.narrow(block, selection, test)
    test(block, selection)
    select_rows(block, selection, verdicts.YES, selection)
end

---@return BlockTest
function verdicts.always(verdict)
    return function(block, selection)
        local found = block.verdicts
        for i = 1, selection.count do
            found[selection.positions[i]] = verdict
        end
    end
end

-- Returns a test in which each of `tests` gets the rows to which the previous test has given the verdict `passed_on`.
local function chain(tests, passed_on)
    if #tests <= 1 then
        return tests[1] or verdicts.always(passed_on)
    end
    local remaining = blocks.new_selection()
    return function(block, selection)
        tests[1](block, selection)
        for i = 2, #tests do
            select_rows(block, i == 2 and selection or remaining, passed_on, remaining)
            if remaining.count == 0 then
                return
            end
            tests[i](block, remaining)
        end
    end
end

--- Returns the test whose verdict is the first that is not YES.
---@param tests BlockTest[]
function verdicts.all(tests)
    return chain(tests, verdicts.YES)
end

--- Returns the test whose verdict is the first that is not NO.
---@param tests BlockTest[]
function verdicts.any(tests)
    return chain(tests, verdicts.NO)
end

--- Returns the test whose verdict is the first that is not UNDECIDED.
---@param tests BlockTest[]
function verdicts.first_decided(tests)
    return chain(tests, verdicts.UNDECIDED)
end

--- Returns a test that leaves a row undecided where `test` returns the given verdict.
function verdicts.distrusting(test, verdict)
    return chain({test, verdicts.always(verdicts.UNDECIDED)}, verdict)
end

--- Returns the opposite of a test that decides all rows.
function verdicts.negate(test)
    return function(block, selection)
        test(block, selection)
        local found = block.verdicts
        for i = 1, selection.count do
            local position = selection.positions[i]
            found[position] = 1 - found[position]
        end
    end
end

return verdicts
