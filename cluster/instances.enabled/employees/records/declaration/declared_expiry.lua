-- The key `expires` of a space, which names the field with the time of a row's removal. The gateway has the same checks in
-- src/records/declaration/declared-expiry.ts.
local declared_expiry = {}

local function find_problem(space, field)
    if field == nil or field.type_name ~= 'datetime' then
        return 'must be the name of a field of type datetime'
    elseif field.defaults_to_now or field.initial == 'now' or field.is_update_time then
        return ('%s is set to now, so rows would be removed at once; use a field that has the time of the removal'):format(field.name)
    elseif space.is_read_only then
        return 'is not for a space with read_only: true'
    end
    return nil
end

--- Returns the field that `expires` names, or reports a problem and returns nil.
---@param space table A declared space whose fields are all valid.
---@param name string The value of `expires`.
---@param report fun(path: string, message: string?)
---@return table?
function declared_expiry.parse(space, name, report)
    local named_field
    for _, field in ipairs(space.fields) do
        if field.name == name then
            named_field = field
        end
    end

    local problem = find_problem(space, named_field)
    if problem ~= nil then
        report(('spaces.%s.expires'):format(space.name), problem)
        return nil
    end
    return named_field
end

return declared_expiry
