-- Finds rows that violate a constraint that was declared later: dangling references, duplicates, and values that an enum lacks.
-- New writes must satisfy the constraint; these rows stay unchanged, and are reported until they are corrected.
local binary = require('records.values.binary')
local buckets = require('records.catalog.buckets')
local collation = require('records.values.collation')
local cursors = require('records.read.cursors')
local digest_set = require('records.values.digest_set')
local fun = require('fun')
local garbage = require('records.storage.garbage')
local indexes = require('records.catalog.indexes')
local problems = require('records.declaration.problems')
local released_rows = require('records.schema.released_rows')
local row_progress = require('records.storage.row_progress')
local spaces = require('records.catalog.spaces')
local stamps = require('records.values.stamps')
local values = require('records.values.values')

local contradictions = {}

local MAX_GROUPS = 5
-- Leaves room for the rest of a message, which declaration/problems.lua would otherwise cut off.
local MAX_GROUPS_BYTES = 250

local function name_rows(space, rows, count)
    local ids = {}
    for i, row in ipairs(rows) do
        ids[i] = values.key_of(space.key, row)
    end
    return problems.rows(ids, count)
end

-- Returns the first rows for which is_wrong(value) holds, and the number of all. `index` begins with the field.
local function find_by_index(index, field, is_wrong)
    local wrong, count, pace = {}, 0, garbage.pacer()
    local row = index:min()
    while row ~= nil do
        local value = row[field.number]
        local key = binary.pack({value == nil and box.NULL or values.for_index(field, value)})
        if value ~= nil and is_wrong(value) then
            for _, found in ipairs(index:select(key, {limit = problems.MAX_IDS - #wrong})) do
                table.insert(wrong, found)
            end
            count = count + index:count(key)
        end
        pace()
        -- Skips all other rows with the same value.
        row = index:select(key, {iterator = 'GT', limit = 1})[1]
    end
    return wrong, count
end

-- The same for is_wrong(row), without an index.
local function find_by_scan(primary, is_wrong, options)
    local wrong, count, pace = {}, 0, garbage.pacer()
    local is_borrowing = options ~= nil and options.can_borrow and indexes.CAN_BORROW
    for row in indexes.open({handle = primary, is_borrowing = is_borrowing}, {}, {iterator = 'ALL'}) do
        if is_wrong(row) then
            count = count + 1
            wrong[math.min(count, problems.MAX_IDS + 1)] = cursors.retain(row)
        end
        row_progress.add(1)
        pace()
    end
    return wrong, count
end

-- Reads all rows of a space. Returns a text that names those for which is_wrong(row) holds, or nil.
-- `options.can_borrow` makes a scan of memtx faster. is_wrong() must then neither yield nor keep its row: see read/cursors.lua.
function contradictions.find_rows(space, is_wrong, options)
    local wrong, count = find_by_scan(box.space[space.name].index[0], is_wrong, options)
    return count > 0 and name_rows(space, wrong, count) or nil
end

-- True if matches(row) holds for any row of a space. Stops at the first such row. Yields.
function contradictions.has_row(space, matches)
    local yield_if_due = garbage.pacer()
    for _, row in box.space[space.name].index[0]:pairs() do
        if matches(row) then
            return true
        end
        row_progress.add(1)
        yield_if_due()
    end
    return false
end

-- Reads all rows of a space, unless `keys` is empty. For each of the keys that key_of(row) returns for several rows, returns a text
-- that names these rows.
local function name_groups(space, keys, key_of)
    if #keys == 0 then
        return {}
    end
    local groups = {}
    for _, key in ipairs(keys) do
        groups[key] = {rows = {}, count = 0}
    end
    local yield_if_due = garbage.pacer()
    for _, row in box.space[space.name].index[0]:pairs() do
        local group = groups[key_of(row)]
        if group ~= nil then
            group.count = group.count + 1
            group.rows[math.min(group.count, problems.MAX_IDS + 1)] = row
        end
        yield_if_due()
    end

    local texts = {}
    for _, key in ipairs(keys) do
        if groups[key].count > 1 then
            table.insert(texts, name_rows(space, groups[key].rows, groups[key].count))
        end
    end
    return texts
end

-- Like find_by_index(), with an index if there is one that can serve. Never scans vinyl, which is on disk.
local function find_values(space, field, is_wrong)
    local existing = box.space[space.name]
    local index = indexes.beginning_with(existing, {field})
    if index ~= nil and index.type == 'TREE' and index.parts[1].collation == nil then
        return find_by_index(index, field, is_wrong)
    elseif existing.engine == 'vinyl' then
        return {}, 0
    end
    local target = field.references and box.space[field.references]
    local refers_to_vinyl = target ~= nil and target.engine == 'vinyl'
    return find_by_scan(existing.index[0], function(row)
        local value = row[field.number]
        return value ~= nil and is_wrong(value)
    end, {can_borrow = not refers_to_vinyl})
end

-- Like find_values(), and a row without a value counts as a row with the default that it shows.
local function find_shown_values(space, field, is_wrong)
    local default = stamps.choose_default(field)
    local stored_space = box.space[space.name]
    if default == nil or not is_wrong(default) or stored_space.engine == 'vinyl' then
        return find_values(space, field, is_wrong)
    end
    return find_by_scan(stored_space.index[0], function(row) return is_wrong(released_rows.get(row, field)) end)
end

-- True if the row with this id would be on this shard.
local function belongs_here(name, id)
    if not buckets.is_on() or spaces.declared()[name] == nil then
        return buckets.is_home()
    end
    local bucket = buckets.of_key(spaces.declared()[name], {id})
    return bucket == nil and buckets.has_all() or buckets.readable().has[bucket]
end

-- True if the row that a reference with this id leads to would be on this shard, but is missing.
function contradictions.lacks_target(field, id)
    local target = box.space[field.references]
    local is_found = target ~= nil and target.index[0] ~= nil and indexes.has_id(target.name, values.for_index(field, id))
    return not is_found and belongs_here(field.references, id)
end

-- Returns a message that names the rows with an id in a reference for which is_missing(id) holds, or nil. A default counts as an id.
function contradictions.find_dangling(space, field, is_missing)
    local dangling, count = find_shown_values(space, field, function(id) return field.type.has(id) and is_missing(id) end)
    return count > 0
        and ('%s of %s refers to no row of %s'):format(field.name, name_rows(space, dangling, count), field.references) or nil
end

-- Returns a message if rows refer to a row that is missing on this shard, or nil.
function contradictions.in_reference(space, field)
    if box.space[field.references] == nil then
        return buckets.is_home() and ('%s refers to %s, which does not exist yet'):format(field.name, field.references) or nil
    end
    return contradictions.find_dangling(space, field, function(id) return contradictions.lacks_target(field, id) end)
end

-- Returns a message if rows have a value that the enum of a field lacks, or nil.
function contradictions.in_values(space, field)
    local wrong, count = find_shown_values(space, field, function(value) return not field.has_value[value] end)
    return count > 0
        and ('%s of %s is not among its values; list the value, or change the rows'):format(field.name, name_rows(space, wrong, count)) or nil
end

-- Returns a string that is the same for rows with equal values in a unique key, or nil if a value is null.
-- Here and below, `matches(row)` is the condition of the key, if it has one.
function contradictions.encode_key(fields, row, matches)
    if matches ~= nil and not matches(row) then
        return nil
    end
    local compared = {}
    for _, field in ipairs(fields) do
        local value = row[field.number]
        if field.collation ~= nil and type(value) == 'string' then
            value = collation.to_key(value)
        end
        compared[field.number] = value
    end
    return values.key_of(fields, compared)
end

-- Returns the words with which each message about the duplicates of a key begins.
function contradictions.describe_key(fields)
    return indexes.names_of(fields, ' with ') .. ' is unique'
end

-- Returns a message about groups of equal rows, or nil. `named` has a text for each of the first groups.
local function describe_groups(fields, matches, named)
    while #named > 1 and #table.concat(named) > MAX_GROUPS_BYTES do
        table.remove(named)
    end
    if #named == 0 then
        return nil
    end
    local scope = matches and ' among the rows that match its condition' or ''
    named[1] = ('%s%s, but %s have equal values'):format(contradictions.describe_key(fields), scope, named[1])
    return table.concat(named, '; so do ')
end

-- Returns a message that names the first groups of rows with equal values, or nil. `index` begins with the fields.
function contradictions.in_unique(space, fields, index, matches)
    local named, groups, pace = {}, 0, garbage.pacer()
    local of_fields, key, previous, group, count = indexes.definition_of(index, #fields), nil, nil, {}, 0
    local function end_group()
        if count > 1 then
            groups = groups + 1
            named[groups] = groups <= MAX_GROUPS and name_rows(space, group, count) or nil
        end
        count = 0
    end
    local function add_row(row)
        local own = values.key_of(fields, row)
        -- With a collation, values with different keys can be equal.
        if not own or not key or (own ~= key and of_fields:compare(row, previous) ~= 0) then
            end_group()
        end
        key, previous, count = own, row, count + 1
        group[math.min(count, problems.MAX_IDS + 1)] = row
    end
    for _, row in index:pairs() do
        if matches == nil or matches(row) then
            add_row(row)
        end
        row_progress.add(1)
        pace()
    end
    end_group()
    local message = describe_groups(fields, matches, named)
    return message and message .. (groups > #named and (' (%d groups in all)'):format(groups) or '')
end

-- Searches without an index, and compares the rows as they will be after the release. Returns a text for each of the first groups of
-- equal rows, and the number of the rows that repeat an earlier row.
function contradictions.find_equal_rows(space, fields, matches)
    local read_released = released_rows.new_reader(space)
    local function encode_row(row)
        return contradictions.encode_key(fields, read_released(row), matches)
    end
    -- With room for the rows that arrive during the scan.
    local add_to_seen = digest_set.new(math.ceil(1.1 * box.space[space.name]:len()) + 1000)
    local repeated_keys = {}
    local repetition_count = 0
    local function note_repetition(row)
        local key = encode_row(row)
        if key ~= nil and add_to_seen(tostring(key)) then
            repetition_count = repetition_count + 1
            if #repeated_keys < MAX_GROUPS and fun.index(key, repeated_keys) == nil then
                table.insert(repeated_keys, key)
            end
        end
        return false
    end
    -- The rows without a `default: now` can all get the same time.
    local named = stamps.with_time(nil, function()
        contradictions.find_rows(space, note_repetition, {can_borrow = true})
        return name_groups(space, repeated_keys, encode_row)
    end)
    return named, repetition_count
end

-- Like in_unique(), by find_equal_rows().
function contradictions.in_unique_by_scan(space, fields, matches)
    local named, repetition_count = contradictions.find_equal_rows(space, fields, matches)
    local message = describe_groups(fields, matches, named)
    return message and message .. (repetition_count > #named and (' (%d rows repeat an earlier row)'):format(repetition_count) or '')
end

return contradictions
