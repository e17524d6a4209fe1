-- Applies the write of custom code that sees its own writes: a batch with the key `transaction`. Unlike in another batch, each step is
-- authorized after the steps before it, each read is verified where the code has made it, and the outcome has a result instead of rows.
-- src/records/store/transaction/transaction.ts explains the whole mechanism.
local change_log = require('records.changes.log')
local deferred_ranges = require('records.write.deferred_ranges')
local drawn_ids = require('records.write.drawn_ids')
local guards = require('records.write.guards')
local large_reads = require('records.write.large_reads')
local quoted_rows = require('records.write.quoted_rows')
local stamps = require('records.values.stamps')
local steps = require('records.write.steps')
local validation = require('records.values.validation')
local wire = require('records.values.wire')
local yield_points = require('records.values.yield_points')

local transactions = {}

---@class GivenTransaction The key `transaction` of a write.
---@field now number? The time of the timestamps that the code has seen, in milliseconds.
---@field drawn_ids DrawnId[]
---@field has_failed boolean? True if the code has failed. Its steps are only applied to find an earlier rejection or a changed read.
---@field result string? What a retry gets.
---@field read_rows table<string, any[]|true>? The ids that the code has read, by the declared name of their space. True stands for all.

---@class CodeTransaction
---@field given GivenTransaction
---@field batch table The parsed batch (write/steps.lua). Each of its steps changes one row.
---@field targets table[] One for each step.
---@field catalog table

local KEYS = validation.set({'now', 'drawn_ids', 'has_failed', 'result', 'read_rows'})

---@param given GivenTransaction
---@return CodeTransaction
function transactions.parse(given, step, catalog)
    validation.check_keys(given, KEYS, 'the transaction of a write')
    local targets = step.targets
    if step.parsed.rejection == nil then
        drawn_ids.mark(given.drawn_ids, targets)
    end
    return {given = given, batch = step.parsed, targets = targets, catalog = catalog}
end

-- True if the relations of the rules must be evaluated again after a step. A child gets its reference only when it is applied.
local function outdates_rules(transaction, position)
    return transaction.batch.steps[position].parent ~= nil or guards.depend_on(transaction.targets[position])
end

-- Evaluates the relations of the rules for all steps up to the next step that outdates them. Returns a rejection or nil.
local function authorize_from(transaction, first)
    local last = first
    while last < #transaction.targets and not outdates_rules(transaction, last) do
        last = last + 1
    end
    return guards.solve_again(table.move(transaction.targets, first, last, 1, {}))
end

local function apply_step(transaction, position, progress)
    if position > 1 and outdates_rules(transaction, position - 1) then
        local rejection = authorize_from(transaction, position)
        if rejection ~= nil then
            return rejection
        end
    end
    drawn_ids.check_unused(transaction.targets[position], position)
    return steps.apply_next(transaction.batch.steps[position], progress)
end

---@class AppliedSteps By the position of a step. A step that was left out has false.
---@field ids table
---@field progress table write/steps.lua.

-- Applies the steps from one position up to and including another. Returns a rejection or nil.
---@param applied AppliedSteps
local function apply_range(transaction, first, last, applied, verify_reads)
    for position = first, last do
        yield_points.pass()
        local reply = apply_step(transaction, position, applied.progress)
        if reply.status ~= 'ok' then
            reply.place = position - 1
            return reply
        end
        applied.ids[position] = wire.id(transaction.targets[position].space.key, reply.rows[1])
        applied.progress[position] = applied.ids[position]

        local rejection = verify_reads and verify_reads(position)
        if rejection ~= nil then
            return rejection
        end
    end
    return nil
end

-- Prepares the next step after some steps were rolled back. Returns a rejection or nil.
---@param applied AppliedSteps
local function leave_out(transaction, first, last, applied, verify_reads)
    local are_rules_outdated = false
    for position = first, last do
        applied.ids[position] = false
        applied.progress[position] = false
        -- apply_step() looks at the last step by itself.
        are_rules_outdated = are_rules_outdated or position < last and outdates_rules(transaction, position)
    end
    local has_next = last < #transaction.targets
    local rejection = are_rules_outdated and has_next and authorize_from(transaction, last + 1)
    return rejection or verify_reads(last)
end

---@class SeparableRows The rows of a task with `each` whose steps are in a write.
---@field rows BatchRow[]
---@field write Write
---@field is_refused table<integer, true> Gets the position of each row that a rule refuses.

-- Applies the steps, except those of the rows that a rule refuses. Such a row would otherwise need a commit of its own.
---@param separable SeparableRows
local function apply_permitted_rows(transaction, separable, applied, verify_reads)
    local last = 0
    for position, row in ipairs(separable.rows) do
        local first = last + 1
        last = last + row.steps
        local before = box.savepoint()
        local forget_statements = large_reads.savepoint(separable.write)
        local rejection = apply_range(transaction, first, last, applied, verify_reads)
        if rejection ~= nil and rejection.code:endswith('_FORBIDDEN') then
            box.rollback_to_savepoint(before)
            change_log.note_rollback()
            transaction.targets[first].write.guard:note_rollback()
            if forget_statements ~= nil then
                forget_statements()
            end
            separable.is_refused[position] = true
            rejection = leave_out(transaction, first, last, applied, verify_reads)
        end
        if rejection ~= nil then
            return rejection
        end
    end
    return nil
end

local function apply_all(transaction, verify_reads, separable)
    local applied = {ids = {}, progress = {omits_rows = true, deferred_rows = {}}}
    local rejection
    if separable ~= nil then
        rejection = apply_permitted_rows(transaction, separable, applied, verify_reads)
    else
        rejection = apply_range(transaction, 1, #transaction.targets, applied, verify_reads)
    end
    return rejection or {status = 'ok', ids = applied.ids, deferred_rows = applied.progress.deferred_rows}
end

--- Applies the steps in the open transaction. Replies with the id of each step's row, or with the first rejection.
--- Ranges can still overlap afterward: the code may not have made its last step.
---@param transaction CodeTransaction
---@param verify_reads ReadVerifier?
---@param separable SeparableRows?
function transactions.apply_steps(transaction, verify_reads, separable)
    return transaction.batch.rejection or stamps.with_time(transaction.given.now, apply_all, transaction, verify_reads, separable)
end

--- Applies the steps in the open transaction, and returns the outcome to store.
---@param transaction CodeTransaction
---@param verify_reads ReadVerifier
---@param separable SeparableRows?
function transactions.apply(transaction, verify_reads, separable)
    local given = transaction.given
    local before = box.savepoint()
    local reply = transactions.apply_steps(transaction, verify_reads, separable)
    if reply.status ~= 'ok' then
        return reply
    end
    local overlap = not given.has_failed and deferred_ranges.check(reply.deferred_rows, transaction.targets)
    if overlap then
        return overlap
    end

    local outcome = {status = 'ok', rows = {}, result = given.result}
    if given.read_rows ~= nil then
        outcome.quoted_rows = quoted_rows.collect(given.read_rows, transaction.catalog)
        quoted_rows.add_written(outcome.quoted_rows, transaction.targets, reply.ids)
    end
    if given.has_failed then
        box.rollback_to_savepoint(before)
        -- The form in which any custom operation stores its failure.
        outcome.rows = {{}}
    else
        drawn_ids.store(transaction.targets)
    end
    return outcome
end

return transactions
