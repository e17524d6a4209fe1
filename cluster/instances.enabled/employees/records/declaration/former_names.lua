-- Checks `renamed_from` and `removed`, as src/records/declaration/former-names.ts does.
local entries = require('records.declaration.entries')

local former_names = {}

-- Returns a function that reports a former name unless it is new to `taken`, and adds it.
local function checker(taken, owner, report)
    return function(path, name)
        local clash = taken[name] and ('must be a name that no %s has or had'):format(owner)
        report(path, not entries.is_name(name) and entries.NAME_RULE or clash)
        taken[tostring(name)] = true
    end
end

local function check_fields(space, path, report)
    local taken = {}
    for _, field in ipairs(space.fields) do
        taken[field.name] = true
    end
    local check = checker(taken, 'field of the space', report)
    for _, field in ipairs(space.fields) do
        if field.renamed_from ~= nil then
            check(('%s.fields[%d].renamed_from'):format(path, field.number - 1), field.renamed_from)
        end
    end
    for i, name in ipairs(space.removed) do
        check(('%s.removed[%d]'):format(path, i - 1), name)
    end
    report(path .. '.removed', space.existing and #space.removed > 0 and 'is not for an existing space')
end

-- `given` has the entries of all spaces.
function former_names.check(spaces, given, report)
    local check = checker(table.copy(given), 'declared space', report)
    for _, space in ipairs(spaces) do
        local path = 'spaces.' .. space.name
        if space.renamed_from ~= nil then
            check(path .. '.renamed_from', space.renamed_from)
            report(path .. '.renamed_from', space.existing and 'is not for an existing space; set singular and plural')
        end
        check_fields(space, path, report)
    end
end

return former_names
