-- Checks the initial `rows` of each space for duplicates, as src/records/first-rows.ts does. A row is a list of stored values,
-- or false if it is invalid. References are checked later, in the database: they can point to rows that clients have added.
local first_rows = {}

-- Reports rows with the same id, or with equal values in a unique field.
local function check_duplicates(space, report)
    local seen, generated = {}, 0
    local function check(i, number, key, what)
        seen[number] = seen[number] or {}
        local first = seen[number][key]
        report(('spaces.%s.rows[%d][%d]'):format(space.name, i - 1, number - 1),
            first and ('rows[%d] has %s already'):format(first - 1, what))
        seen[number][key] = first or i
    end
    for i, row in ipairs(space.rows or {}) do
        for number, field in ipairs(row and space.fields or {}) do
            local value = row[number]
            if number == 1 then
                generated = value == nil and generated + 1 or generated
                local id = field.type.key(value == nil and generated or value)
                check(i, number, id, 'the id ' .. id)
            elseif field.is_unique and value ~= nil then
                check(i, number, field.type.key(value), 'this value')
            end
        end
    end
end

function first_rows.check(spaces, report)
    for _, space in ipairs(spaces) do
        check_duplicates(space, report)
    end
end

return first_rows
