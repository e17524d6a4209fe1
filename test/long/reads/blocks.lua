-- The node's side of blocks.properties.test.ts.
local answers = require('records.read.answers')
local columns = require('records.blocks.columns')
local fibers = require('replicaset.fibers')
local json = require('json')
local meters = require('records.read.meters')
local queries = require('records.read.queries')
local spaces = require('records.catalog.spaces')
local tuple_fields = require('records.values.tuple_fields')
local wire = require('records.values.wire')

-- MessagePack never uses this byte.
local UNKNOWN_VALUE = '\xc1'
local MISFITS = {-1, 0.5, 0 / 0, math.huge, true, 'text', 'a\xff', {1}, require('uuid').new(), require('decimal').new('1.5')}

local subject = {}

-- Stores rows. The value 'misfit' stands for one of any type.
function subject.fill(name, text)
    local space = spaces.catalog():find(name)
    box.begin()
    for _, row in ipairs(json.decode(text)) do
        for number, value in ipairs(row) do
            if value == 'misfit' then
                row[number] = MISFITS[row[1] % #MISFITS + 1]
            elseif value ~= nil then
                row[number] = space.fields[number].type.parse(value)
            end
        end
        box.space[name]:insert(row)
    end
    box.commit()
end

local function answer(request, meter)
    local read = table.copy(request)
    read.bounds = nil
    local query = queries.parse(read.kind, read, spaces.catalog())
    for bound, id in pairs(request.bounds or {}) do
        query[bound] = wire.to_index_key(query.order, box.space[request.space]:get(id))
    end
    return answers.build(query, meter, {max_bytes = math.huge}).results[1]
end

local function answer_in_blocks(request)
    local meter = meters.long({})
    meter.stop_at_yield = math.huge
    meter.renew = function() end
    return answer(request, meter)
end

-- Tests each row on its own, and lets Tarantool decode all values.
local function answer_plainly(request)
    local read = tuple_fields.read
    local locate = columns.locate
    local read_number = columns.read_number
    columns.read_number = function() return 0 / 0 end
    tuple_fields.read = function(row, number) return row[number] end
    columns.locate = function(block)
        for position = 1, block.count do
            columns.encoded[position] = UNKNOWN_VALUE
        end
    end
    local function restore()
        tuple_fields.read = read
        columns.locate = locate
        columns.read_number = read_number
    end
    return fibers.finally(restore, answer, request, meters.bounded({rows = math.huge, seconds = math.huge}))
end

function subject.answer_both_ways(text)
    return {answer_in_blocks(json.decode(text)), answer_plainly(json.decode(text))}
end

rawset(_G, 'subject', subject)
