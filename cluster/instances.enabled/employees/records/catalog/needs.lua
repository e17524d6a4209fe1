-- Compares a space of another program with its declaration. Only its owner may change it, so each message has the line to add.
local bucket_field = require('records.catalog.bucket_field')
local buckets = require('records.catalog.buckets')
local indexes = require('records.catalog.indexes')
local layout = require('records.catalog.layout')
local leadership = require('replicaset.leadership')
local ownership = require('records.catalog.ownership')
local problems = require('records.declaration.problems')
local samples = require('records.catalog.samples')
local vshard = require('records.catalog.vshard')

local needs = {}

function needs.index(space, fields, kind)
    local existing, parts = box.space[space.name], {}
    local format, name = existing:format(), indexes.names_of(fields, '_')
    for i, field in ipairs(fields) do
        local is_nullable = (format[field.number] or field).is_nullable
        local collation = field.collation and (", collation = '%s'"):format(field.collation) or ''
        parts[i] = ("{%d, '%s'%s%s}"):format(field.number, indexes.stored_type(field), is_nullable and ', is_nullable = true' or '', collation)
    end
    -- vshard would move the rows by an index of its name.
    while existing.index[name] ~= nil or name == vshard.index_name() do
        name = name .. '_'
    end
    return ("needs an index: %s:create_index('%s', {unique = %s, parts = {%s}})")
        :format(problems.in_lua(space), name, kind == 'unique', table.concat(parts, ', '))
end

local function sync_line(space)
    return problems.in_lua(space) .. ':alter({is_sync = true})'
end

local function is_asynchronous(space)
    return leadership.has_synchronous_spaces() and not box.space[space.name].is_sync
end

-- What would let the change log record a served space, or false.
function needs.for_changes(space)
    return space.is_replicated and not space.is_vinyl and is_asynchronous(space)
        and 'changes are recorded only for a synchronous space: ' .. sync_line(space)
end

local function conflict_in_key(space, primary)
    if #primary.parts == #space.key and indexes.beginning_with(box.space[space.name], space.key) == primary then
        return nil
    end
    for _, field in ipairs(space.key) do
        if not indexes.can_find(primary, field) then
            return ("a hash index misses equal values of the %s %s; run %s.index[0]:alter({type = 'tree'})")
                :format(field.type_name, field.name, problems.in_lua(space))
        end
    end
    local names, types = {}, {}
    for i, part in ipairs(primary.parts) do
        names[i] = (space.fields[part.fieldno] or {name = 'field ' .. part.fieldno}).name .. (part.path or '')
        types[i] = part.type
    end
    return ('its primary index needs key: [%s], of type %s'):format(table.concat(names, ', '), table.concat(types, ', '))
end

local function simplify_name(name)
    return (name:lower():gsub('_value$', ''):gsub('[^a-z0-9]', ''))
end

-- Returns the position of the stored field that has this name. That is `declared_number` if no other field has it.
-- src/select-only/field-positions.ts has the same test, with the reasons.
local function find_stored_number(name, declared_number, format)
    local simple_name = simplify_name(name)
    local similar_number
    for number, entry in ipairs(format) do
        if entry.name == name then
            return number
        elseif simplify_name(entry.name) == simple_name and similar_number ~= declared_number then
            similar_number = number
        end
    end
    local number_in_name = tonumber(name:match('^field(%d+)$')) or 0
    return similar_number or math.max(number_in_name, declared_number)
end

-- A field may be declared with another name, but not with that of another field.
local function conflict_in_field(field, format)
    for _, name in ipairs({field.name, field.renamed_from}) do
        local number = find_stored_number(name, field.number, format)
        if number ~= field.number then
            return ('the space has %s as fields[%d]; declare the fields in its order'):format(name, number - 1)
        end
    end
    local stored = (format[field.number] or {}).type or 'any'
    local wanted = indexes.stored_type(field)
    local is_possible = indexes.type_includes(stored, wanted) or indexes.type_includes(wanted, stored)
    return not is_possible and ('declared as %s, but the space has type: %s'):format(field.type_name, stored) or nil
end

local function conflict_in_sharding(space)
    local index = bucket_field.index_of(space.name)
    if space.sharding_key == nil then
        return index ~= nil and not buckets.has_all() and 'vshard spreads its rows over the shards; declare its sharding_key'
    end
    return (index == nil or index.parts[1].fieldno ~= space.bucket_field.number)
        and ("needs an index: %s:create_index('%s', {unique = false, parts = {{%d, 'unsigned'}}})")
            :format(problems.in_lua(space), vshard.index_name(), space.bucket_field.number)
        or samples.conflict(space)
end

-- The problems that keep a space from being served.
function needs.conflicts(space, existing)
    if space.conflict ~= nil then
        return {problems.new(space, nil, space.conflict)}
    elseif existing == nil or existing.index[0] == nil then
        return {problems.new(space, nil, 'its owner has not created it, or its primary index')}
    elseif space.name == ownership.requests_name() then
        return {problems.new(space, nil, 'the role keeps the outcomes of writes in it')}
    end
    local format, of_key = existing:format(), conflict_in_key(space, existing.index[0]) or buckets.is_on() and conflict_in_sharding(space) or nil
    local found = {of_key and problems.new(space, nil, of_key)}
    for number, field in ipairs(space.fields) do
        local message = conflict_in_field(field, format)
        found[#found + 1] = message and problems.new(space, number, message)
    end
    return found
end

-- True if vshard moves the rows, and only its routers know the bucket of each.
local function lacks_sharding_key(space)
    return box.space._bucket ~= nil and bucket_field.index_of(space.name) ~= nil and space.sharding_key == nil
end

-- Why no row can be written, or nil.
function needs.for_writes(space, existing)
    if lacks_sharding_key(space) then
        return ('vshard shards %s, so only its routers may write to it; declare read_only: true'):format(space.name)
    end
    for _, fields in ipairs(space.unique) do
        if indexes.beginning_with(existing, fields) == nil then
            return 'a unique key ' .. needs.index(space, fields, 'unique')
        end
    end
    for _, key in ipairs(space.conditional_keys) do
        if key.range ~= nil then
            return ('without_overlaps is not for %s, because another program has created that space'):format(space.name)
        elseif not key.is_newer and indexes.find_for_conditional_key(existing, key) == nil then
            return 'a unique key with a condition ' .. needs.index(space, key.columns)
        end
    end
    return nil
end

-- Why no row can be added, or nil.
function needs.for_adding(space, existing)
    local lines, required = {}, 0
    for i, field in ipairs({unpack(existing:format(), #space.fields + 1)}) do
        lines[i] = ('{name: %s, type: %s%s}'):format(field.name, field.type or 'any', field.is_nullable and ', is_nullable: true' or '')
        required = not field.is_nullable and field.default == nil and field.default_func == nil and i or required
    end
    return required > 0
        and ('a new row of %s needs fields that are not declared: %s'):format(space.name, table.concat(lines, ', ', 1, required)) or nil
end

local function can_sort(space, fields)
    local numbers = layout.sort_index(space, fields).numbers
    for _, index in ipairs(space.indexes) do
        local fits = index.is_tree and index.is_complete
        for i, column in ipairs(index.columns) do
            fits = fits and column.number == numbers[i]
        end
        if fits then
            return true
        end
    end
    return false
end

-- The problems of a served space: what it lacks for a part of its declaration.
function needs.of_served(space, existing)
    local found = {}
    local function report(number, message)
        found[#found + 1] = message and problems.new(space, number, message) or nil
    end
    local is_unique = {}
    for _, fields in ipairs(space.unique) do
        is_unique[indexes.names_of(fields, ' ')] = 'unique'
    end
    local key_by_columns = {}
    for _, key in ipairs(space.conditional_keys) do
        key_by_columns[indexes.names_of(key.columns, ' ')] = key
    end
    for _, fields in ipairs(space.sorted_by) do
        local kind = is_unique[indexes.names_of(fields, ' ')]
        -- A constraint needs only lookups, which a hash index or a longer one serves, too.
        local is_constraint = kind ~= nil or (#fields == 1 and fields[1].references ~= nil)
        local has_index = is_constraint and indexes.beginning_with(existing, fields) or can_sort(space, fields)
        local conditional = key_by_columns[indexes.names_of(fields, ' ')]
        if conditional ~= nil then
            has_index = indexes.find_for_conditional_key(existing, conditional) ~= nil
        end
        report(fields[1].number, not has_index and needs.index(space, fields, kind))
    end
    report(nil, not space.is_read_only and (lacks_sharding_key(space) and space.write_obstacle or space.add_obstacle))
    report(nil, space.existing == nil and not space.is_vinyl
        and 'another program has created it; declare existing: true, or existing: false to let the leader extend it')
    if not space.is_replicated then
        report(nil, space.is_sync and 'its rows are not replicated; declare is_sync: false')
    elseif space.is_sync and is_asynchronous(space) then
        report(nil, 'it is asynchronous; declare is_sync: false, or run ' .. sync_line(space))
    end
    return found
end

return needs
