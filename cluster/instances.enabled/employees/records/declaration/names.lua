-- Spells a declared name as GraphQL does, like src/records/model/names.ts.
local names = {}

-- userID, User_Id and USER_ID -> user_id
function names.snake(name)
    return name:gsub('(%l%d*)(%u)', '%1_%2'):lower()
end

-- department_id -> departmentId
function names.camel(name)
    return (names.snake(name):gsub('_(%w)', string.upper))
end

return names
