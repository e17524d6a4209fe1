-- Rows as other programs store them, for stored-forms.test.ts.
local decimal, ffi = require('decimal'), require('ffi')
local has_times, datetime = pcall(require, 'datetime')

-- The first index is the primary one.
local function space(name, engine, indexes, rows)
    local created = box.schema.space.create(name, {engine = engine})
    for i, options in ipairs(indexes) do
        options.unique = i == 1 or options.type == 'hash' or options.unique == true
        created:create_index('index' .. i, options)
    end
    for _, row in ipairs(rows) do
        created:insert(row)
    end
end

local function numbered(count, row_of)
    local rows = {}
    for i = 1, count do
        rows[i] = row_of(i)
    end
    return rows
end

-- The i-th value of a type, in one of its forms.
local FORMS = {
    decimal = function(i, form) return decimal.new(i .. ({'00', 'e2', '00.0', '00.000'})[form % 4 + 1]) end,
    number = function(i, form) return ffi.cast(form % 2 == 0 and 'float' or 'double', i + 0.5) end,
    datetime = has_times and function(i, form)
        local zone = ({{}, {tzoffset = 60}, {tz = 'Z'}, {tz = 'Europe/Berlin'}})[form % 4 + 1]
        local time = datetime.new(zone)
        time.epoch = 1767225600 + i
        return time
    end or nil,
}

for name, value in pairs(FORMS) do
    local id, first, second = {parts = {1, 'unsigned'}}, {1, name}, {2, name}
    space(name .. '_readings', 'vinyl', {{parts = {{1, 'unsigned'}, second}}},
        numbered(20, function(i) return {1, value(i, i), 0} end))
    space(name .. '_days', 'vinyl', {{parts = {first}}}, numbered(20, function(i) return {value(i, i)} end))
    space(name .. '_notes', 'vinyl', {id, {parts = {second}}, {parts = {{3, name}}, unique = true}},
        numbered(20, function(i) return {i, value(math.ceil(i / 10), i + 1), value(i, i)} end))
    space(name .. '_hashes', 'memtx', {{type = 'hash', parts = {first}}}, {})
    space(name .. '_marks', 'memtx', {id, {type = 'hash', parts = {second}}},
        numbered(4, function(i) return {i, value(i, i)} end))
end

space('blobs', 'memtx', {{type = 'hash', parts = {1, 'varbinary'}}}, {})
box.space.blobs:format({{'bytes', 'varbinary'}})
box.execute([[INSERT INTO "blobs" VALUES (x'6869')]])

local scores = {0 / 0, 0 / 0, 0 / 0, -math.huge, -1, 2, 5, math.huge, math.huge, 1e300}
space('scores', 'memtx', {{}, {parts = {2, 'number'}}}, numbered(#scores, function(i) return {i, scores[i]} end))
for i, score in ipairs(scores) do
    box.space.ratios:insert({i, score})
end

local amounts = {'-1e37', '0.00', '3', decimal.new(10) / 3, '1E+2', '100', '1e37'}
for _, long in ipairs(pcall(decimal.new, '1e40') and {'1e40', '1e100', '10e99', '-5e-323'} or {}) do
    table.insert(amounts, long)
end
space('amounts', 'memtx', {{}, {parts = {2, 'decimal'}}},
    numbered(#amounts, function(i) return {i, decimal.new(amounts[i])} end))

if has_times then
    local times = {
        {-2, 5e8}, {-1, 0}, {-1, 255}, {-1, 256}, {-1, 5e8}, {-1, 5e8}, {-1, 999999999}, {0, 0}, {1.6e9, 0}, {1.7e9, 0},
    }
    local rows = numbered(#times, function(i)
        return {i, datetime.new({timestamp = times[i][1], nsec = times[i][2]})}
    end)
    space('memtx_events', 'memtx', {{}, {parts = {2, 'datetime'}}}, rows)
    space('vinyl_events', 'vinyl', {{}, {parts = {2, 'datetime'}}}, rows)
    space('later_events', 'vinyl', {{}, {parts = {{2, 'datetime'}, {1, 'unsigned'}}}}, {rows[1], rows[8], rows[9]})
    -- As version 0.4.0 has built it.
    box.space.older_events.index.at:alter({hint = true})
    for _, row in ipairs(rows) do
        box.space.own_events:insert(row)
        box.space.older_events:insert(row)
    end
end

box.schema.user.grant('gateway', 'read', 'universe')
box.snapshot()
