-- Checks the initial `rows` of each space for duplicates, as src/records/declaration/first-rows.ts does. A row is a list of stored values,
-- or false if it is invalid. References are checked later, in the database: they can point to rows that clients have added.
local collation = require('records.values.collation')
local values = require('records.values.values')

local first_rows = {}

-- Replaces each text that has a collation with the first equal one. `spellings` collects them.
local function with_first_spellings(fields, row, spellings)
    row = table.copy(row)
    for _, field in ipairs(fields) do
        if field.collation ~= nil and type(row[field.number]) == 'string' then
            row[field.number] = collation.add(spellings, row[field.number])
        end
    end
    return row
end

-- Reports rows with the same id, or with equal values in a unique key.
local function check_duplicates(space, report)
    local seen, spellings, generated = {}, {}, 0
    local function check(i, row, fields)
        local key = values.key_of(fields, with_first_spellings(fields, row, spellings))
        if key == nil then
            return
        end
        seen[fields] = seen[fields] or {}
        local first = seen[fields][key]
        local what = #fields > 1 and 'these values' or (fields == space.key and 'the id ' .. key or 'this value')
        report(('spaces.%s.rows[%d][%d]'):format(space.name, i - 1, fields[1].number - 1),
            first and ('rows[%d] has %s already'):format(first - 1, what))
        seen[fields][key] = first or i
    end
    for i, row in ipairs(space.rows) do
        if row and row[space.key[1].number] == nil then
            generated = generated + 1
            row = table.copy(row)
            row[space.key[1].number] = generated
        end
        for _, fields in ipairs(row and {space.key, unpack(space.unique)} or {}) do
            check(i, row, fields)
        end
    end
end

function first_rows.check(spaces, report)
    for _, space in ipairs(spaces) do
        check_duplicates(space, report)
    end
end

return first_rows
