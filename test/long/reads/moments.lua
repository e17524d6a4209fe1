-- Makes reads yield and stop often, and writes random rows each time. Returns nothing; the test calls the global `disturbance`.
local meters = require('records.read.meters')
local queries = require('records.read.queries')
local slices = require('records.storage.slices')

local OWNER_COUNT, ITEM_COUNT = ...
local WORDS = {'red', 'green', 'blue', 'white'}
local Meter = getmetatable(meters.short({}))
local originals = {yield = Meter.yield, parse = queries.parse, start = slices.start}
local disturbance = {}
local prefix, rounds_left, round_count

local function draw_item(id)
    -- A few long strings end a block by its bytes.
    local padding = math.random(50) == 1 and ('x'):rep(9000) or ''
    local rank = math.random(10) > 1 and math.random(1000) or box.NULL
    return {id, math.random(OWNER_COUNT), math.random(10), rank, WORDS[math.random(#WORDS)] .. ' w' .. math.random(40), padding}
end

local function draw_owner(id)
    return {id, math.random(2) == 1, WORDS[math.random(#WORDS)]}
end

local function write_rows()
    local items, owners = box.space[prefix .. 'items'], box.space[prefix .. 'owners']
    for _ = 1, 30 do
        local id = math.random(1.1 * ITEM_COUNT)
        if math.random(4) == 1 then
            items:delete(id)
        else
            items:replace(draw_item(id))
        end
    end
    -- Neighbors: a gap in one block, or more rows than it takes.
    local first = math.random(ITEM_COUNT)
    for id = first, first + (round_count == 1 and 200 or 0) do
        items:delete(id)
    end
    for _ = 1, 5 do
        owners:replace(draw_owner(math.random(OWNER_COUNT)))
    end
end

local function disturb()
    if rounds_left > 0 then
        rounds_left = rounds_left - 1
        round_count = round_count + 1
        box.session.su('admin', box.atomic, write_rows)
    end
end

local function start_brief_slice(seconds)
    if seconds == nil or seconds > 0.004 then
        return originals.start(seconds)
    end
    local check_count = 0
    return {is_over = function()
        check_count = check_count + 1
        return check_count > 3
    end}
end

--- Restores all rows of the spaces whose names have a prefix.
function disturbance.fill(given_prefix)
    box.atomic(function()
        for id = 1, OWNER_COUNT do
            box.space[given_prefix .. 'owners']:replace(draw_owner(id))
        end
    end)
    box.atomic(function()
        for id = 1, ITEM_COUNT do
            local items = box.space[given_prefix .. 'items']
            if items:get(id) == nil then
                items:insert(draw_item(id))
            end
        end
    end)
end

local function disturb_and_yield(meter)
    -- A read that has not begun may see any rows.
    if meter.steps > 0 then
        disturb()
    end
    return originals.yield(meter)
end

local function disturb_and_parse(kind, request, ...)
    if request.after ~= nil then
        disturb()
    end
    return originals.parse(kind, request, ...)
end

function disturbance.start(given_prefix)
    prefix, rounds_left, round_count = given_prefix, 12, 0
    Meter.yield, queries.parse, slices.start = disturb_and_yield, disturb_and_parse, start_brief_slice
end

local function disturb_at_mark(kind, request, ...)
    if request.mark ~= nil then
        disturb()
    end
    return originals.parse(kind, request, ...)
end

--- Leaves the reads their time, and writes between the mark of a query and its first reads.
function disturbance.start_at_marks(given_prefix)
    prefix, rounds_left, round_count = given_prefix, 2, 0
    queries.parse = disturb_at_mark
end

local function resize_all_rows()
    local items = box.space[prefix .. 'items']
    for _, item in ipairs(items:select()) do
        items:update(item[1], {{'=', 3, math.random(10)}})
    end
end

local function resize_and_parse(kind, request, ...)
    if request.after ~= nil and round_count == 0 then
        round_count = 1
        box.session.su('admin', box.atomic, resize_all_rows)
    end
    return originals.parse(kind, request, ...)
end

--- Changes all rows before the second call of a list, and so also the row at which each call begins.
function disturbance.start_on_all_rows(given_prefix)
    prefix, round_count = given_prefix, 0
    queries.parse = resize_and_parse
end

--- Returns how often rows were written.
function disturbance.stop()
    Meter.yield, queries.parse, slices.start = originals.yield, originals.parse, originals.start
    return round_count
end

math.randomseed(1)
rawset(_G, 'disturbance', disturbance)
