-- Finds the names that would silently lead to other data after fields in config.yaml were reordered, added or removed. Access rules
-- and the queries of clients use these names, so a space with such a change is not served. Two things depend on the order of fields:
--
-- 1. The name of a list. If `orders.buyer_id` refers to `users`, a user gets the list `orders`. A second reference, `seller_id`, gives
--    the list `orders_by_seller`. After a swap of the two fields, `orders` would list what the user has sold, not bought.
--    The key `inverse` of a field sets the name of its list explicitly.
-- 2. The position of a field in an "existing" space, which belongs to another program. The nth declared field reads the nth value.
--
-- In the functions below, `space` and `earlier` are the same PlacedSpace in the new declaration and in the declaration that was released
-- before. `released` is a list or a position in `earlier`.
local binding = require('records.catalog.binding')
local names = require('records.declaration.names')
local ownership = require('records.catalog.ownership')

local meanings = {}

---@class NamedField
---@field name string
---@field renamed_from string|nil
---@field references string|nil
---@field inverse string|nil
---@field lowers_operands boolean|nil Only in an outline: the gateway converts the operands of filters to lower case.

--- A parsed space; or a space in an outline, the summary that a gateway sends of its declaration (releases/gateways.lua).
---@class NamedSpace
---@field name string
---@field renamed_from string|nil
---@field singular string
---@field plural string
---@field existing boolean|nil
---@field fields NamedField[]

--- A space as it is found in Tarantool.
---@class PlacedSpace
---@field declared NamedSpace
---@field stored_name string
---@field format table[]
---@field is_existing boolean
---@field lists RelationList[]

--- The list on the other side of a reference.
---@class RelationList
---@field field NamedField
---@field position integer|string The stored position of the field; its name while it is not stored yet.
---@field target string The stored name of the space that has the list.
---@field name string In snake case.
---@field former_name string|nil If the referring space is renamed: the name that the list had before.
---@field suffix string Empty for the first reference to its target.

local function find_stored_name(space)
    if space.existing then
        return space.name
    end
    return binding.stored_name(space)
end

-- Returns the stored position of the nth declared field, or nil if the field is not stored yet.
local function find_position(space, number)
    if space.is_existing then
        return number
    end
    local field = space.declared.fields[number]
    return binding.find_field(space.format, field.renamed_from) or binding.find_field(space.format, field.name)
end

--- Returns a list for each reference of a space, named as declaration/names.lua does.
---@param space PlacedSpace
---@param declaration table<string, NamedSpace>
---@return RelationList[]
local function find_lists(space, declaration)
    local lists = {}
    local is_target_seen = {}
    local declared = space.declared
    for number, field in ipairs(declared.fields) do
        if field.references ~= nil then
            local target = find_stored_name(declaration[field.references] or {name = field.references})
            local position = find_position(space, number) or field.name
            local list = {field = field, position = position, target = target, suffix = ''}
            if is_target_seen[target] then
                local relation_name = names.snake(field.name):gsub('_id$', '')
                list.suffix = '_by_' .. relation_name
            end
            list.name = names.snake(field.inverse or (declared.plural .. list.suffix))
            if declared.renamed_from ~= nil then
                list.former_name = names.snake(declared.renamed_from) .. list.suffix
            end
            is_target_seen[target] = true
            table.insert(lists, list)
        end
    end
    return lists
end

---@param a NamedField
---@param b NamedField
local function is_same_field(a, b)
    local is_renamed = a.renamed_from ~= nil or b.renamed_from ~= nil
    return not is_renamed and a.name == b.name and a.references == b.references and a.inverse == b.inverse
end

-- True if two versions of a space rename nothing, and differ in their names only by fields at the end that refer to no space.
---@param a NamedSpace
---@param b NamedSpace
local function differ_only_at_end(a, b)
    local is_renamed = a.renamed_from ~= nil or b.renamed_from ~= nil
    local has_other_names = a.singular ~= b.singular or a.plural ~= b.plural
    if is_renamed or has_other_names or a.existing ~= b.existing then
        return false
    end
    for number = 1, math.max(#a.fields, #b.fields) do
        local field = a.fields[number] or b.fields[number]
        local other = b.fields[number] or a.fields[number]
        local is_added = a.fields[number] == nil or b.fields[number] == nil
        if not is_same_field(field, other) or (is_added and field.references ~= nil) then
            return false
        end
    end
    return true
end

--- True if two versions of a space rename nothing, and have the same names in the same order.
---@param a NamedSpace
---@param b NamedSpace
function meanings.have_same_names(a, b)
    return #a.fields == #b.fields and differ_only_at_end(a, b)
end

-- True if all declarations name a space alike, and none has renamed a space that it refers to. Its names then keep their meanings.
local function is_alike_in_all(declared, declarations)
    for _, declaration in ipairs(declarations) do
        local other = declaration[declared.name]
        if other ~= declared and (other == nil or not differ_only_at_end(declared, other)) then
            return false
        end
        for _, field in ipairs(declared.fields) do
            local target = field.references and declaration[field.references]
            if target and target.renamed_from ~= nil then
                return false
            end
        end
    end
    return true
end

-- Returns the set of the names of the spaces that must be compared.
local function find_differing_names(declarations)
    local can_differ = {}
    for _, declaration in ipairs(declarations) do
        for name, declared in pairs(declaration) do
            can_differ[name] = can_differ[name] or not is_alike_in_all(declared, declarations)
        end
    end
    return can_differ
end

---@param declaration table<string, NamedSpace>
---@return table<string, PlacedSpace> The spaces that this replica set has and that can differ, by their stored names.
local function place_spaces(declaration, can_differ)
    local placed = {}
    for _, declared in pairs(declaration) do
        local stored_name = find_stored_name(declared)
        if box.space[stored_name] ~= nil and can_differ[declared.name] then
            local space = {declared = declared, stored_name = stored_name, format = box.space[stored_name]:format()}
            space.is_existing = ownership.is_existing({name = stored_name, existing = declared.existing})
            space.lists = find_lists(space, declaration)
            placed[stored_name] = space
        end
    end
    return placed
end

-- Returns the list of a space that follows the same stored field to the same target as `wanted`, or nil.
local function find_same_list(space, wanted)
    for _, list in ipairs(space.lists) do
        if list.target == wanted.target and list.position == wanted.position then
            return list
        end
    end
    return nil
end

-- Returns advice on the `inverse` keys to add, so that the lists of a target keep their released names in any order of fields.
local function advise_inverses(space, earlier, target)
    local lines = {}
    for _, list in ipairs(space.lists) do
        if list.target == target and list.field.inverse == nil then
            local released = find_same_list(earlier, list) or {name = 'a_new_name'}
            table.insert(lines, ('"inverse: %s" to %s'):format(released.name, list.field.name))
        end
    end
    return 'add ' .. table.concat(lines, ', and ')
end

local function describe_taken_name(space, earlier, list, released)
    local change = ('the list %s.%s follows %s, and would follow %s')
        :format(list.field.references, released.name, released.field.name, list.field.name)
    if find_same_list(space, released) ~= nil then
        return ('%s; %s'):format(change, advise_inverses(space, earlier, list.target))
    end
    return ('%s; add to %s "inverse: %s" to confirm this, or another inverse; or "renamed_from: %s" if it is the same field')
        :format(change, list.field.name, released.name, released.field.name)
end

-- Returns a message if a list would take over the name that the list of another field had, or nil.
local function find_taken_name(space, earlier, list)
    for _, released in ipairs(earlier.lists) do
        local has_same_name = released.name == list.name or released.name == list.former_name
        if has_same_name and released.target == list.target and released.position ~= list.position then
            return describe_taken_name(space, earlier, list, released)
        end
    end
    return nil
end

-- Returns a message if a list would be renamed because another reference to its target now comes first, or nil.
local function find_lost_name(space, earlier, list)
    local released = find_same_list(earlier, list)
    if released == nil or released.field.inverse ~= nil then
        return nil
    end
    local was_first_reference = released.suffix == ''
    local is_first_reference = list.suffix == ''
    if was_first_reference == is_first_reference then
        return nil
    end
    return ('the list %s.%s would become %s, because another field is now the first reference to %s; %s')
        :format(list.field.references, released.name, list.name, list.field.references, advise_inverses(space, earlier, list.target))
end

-- Returns a message about the first list whose name would change its meaning, or nil. An explicit `inverse` is taken as intended.
local function find_changed_list(space, earlier)
    for _, find_problem in ipairs({find_taken_name, find_lost_name}) do
        for _, list in ipairs(space.lists) do
            local message = list.field.inverse == nil and find_problem(space, earlier, list)
            if message then
                return message
            end
        end
    end
    return nil
end

local function describe_moved_field(space, earlier, from, to)
    local name = space.declared.fields[to].name
    local change = ('%s is field %d of the rows, and would be read from field %d; keep each line in its place'):format(name, from, to)
    local is_declared = {}
    for _, field in ipairs(space.declared.fields) do
        is_declared[field.name] = true
    end

    -- The likely cause is that the line of a field was deleted in order to hide the field.
    local field_to_hide = 'a field'
    local displaced = earlier.declared.fields[to]
    if displaced ~= nil and not is_declared[displaced.name] then
        field_to_hide = displaced.name
    end
    return ('%s. To hide %s, add "read: false, write: false" to its line'):format(change, field_to_hide)
end

-- Returns a message about the first field of an existing space that would be read from another position, or nil. A move is accepted
-- if the format of the space has the name at the new position: then the other program has really moved the field.
local function find_moved_field(space, earlier)
    local released_positions = {}
    for number, field in ipairs(earlier.declared.fields) do
        released_positions[field.name] = find_position(earlier, number)
    end
    for position, field in ipairs(space.declared.fields) do
        local released = released_positions[field.name] or released_positions[field.renamed_from]
        local is_confirmed = (space.format[position] or {}).name == field.name
        if released ~= nil and released ~= position and not is_confirmed then
            return describe_moved_field(space, earlier, released, position)
        end
    end
    return nil
end

-- Returns a message about the first name in a space that would change its meaning, or nil.
local function find_change(space, earlier)
    if space.is_existing then
        return find_moved_field(space, earlier) or find_changed_list(space, earlier)
    end
    return find_changed_list(space, earlier)
end

--- Goes through the declarations in order, and compares each space with the last earlier version of it that could be served.
---@param declarations table<string, NamedSpace>[] The oldest first.
---@return table<string, string> Why spaces of the last declaration cannot be served, by their declared names.
function meanings.find_changes(declarations)
    local last_served = {}
    local changes = {}
    local can_differ = find_differing_names(declarations)
    for _, declaration in ipairs(declarations) do
        -- Only the changes of the last declaration are returned.
        changes = {}
        for stored_name, space in pairs(place_spaces(declaration, can_differ)) do
            local earlier = last_served[stored_name]
            local message = earlier and find_change(space, earlier)
            changes[space.declared.name] = message
            if message == nil then
                last_served[stored_name] = space
            end
        end
    end
    return changes
end

return meanings
