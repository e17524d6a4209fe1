-- Groups: a count with `groups = {by, sum, min, max, offsets}`. `by` is a list of {field, period}, the next three are lists of names,
-- and `offsets` is for values/periods.lua. This is its collector (read/collectors.lua).
--
-- The reply has the `groups` of the rows of one call, each as {keys, count, sums, minimums, maximums}. The gateway joins those of
-- all calls, so one group can occur twice here, such as with two spellings of a text.
local fiber = require('fiber')
local msgpack = require('msgpack')
local periods = require('records.values.periods')
local plans = require('records.read.plans')
local ranks = require('records.read.ranks')
local slices = require('records.storage.slices')
local sums = require('records.values.sums')
local validation = require('records.values.validation')
local wire = require('records.values.wire')
local yield_points = require('records.values.yield_points')

local groups = {}

local REQUEST = validation.set({'by', 'sum', 'min', 'max', 'offsets'})
local BY = validation.set({'field', 'period'})
local ADD = {integer = sums.add, decimal = sums.add, float = sums.add_float}
local MAX_KEYS = 3
-- Decoding and comparing a decimal takes as long as reading this many rows.
local COMPARISON = 4
-- Of the rows of one call: each can be a group with a long text.
local MAX_BYTES = 4 * 2 ^ 20
-- Rows between two looks at the clock.
local CHUNK = 250
-- Tarantool encodes a reply without a yield, at about 5 microseconds for a group. More groups than this are encoded one by one.
local MANY_GROUPS = 2000
-- Table keys for what cannot be one.
local NULL, MISFIT = {}, {}

local function field_of(space, name, what)
    local field = space.by_name[name]
    if field == nil or field.type.is_unordered or (what == 'a sum of' and field.type.number_kind == nil) then
        validation.refuse('%s %s', what, tostring(name))
    end
    return field
end

local function fields_of(space, names, what)
    local fields = {}
    for i, name in ipairs(names or {}) do
        fields[i] = field_of(space, name, what)
    end
    return fields
end

-- Returns {by, sum, min, max} with fields, `periods` by the place in `by`, the `order` of the scan, the `plan` of read/ranks.lua,
-- and the `work` for each row, in units of reading it.
function groups.parse(compiled, given)
    validation.check_keys(given, REQUEST, 'groups')
    local space = compiled.space
    local parsed = {by = {}, periods = {}, sum = fields_of(space, given.sum, 'a sum of')}
    parsed.min, parsed.max = fields_of(space, given.min, 'a minimum of'), fields_of(space, given.max, 'a maximum of')
    if #given.by > MAX_KEYS then
        validation.refuse('groups by %d fields', #given.by)
    end
    for i, key in ipairs(given.by) do
        validation.check_keys(key, BY, 'a key of groups')
        parsed.by[i] = field_of(space, key.field, 'groups by')
        if key.period ~= nil then
            parsed.periods[i] = periods.of(parsed.by[i], key.period, given.offsets) or validation.refuse('groups by %s', key.period)
        end
    end
    parsed.work = 1 + #parsed.by + #parsed.sum + COMPARISON * (#parsed.min + #parsed.max)
    local only_counts = #parsed.sum + #parsed.min + #parsed.max == 0 and next(parsed.periods) == nil
    parsed.plan = only_counts and ranks.plan(compiled, parsed.by) or nil
    -- The groups of a reference are many. In its order, each is sent once.
    local reference = parsed.by[1] and parsed.by[1].references and parsed.by[1]
    parsed.order = parsed.plan and plans.order_of(space, parsed.plan.index) or plans.order_to_count(space, compiled, reference)
    return parsed
end

-- The value that clients see: nil for null, MISFIT for NaN and a value of another type.
local function value_of(space, field, row)
    local value = row[field.number]
    if value == nil then
        return field.default
    elseif value ~= value or ((space.is_existing or field.type.convert ~= nil) and not field.type.has(value)) then
        return MISFIT
    end
    return value
end

local function is_value(value)
    return value ~= nil and not rawequal(value, MISFIT)
end

local function key_of(scan, place, row)
    local field, period_of = scan.groups.by[place], scan.groups.periods[place]
    local value = value_of(scan.space, field, row)
    if not is_value(value) then
        return value == nil and NULL or MISFIT
    elseif period_of ~= nil then
        return period_of(value)
    end
    return type(value) == 'cdata' and field.type.key(value) or value
end

local function child_of(parent, key)
    local child = parent[key]
    if child == nil then
        child = {}
        parent[key] = child
    end
    return child
end

-- `found` lists the groups, and has them by their keys in `tree`. Without a loop: LuaJIT compiles short inner loops badly.
local function group_of(scan, found, row)
    local group, depth = found.tree, #scan.groups.by
    group = depth > 0 and child_of(group, key_of(scan, 1, row)) or group
    group = depth > 1 and child_of(group, key_of(scan, 2, row)) or group
    group = depth > 2 and child_of(group, key_of(scan, 3, row)) or group
    if group.count == nil then
        group.row, group.count, found[#found + 1] = row, 0, group
    end
    return group
end

-- The next two take the group of each row, and return a result by group. One field at a time keeps their loops simple.

local function sum_by_group(space, field, rows, group_at, results)
    local add, convert = ADD[field.type.number_kind], field.type.convert
    for i, group in ipairs(group_at) do
        local sum = results[group]
        if sum == nil then
            sum = sums.new()
            results[group] = sum
        end
        if not sums.add_short(sum, rows[i], field) then
            local value = value_of(space, field, rows[i])
            if is_value(value) then
                add(sum, convert and convert(value) or value)
            end
        end
    end
end

local function extreme_by_group(space, field, rows, group_at, results, is_maximum)
    local less = field.type.less
    for i, group in ipairs(group_at) do
        local value, known = value_of(space, field, rows[i]), results[group]
        if is_value(value) and (known == nil or (is_maximum and less(known, value)) or (not is_maximum and less(value, known))) then
            results[group] = value
        end
    end
end

local function add_rows(scan, found, rows)
    local wanted, group_at = scan.groups, {}
    for i, row in ipairs(rows) do
        local group = group_of(scan, found, row)
        group.count, group_at[i] = group.count + 1, group
    end
    for i, field in ipairs(wanted.sum) do
        sum_by_group(scan.space, field, rows, group_at, child_of(found.sum, i))
    end
    for _, kind in ipairs({'min', 'max'}) do
        for i, field in ipairs(wanted[kind]) do
            extreme_by_group(scan.space, field, rows, group_at, child_of(found[kind], i), kind == 'max')
        end
    end
end

local function to_wire(scan, found, group)
    local wanted, entry = scan.groups, {{}, group.count, {}, {}, {}}
    for i, field in ipairs(wanted.by) do
        local value = value_of(scan.space, field, group.row)
        entry[1][i] = rawequal(value, MISFIT) and wire.MISFIT or value ~= nil and wanted.periods[i] and wanted.periods[i](value)
            or wire.value(field.type, value)
    end
    for i = 1, #wanted.sum do
        entry[3][i] = sums.to_wire(found.sum[i][group])
    end
    for i, field in ipairs(wanted.min) do
        entry[4][i] = wire.value(field.type, found.min[i][group])
    end
    for i, field in ipairs(wanted.max) do
        entry[5][i] = wire.value(field.type, found.max[i][group])
    end
    return entry
end

function groups.new()
    return {rows = {}, bytes = 0}
end

function groups.add(result, row)
    result.rows[#result.rows + 1], result.bytes = row, result.bytes + box.tuple.bsize(row)
    return result.bytes >= MAX_BYTES
end

-- A search or a linearizable read can bring thousands of rows. They are read, and never change, so it can yield, unless they are
-- borrowed. Returns the slice to continue with.
local function pause(scan, slice)
    if box.is_in_txn() then
        yield_points.pass()
        return slice
    elseif scan.is_borrowing or not slice:is_over() then
        return slice
    end
    fiber.yield()
    return slices.start()
end

function groups.finish(result, scan, scanned_to, examined)
    local rows = scan.coverage and scan.coverage:finish_rows(result.rows) or result.rows
    local found, list = {tree = {}, sum = {}, min = {}, max = {}}, {}
    local slice = slices.start()
    for first = 1, #rows, CHUNK do
        slice = pause(scan, slice)
        add_rows(scan, found, table.move(rows, first, math.min(#rows, first + CHUNK - 1), 1, {}))
    end
    local encodes_early = #found > MANY_GROUPS and msgpack.object ~= nil
    for i, group in ipairs(found) do
        slice = pause(scan, slice)
        local entry = to_wire(scan, found, group)
        list[i] = encodes_early and msgpack.object(entry) or entry
    end
    return {groups = list, scanned_to = scanned_to, examined = examined}
end

-- The reply, if ranks can count the groups; otherwise nil.
function groups.by_ranks(scan)
    local list, plan = {}, scan.groups.plan
    local function visit(row, count)
        list[#list + 1] = to_wire(scan, nil, {row = row, count = count})
    end
    if plan == nil then
        return nil
    end
    local is_served, last = ranks.each_group(scan, plan, visit)
    return is_served and {groups = list, scanned_to = last and wire.key(scan.order, last), examined = 0} or nil
end

return groups
