-- Reads the spaces that config.yaml declares under roles_cfg['roles.records'].spaces. The gateway reads the same declaration
-- (src/records/declaration/declaration.ts) and reports the same problems.
local declared_space = require('records.declaration.declared_space')
local entries = require('records.declaration.entries')
local first_rows = require('records.declaration.first_rows')
local former_names = require('records.declaration.former_names')
local fun = require('fun')
local names = require('records.declaration.names')
local problems = require('records.declaration.problems')

local declaration = {}

-- Each field costs the gateway memory for its schema.
local MAX_FIELDS_IN_ALL = 5000

-- Parsing is rare. Compiling its many short loops would take longer than interpreting them. `fn` must not yield.
local function run_without_jit(fn, ...)
    if not jit.status() then
        return fn(...)
    end
    jit.off()
    local is_done, result = pcall(fn, ...)
    jit.on()
    if not is_done then
        error(result, 0)
    end
    return result
end

local function check_together(spaces, given, report)
    local count = 0
    for _, space in ipairs(spaces) do
        count = count + #space.fields
    end
    report('spaces', count > MAX_FIELDS_IN_ALL
        and ('must have up to %d fields together, not %d'):format(MAX_FIELDS_IN_ALL, count))
    names.free_singulars(spaces, given)
    names.check(spaces, given, report)
    first_rows.check(spaces, report)
    former_names.check(spaces, given, report)
end

local function parse_space(name, context, report)
    local space = declared_space.parse(name, context, report)
    if space ~= nil then
        -- In advance, because check_together() cannot pause.
        names.list_claims(space)
    end
    return space
end

---@class ParseResult
---@field parsed table<string, table> The spaces that parse() has returned.
---@field is_flawless boolean True if parse() has found no mistake.

-- True if a list has the very spaces of an earlier result without a mistake. A release parses one declaration several times.
local function are_checked_together(spaces, earlier_results)
    for _, earlier in ipairs(earlier_results) do
        local is_same = earlier.is_flawless and fun.all(function(space) return earlier.parsed[space.name] == space end, spaces)
        if is_same and #entries.sorted_keys(earlier.parsed) == #spaces then
            return true
        end
    end
    return false
end

---@class ParseOptions
---@field earlier ParseResult[]? A space that one of them declares alike is taken from it, and keeps its identity.
---@field pause fun()? Called after each space. Can yield.

---@param options ParseOptions
local function parse_spaces(given, report, has_text_times, options)
    local spaces = {}
    if not entries.is_map(given) then
        report('spaces', 'must be a map with at least one space')
        return spaces
    end

    local context = declared_space.new_context(given, has_text_times)
    local earlier_results = options.earlier or {}
    local given_names = entries.sorted_keys(given)
    for _, name in ipairs(given_names) do
        local space = declared_space.find_unchanged(name, context, earlier_results)
        spaces[#spaces + 1] = space or run_without_jit(parse_space, name, context, report)
        if options.pause ~= nil then
            options.pause()
        end
    end
    if #spaces < #given_names or not are_checked_together(spaces, earlier_results) then
        run_without_jit(check_together, spaces, given, report)
    end
    return spaces
end

-- Returns {name -> space} of the spaces without a mistake, and all mistakes as problems (declaration/problems.lua).
-- `has_text_times` is from catalog/layout.lua.
---@param options ParseOptions?
function declaration.parse(given, has_text_times, options)
    local mistakes, valid = {}, {}
    -- Ignores nil and false.
    local function report(path, message)
        mistakes[#mistakes + 1] = message and problems.at(path, message) or nil
    end
    for _, space in ipairs(parse_spaces(given, report, has_text_times, options or {})) do
        valid[space.name] = space
    end
    for _, mistake in ipairs(mistakes) do
        valid[mistake.space] = nil
    end
    return valid, mistakes
end

return declaration
