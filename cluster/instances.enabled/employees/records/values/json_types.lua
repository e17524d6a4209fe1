-- The field types (values/types.lua) whose values travel as JSON text.
local binary = require('records.values.binary')
local ffi = require('ffi')
local json = require('json').new()
local utf8 = require('utf8')
local yield_points = require('records.values.yield_points')

-- Tarantool encodes up to 128 levels, and the change log adds some.
local MAX_DEPTH = 100
-- Encoding this many items takes about 10 ms, and 1 MiB takes 0.2 s. So even a read yields within a value that has more.
local MANY_ITEMS = 10000
local LONG_NUMBER = ('%d'):rep(19)

json.cfg({decode_max_depth = MAX_DEPTH, decode_invalid_numbers = false})

local function is_map(value)
    return type(value) == 'table' and (getmetatable(value) or {}).__serialize == 'map'
end

-- False for what JSON lacks: infinity, NaN, and a text that is not UTF-8.
local function is_json(value, depth)
    if type(value) == 'table' then
        for key, item in pairs(value) do
            yield_points.pass_in_value()
            if depth >= MAX_DEPTH or not is_json(key, depth + 1) or not is_json(item, depth + 1) then
                return false
            end
        end
    elseif type(value) == 'number' then
        return math.abs(value) < math.huge
    end
    return type(value) ~= 'string' or utf8.len(value) ~= nil
end

local function shown_as_text(value)
    if ffi.istype('int64_t', value) or ffi.istype('uint64_t', value) then
        return math.abs(tonumber(value)) >= 2 ^ 53 and 'an integer beyond 2^53' or nil
    elseif type(value) == 'cdata' and value ~= nil then
        return 'a uuid, a decimal, a time or bytes'
    elseif type(value) ~= 'table' then
        return nil
    end
    for key, item in pairs(value) do
        yield_points.pass_in_value()
        local found = is_map(value) and type(key) ~= 'string' and 'a key that is no string' or shown_as_text(item)
        if found ~= nil then
            return found
        end
    end
    return nil
end

local function encode_scalar(value)
    if type(value) == 'number' or ffi.istype('double', value) then
        local number = tonumber(value)
        local short = ('%.15g'):format(number)
        return tonumber(short) == number and short or ('%.17g'):format(number)
    end
    return json.encode(type(value) == 'cdata' and binary.is(value) and binary.to_base64(value) or value)
end

-- The items that encode_whole() has passed in its value.
local item_count = 0

local function encode(value)
    item_count = item_count + 1
    if item_count > MANY_ITEMS then
        yield_points.pass()
    else
        yield_points.pass_in_value()
    end
    if type(value) ~= 'table' then
        return encode_scalar(value)
    end
    local items = {}
    if not is_map(value) then
        for i, item in ipairs(value) do
            items[i] = encode(item)
        end
        return '[' .. table.concat(items, ',') .. ']'
    end
    for key, item in pairs(value) do
        table.insert(items, json.encode(type(key) == 'string' and key or encode(key)) .. ':' .. encode(item))
    end
    if #items > 1 then
        table.sort(items)
    end
    return '{' .. table.concat(items, ',') .. '}'
end

-- Unlike json.encode(), keeps all digits of a number, and sorts the keys of a map: equal values have equal texts.
local function encode_whole(value)
    item_count = 0
    local text = encode(value)
    -- Another fiber can be in the middle of a large value.
    item_count = MANY_ITEMS
    return text
end

-- json.decode() clamps whole numbers to 64 bits, unless they have a fraction.
local function with_fractions(text)
    local function mark(number)
        yield_points.pass_in_value()
        return number:match('^-?%d+$') and tonumber64(number) == nil and number .. '.0' or nil
    end
    return (text:gsub('\\.', {['\\"'] = '\\u0022'}):gsub('([^"]*)("?[^"]*"?)', function(outside, quoted)
        yield_points.pass_in_value()
        return outside:gsub('[%d.eE+-]+', mark) .. quoted
    end))
end

-- An update on Tarantool 2.6 encodes any whole Lua number as an integer, which overflows.
local function with_doubles(value)
    yield_points.pass_in_value()
    if type(value) == 'table' then
        for key, item in pairs(value) do
            value[key] = with_doubles(item)
        end
    end
    return type(value) == 'number' and math.abs(value) >= 2 ^ 63 and math.abs(value) < math.huge and ffi.cast('double', value) or value
end

local function decode(text)
    return with_doubles(json.decode(text:find(LONG_NUMBER) and with_fractions(text) or text))
end

local function json_type(example, has_shape)
    local function has(value)
        return has_shape(value) and is_json(value, 0)
    end
    return {
        operators = {},
        parse = function(text)
            local done, value = pcall(decode, text)
            if done and value ~= nil and has(value) then
                return value
            end
        end,
        has = has,
        key = encode_whole,
        text = encode_whole,
        shown_as_text = shown_as_text,
        is_unordered = true,
        example = example,
    }
end

local scalar = json_type('1', function(value) return type(value) ~= 'table' end)
-- It has no less(): Tarantool compares its values (catalog/indexes.lua).
scalar.operators, scalar.is_unordered = {equality = true, list = true}, false

return {
    map = json_type('{}', is_map),
    array = json_type('[]', function(value) return type(value) == 'table' and not is_map(value) end),
    any = json_type('{}', function() return true end),
    scalar = scalar,
}
