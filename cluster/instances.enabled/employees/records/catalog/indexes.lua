-- The indexes that a space has, found by their parts, not by their names.
--
-- An index is {handle, is_tree, width, columns, by_number, is_complete}. Its columns are its `width` parts, then the rest of the
-- primary key, by which Tarantool sorts equal rows. They end before the first part that is unusable; `is_complete` is false then.
-- It also has `is_vinyl`, `equal` from equal_of() below, and `has_time_hints` from catalog/time_hints.lua.
-- A column is {field, number, position, is_nullable, collation, compare(a, b), ordering, is_exact}. Two columns of a field sort alike
-- if they have the same `ordering`. With `is_exact`, the rows that the index finds by a value are exactly those that equal it in a filter.
local binary = require('records.values.binary')
local ffi = require('ffi')
local integer_keys = require('records.values.integer_keys')
local key_def = require('key_def')
local time_hints = require('records.catalog.time_hints')
local types = require('records.values.types')

local indexes = {
    -- Follows the name of a field with a collation, in the name of an index of this project.
    COLLATED = ':ci',
    -- The `ordering` of a column that sorts values as the gateway does.
    DECLARED_ORDERING = 'declared',
    -- Tarantool Enterprise can return a copy of a row, such as of a compressed one, which the next step frees.
    CAN_BORROW = require('tarantool').package == 'Tarantool',
}

-- {type -> the next type that has all of its values}; `scalar` for the others.
local WIDER = {unsigned = 'integer', integer = 'number', double = 'number', decimal = 'number', scalar = 'any', map = 'any', array = 'any'}
-- In formats of old versions of Tarantool.
local ALIASES = {num = 'unsigned', uint = 'unsigned', int = 'integer', str = 'string', ['*'] = 'any'}

local function normal(type_name)
    return ALIASES[type_name:lower()] or type_name:lower()
end

-- The type of a field in Tarantool.
function indexes.stored_type(field)
    return field.type ~= nil and field.type.stored_as or field.type_name
end

-- True if the type `outer` has all values of `inner`.
function indexes.type_includes(outer, inner)
    outer, inner = normal(outer), normal(inner)
    return outer == inner or (inner ~= 'any' and indexes.type_includes(outer, WIDER[inner] or 'scalar'))
end

-- The result of the function is negative if `a` comes before `b`, and 0 if they are equal. Nulls come first.
function indexes.comparison(field, part)
    local less = field.type.less
    local is_same = part.collation == field.collation and part.type == indexes.stored_type(field)
    if less == nil or not is_same or (part.type == 'number' and field.is_key) then
        local definition = key_def.new({{fieldno = 1, type = 'scalar', collation = part.collation, is_nullable = true}})
        return function(a, b)
            return definition:compare(binary.pack({a == nil and box.NULL or a}), binary.pack({b == nil and box.NULL or b}))
        end
    elseif field.type.compare and field.type.convert == nil then
        return field.type.compare
    end
    return function(a, b)
        if a == nil or b == nil then
            return (a == nil and 0 or 1) - (b == nil and 0 or 1)
        end
        return less(a, b) and -1 or (less(b, a) and 1 or 0)
    end
end

-- False for a hash index that misses equal values of this field, a time or a decimal. Lists do not use such an index, and a space is not
-- served if that is its primary index.
function indexes.can_find(handle, field)
    local stored_type = types[indexes.stored_type(field)] or {}
    return handle.type ~= 'HASH' or not stored_type.is_unhashable
end

-- The iterator type that finds all rows with a key. In vinyl, EQ asks bloom filters, which hash the bytes; REQ does not.
function indexes.equal_of(handle)
    for i = 1, box.space[handle.space_id].engine == 'vinyl' and #handle.parts or 0 do
        local part_type = types[normal(handle.parts[i].type)] or {}
        if not part_type.has_one_encoding then
            return 'REQ'
        end
    end
    return 'EQ'
end

-- Like handle:get(), but in C. In memtx, that one uses the FFI, and takes five times as long wherever LuaJIT has not compiled it, which
-- varies from one start to the next. The same holds for row[number] against box.tuple.slice().
function indexes.lookup(handle, key)
    return ((handle.get_luac or handle.get)(handle, key))
end

-- Like handle:select(), but in C, for the same reason.
function indexes.select(handle, key, options)
    return ((handle.select_luac or handle.select)(handle, key, options))
end

-- Spares the finalizer of the row, which costs more than finding it. Not in a tree, whose counts look at all recent transactions.
function indexes.has(handle, key)
    if handle.type ~= 'HASH' then
        return indexes.lookup(handle, key) ~= nil
    end
    return (handle.count_luac or handle.count)(handle, key) > 0
end

-- The row of a space with this primary key, or nil.
function indexes.get(name, key)
    local primary = box.space[name].index[0]
    if indexes.equal_of(primary) == 'EQ' then
        return indexes.lookup(primary, key)
    end
    return primary:select(key, {iterator = 'REQ', limit = 1})[1]
end

-- A field with a collation needs it in the index. Another field takes any index, but not one made for its former collation.
local function serves(handle, part, field)
    local is_foreign = field.collation == nil and not handle.name:find(indexes.COLLATED, 1, true)
    return (part.collation == field.collation or is_foreign) and indexes.type_includes(part.type, indexes.stored_type(field))
        and indexes.can_find(handle, field)
end

local function column_of(space, handle, part)
    local field = space.fields[part.fieldno]
    if field == nil or field.is_hidden or part.sort_order == 'desc' or not serves(handle, part, field) then
        return nil
    elseif field.default ~= nil and part.is_nullable and not space.is_filled[field] then
        -- Its nulls are shown as the default, but not sorted as such.
        return nil
    end
    local compare = indexes.comparison(field, part)
    local column = {field = field, number = field.number, is_nullable = part.is_nullable, collation = part.collation, compare = compare}
    local is_as_declared = part.type == indexes.stored_type(field) and part.collation == field.collation and field.type.convert == nil
    -- Another program can store strings that are no dates, or decimals among floats.
    local can_have_misfits = space.is_existing and (part.type == 'string' or part.type == 'number')
    local sorts_as_declared = is_as_declared and not can_have_misfits
    column.ordering = sorts_as_declared and indexes.DECLARED_ORDERING or part.type .. ' ' .. tostring(part.collation)
    column.is_exact = is_as_declared and part.collation == nil and part.type ~= 'number'
    return column
end

local function describe(space, handle, primary)
    local index = {handle = handle, is_tree = handle.type == 'TREE', width = #handle.parts, columns = {}, by_number = {}}
    index.is_vinyl, index.equal = space.is_vinyl, indexes.equal_of(handle)
    index.has_time_hints = time_hints.are_in(handle, space.fields[handle.parts[1].fieldno])
    for _, parts in ipairs({handle.parts, primary.parts}) do
        for _, part in ipairs(parts) do
            if index.by_number[part.fieldno] == nil then
                local column = column_of(space, handle, part)
                if column == nil then
                    return index
                end
                table.insert(index.columns, column)
                column.position = #index.columns
                index.by_number[part.fieldno] = column
            end
        end
    end
    index.is_complete = true
    return index
end

-- The indexes of a space of Tarantool, in the order of their ids.
function indexes.handles(existing)
    local handles = {}
    for id, handle in pairs(existing.index) do
        handles[#handles + 1] = type(id) == 'number' and handle or nil
    end
    table.sort(handles, function(a, b) return a.id < b.id end)
    return handles
end

-- The secondary indexes of a space of Tarantool that have the field at a position.
function indexes.containing(existing, number)
    local found = {}
    for _, handle in ipairs(indexes.handles(existing)) do
        for _, part in ipairs(handle.parts) do
            if handle.id > 0 and part.fieldno == number then
                table.insert(found, handle)
                break
            end
        end
    end
    return found
end

-- True if the index has each row once, by the values of whole fields. It may omit nulls in its first `count` parts.
local function is_plain(handle, count)
    for i, part in ipairs(handle.parts) do
        if part.path ~= nil or (part.exclude_null and i > count) then
            return false
        end
    end
    return handle.func == nil and (handle.type == 'TREE' or handle.type == 'HASH')
end

indexes.is_plain = is_plain

-- The indexes that can serve reads of a served space (catalog/spaces.lua).
function indexes.of(space, existing)
    local found = {}
    for _, handle in ipairs(indexes.handles(existing)) do
        found[#found + 1] = is_plain(handle, 0) and describe(space, handle, existing.index[0]) or nil
    end
    return found
end

-- The first index of Tarantool that finds rows by values of these fields, or nil. `accepts(handle)` is an optional further test.
function indexes.beginning_with(existing, fields, accepts)
    for _, handle in ipairs(indexes.handles(existing)) do
        local fits = is_plain(handle, #fields) and (handle.type == 'TREE' or #handle.parts == #fields)
        for i, field in ipairs(fields) do
            local part = handle.parts[i]
            fits = fits and part ~= nil and part.fieldno == field.number and serves(handle, part, field)
        end
        if fits and (accepts == nil or accepts(handle)) then
            return handle
        end
    end
    return nil
end

--- Returns the index of a stored space in which constraints/conditional_keys.lua can search for the duplicates of a key, or nil.
---@param key ConditionalKey
function indexes.find_for_conditional_key(stored_space, key)
    local function can_be_searched(handle)
        for position, field in ipairs(key.columns) do
            local part = handle.parts[position]
            -- Another collation would put a row that matches into one group with a row that does not.
            if part.sort_order == 'desc' or part.collation ~= field.collation then
                return false
            end
        end
        return handle.type == 'TREE' and is_plain(handle, 0)
    end
    return indexes.beginning_with(stored_space, key.columns, can_be_searched)
end

-- The key_def of an index of Tarantool, or of its first `count` parts. Version 2.6 has none for varbinary.
function indexes.definition_of(handle, count)
    local parts = table.deepcopy({unpack(handle.parts, 1, count)})
    for _, part in ipairs(parts) do
        part.type = part.type == 'varbinary' and 'scalar' or part.type
    end
    return key_def.new(parts)
end

local function join(fields, key, separator)
    local names = {}
    for i, field in ipairs(fields) do
        names[i] = field[key]
    end
    return table.concat(names, separator)
end

function indexes.names_of(fields, separator)
    return join(fields, 'name', separator)
end

function indexes.stored_names_of(fields, separator)
    return join(fields, 'stored_name', separator)
end

-- The same index of memtx, whose rows are valid only until the fiber yields: they have no reference, and so no finalizer, which is
-- most of the cost of reading a row. Using one after a yield can crash the node.
function indexes.borrowing(index)
    return setmetatable({is_borrowing = true}, {__index = index})
end

local next_tuple, tuple_type = ffi.new('box_tuple_t *[1]'), ffi.typeof('box_tuple_t &')

-- The result of a call that has set `next_tuple`.
local function borrowed(status)
    if status ~= 0 then
        box.error()
    end
    local pointer = next_tuple[0]
    return pointer ~= nil and ffi.cast(tuple_type, pointer) or nil
end

-- The next row of an iterator of Tarantool, borrowed; or nil.
function indexes.borrow_next(iterator)
    return (borrowed(ffi.C.box_iterator_next(iterator, next_tuple)))
end

local key_start = ffi.new('char[?]', integer_keys.MAX_BYTES)

-- Like lookup() in memtx, but it can borrow the row.
function indexes.peek(handle, key)
    local can_borrow = indexes.CAN_BORROW and handle.type == 'TREE'
    local key_size
    if can_borrow and integer_keys.fits(key) then
        key_size = integer_keys.encode(key_start, key)
    elseif can_borrow and integer_keys.fits_parts(key) then
        key_size = integer_keys.encode_parts(key_start, key)
    else
        return indexes.lookup(handle, key)
    end
    return borrowed(ffi.C.box_index_get(handle.space_id, handle.id, key_start, key_start + key_size, next_tuple))
end

--- Borrows the first row of a tree in memtx whose first part has a value, or returns nil. Only if integer_keys.fits(value).
function indexes.peek_first(handle, value)
    local key_end = key_start + integer_keys.encode(key_start, value)
    return (borrowed(ffi.C.box_index_min(handle.space_id, handle.id, key_start, key_end, next_tuple)))
end

--- Like peek_first(), for the last such row.
function indexes.peek_last(handle, value)
    local key_end = key_start + integer_keys.encode(key_start, value)
    return (borrowed(ffi.C.box_index_max(handle.space_id, handle.id, key_start, key_end, next_tuple)))
end

-- True if a space has a row with this value of its only key field. Unlike get(), it spares the finalizer of the row where it can.
function indexes.has_id(name, id)
    local space = box.space[name]
    if space.engine == 'memtx' and integer_keys.fits(id) then
        return indexes.peek(space.index[0], id) ~= nil
    end
    return indexes.get(name, binary.pack({id})) ~= nil
end

-- Returns a function that returns the next row, or nil at the end. In vinyl, it yields. The second result is Tarantool's iterator,
-- which is valid as long as that function is kept.
function indexes.open(index, key, options)
    local step, parameter, state = index.handle:pairs(binary.pack(key), options):unwrap()
    if index.is_borrowing then
        -- The iterator points into `parameter`, its key, which must not be collected.
        return function() return parameter and indexes.borrow_next(state) end, state
    end
    return function()
        local row
        state, row = step(parameter, state)
        return row
    end, state
end

-- The key and the options with which open() begins after a value for each column. A key can have only the parts of the index. Where
-- these are not unique, Tarantool 2.6 begins with the earlier rows that have equal parts: the third result is true then.
function indexes.start_after(index, position, direction)
    if #position == index.width then
        return position, {iterator = direction.exclusive}
    end
    local key, row, has_null = {unpack(position, 1, index.width)}, {}, false
    for i, column in ipairs(index.columns) do
        for number = #row + 1, column.number do
            row[number] = box.NULL
        end
        row[column.number], has_null = position[i], has_null or position[i] == nil
    end
    -- In memtx, `after` searches without hints.
    local is_misled = index.has_time_hints and not index.is_vinyl and time_hints.has_misplaced_row(index)
    if index.handle.tuple_pos ~= nil and (has_null or not index.handle.unique) and not is_misled then
        return key, {iterator = direction.inclusive, after = row}
    end
    return key, {iterator = direction.inclusive}, true
end

return indexes
