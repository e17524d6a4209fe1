-- Replaces each character of a stored string by a table, without making a Lua string. Scans fold case and accents in this way.
local bit = require('bit')
local ffi = require('ffi')
local hot_loops = require('records.values.hot_loops')
local utf8 = require('utf8')

hot_loops.add_module()

---@class CharacterMap
---@field replace fun(character: string): string? Returns nil if the character cannot be replaced by itself.
---@field replacements cdata The results of `replace` so far, by code point.

-- In place of a size: the character has no replacement, or it has not been met before.
local UNKNOWN = -1
local UNLEARNED = -2

local character_maps = {
    UNLEARNED = UNLEARNED,
    -- convert() writes whole words, so its output needs this many bytes more than its input.
    SPARE_BYTES = 4,
}

local WORD_POINTER = ffi.typeof('int32_t *')
local REPLACEMENT = ffi.typeof('union { int32_t word; struct { char text[3]; int8_t size; }; }')
local REPLACEMENTS = ffi.typeof('$[0x10000]', REPLACEMENT)

-- The arguments of convert(), and the character at which it has given up. LuaJIT would allocate real arguments for each string.
local state = ffi.typeof('struct { $ *replacements; const uint8_t *input; uint8_t *output; int32_t last_code; }', REPLACEMENT)()

---@return CharacterMap
function character_maps.new(replace)
    local replacements = REPLACEMENTS()
    ffi.fill(replacements, ffi.sizeof(replacements), UNLEARNED)
    return {replace = replace, replacements = replacements}
end

--- Sets the map, the string and the place of the result for convert().
---@param map CharacterMap
function character_maps.prepare(map, input, output)
    state.replacements = map.replacements
    state.input = input
    state.output = output
end

--- Converts `size` bytes of UTF-8, and returns the size of the result, which is no longer. Returns a negative number if a character
--- has no replacement. After UNLEARNED, call learn().
function character_maps.convert(size)
    local read = 0
    local written = 0
    while read < size do
        local input = state.input
        local code = input[read]
        if code < 0x80 then
            read = bit.tobit(read + 1)
        elseif code < 0xe0 and read + 1 < size then
            code = bit.bor(bit.lshift(bit.band(code, 0x1f), 6), bit.band(input[read + 1], 0x3f))
            read = bit.tobit(read + 2)
        elseif code < 0xf0 and read + 2 < size then
            local first_bits = bit.lshift(bit.band(code, 0x0f), 12)
            code = bit.bor(first_bits, bit.lshift(bit.band(input[read + 1], 0x3f), 6), bit.band(input[read + 2], 0x3f))
            read = bit.tobit(read + 3)
        else
            written = UNKNOWN
            break
        end

        local replacement_size = state.replacements[code].size
        if replacement_size < 0 then
            state.last_code = code
            written = replacement_size
            break
        end
        ffi.cast(WORD_POINTER, state.output + written)[0] = state.replacements[code].word
        written = bit.tobit(written + replacement_size)
    end
    return written
end

--- Adds the character at which convert() has given up to its map.
---@param map CharacterMap
function character_maps.learn(map)
    local replacement = map.replacements[state.last_code]
    local is_surrogate = state.last_code >= 0xd800 and state.last_code <= 0xdfff
    local character = not is_surrogate and utf8.char(state.last_code)
    local text = character and map.replace(character)
    if text and #text <= #character then
        ffi.copy(replacement.text, text, #text)
        replacement.size = #text
    else
        replacement.size = UNKNOWN
    end
end

return character_maps
