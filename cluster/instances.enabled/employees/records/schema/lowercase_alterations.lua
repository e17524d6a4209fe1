-- Plans the steps (schema/alterations.lua) that convert the stored strings of a field to lower case, while older gateways still read
-- and write the field. The progress is recorded as `lowercase` in the stored format, so the next leader can continue. It also tells all
-- nodes how to treat the gateways whose declaration lacks `lowercase: true` (catalog/binding.lua):
--
--   converting   A string is looked up both as given and in lower case. It is still stored as given: otherwise an upsert of "Ann"
--                would miss a stored "Ann" that is not converted yet, and add "ann" beside it.
--   enforced     Strings are also stored in lower case.
--   complete     The same, after the last older gateway has gone and all rows were checked again.
local agreement = require('records.schema.agreement')
local backfill = require('records.storage.backfill')
local conditional_keys = require('records.constraints.conditional_keys')
local contradictions = require('records.schema.contradictions')
local digest_set = require('records.values.digest_set')
local field_edits = require('records.schema.field_edits')
local fun = require('fun')
local indexes = require('records.catalog.indexes')
local json = require('json')
local lowercase = require('records.values.lowercase')
local stored_overlaps = require('records.schema.stored_overlaps')

local lowercase_alterations = {}

-- The most groups of colliding rows that one message names.
local MAX_GROUPS = 5

--- Returns the unique keys that read a field. A stored unique index counts even if it is no longer declared, because it is dropped only
--- after the conversion.
---@param space BoundSpace
---@param field BoundField
---@return {fields: BoundField[], conditional: ConditionalKey?, is_declared: boolean?}[]
local function list_unique_keys(space, field)
    local keys = {}
    for _, fields in ipairs(space.unique) do
        table.insert(keys, {fields = fields, is_declared = true})
    end
    for _, handle in ipairs(indexes.handles(box.space[space.name])) do
        local fields = {}
        for _, part in ipairs(handle.parts) do
            fields[#fields + 1] = space.fields[part.fieldno]
        end
        -- An index that has the whole primary key cannot have duplicates.
        local has_primary_key = fun.all(function(key_field) return fun.index(key_field, fields) ~= nil end, space.key)
        if handle.unique and not has_primary_key then
            table.insert(keys, {fields = fields})
        end
    end

    local found = {}
    local is_listed = {}
    for _, key in ipairs(keys) do
        local names = indexes.names_of(key.fields, ' ')
        if fun.index(field, key.fields) ~= nil and not is_listed[names] then
            is_listed[names] = true
            table.insert(found, key)
        end
    end
    for _, key in ipairs(space.conditional_keys) do
        if fun.index(field, key.columns) ~= nil then
            table.insert(found, {fields = key.fields, conditional = key, is_declared = true})
        end
    end
    return found
end

-- Returns a message that names the first groups of rows which would violate a unique key after the conversion, or nil.
---@param conditional ConditionalKey?
local function find_collisions_in_key(space, fields, conditional)
    if conditional ~= nil and conditional.range ~= nil then
        local overlaps = stored_overlaps.find_by_scan(space, conditional)
        return overlaps and 'in lower case, ' .. overlaps
    end
    local matches = conditional and conditional_keys.compile_condition(space, conditional)
    local groups, repetition_count = contradictions.find_equal_rows(space, fields, matches)
    if #groups == 0 then
        return nil
    end
    local message = '%s is unique, but not in lower case. First change or remove %d of the rows that would be equal, such as %s'
    return message:format(indexes.names_of(fields, ' with '), repetition_count, table.concat(groups, '; '))
end

local function has_unconverted_row(space, field)
    return contradictions.has_row(space, function(row)
        local value = row[field.number]
        return value ~= nil and lowercase.convert(value) ~= value
    end)
end

---@param options ObstacleOptions?
local function find_collisions(space, field, options)
    local keys = list_unique_keys(space, field)
    if options ~= nil and options.skips_declared_keys then
        keys = fun.filter(function(key) return not key.is_declared end, keys):totable()
    end
    if #keys == 0 or not has_unconverted_row(space, field) then
        return nil
    end
    for _, key in ipairs(keys) do
        local message = find_collisions_in_key(space, key.fields, key.conditional)
        if message ~= nil then
            return message
        end
    end
    return nil
end

-- Returns texts such as '"xK3" and "Xk3"' for the first strings that the field has in several spellings.
local function list_spellings(space, field)
    local capacity = math.ceil(1.1 * box.space[space.name]:len()) + 1000
    local add_spelling = digest_set.new(capacity)
    local add_converted = digest_set.new(capacity)
    -- {a string in lower case -> a spelling that is not its first}
    local later_spellings = {}
    local count = 0
    contradictions.find_rows(space, function(row)
        local value = row[field.number]
        if value ~= nil and count < MAX_GROUPS and not add_spelling(value) and add_converted(lowercase.convert(value)) then
            later_spellings[lowercase.convert(value)] = value
            count = count + 1
        end
    end)

    local texts = {}
    if count == 0 then
        return texts
    end
    contradictions.find_rows(space, function(row)
        local value = row[field.number]
        local other = value ~= nil and later_spellings[lowercase.convert(value)]
        if other and other ~= value then
            later_spellings[lowercase.convert(value)] = nil
            table.insert(texts, ('%s and %s'):format(json.encode(value), json.encode(other)))
        end
    end)
    return texts
end

-- Two spellings of a claim are two owners. Clients can write them after the plan, so the leader checks what it can
-- see. src/admin/release/merged-claims.ts also follows relations, and compares spaces and shards.
---@return string? obstacle
function lowercase_alterations.find_merged_claims(space, field)
    local claim = field.compared_claim
    -- An interrupted conversion leaves two spellings of one owner.
    local ignores_case = field.entry.lowercase ~= nil or field.entry.compared_by ~= nil
    if claim == nil or ignores_case then
        return nil
    end
    local spellings = list_spellings(space, field)
    if #spellings == 0 then
        return nil
    end
    local message = 'lowercase would merge different values of the claim %s, such as %s. '
        .. 'First give each owner a single spelling that no other owner has in lower case'
    return message:format(claim, table.concat(spellings, '; '))
end

local function record_progress(space, field, progress)
    field_edits.edit_entry(space, field.number, function(entry) entry.lowercase = progress end)
end

-- Clients can see the difference, so subscribers and the history get these changes like any other update.
local function convert_rows(space, field)
    backfill.rewrite(space, field.number, lowercase.convert, {is_recorded = true})
end

local SECOND_PASS_TEXT = 'convert values written by older gateways to lower case'

local function plan_first_pass(space, field, add_step)
    add_step({
        stage = agreement.AT_ONCE,
        number = field.number,
        work = 'rewrite',
        text = 'convert its values to lower case',
        next_text = SECOND_PASS_TEXT,
        find_obstacle = function(options)
            return lowercase_alterations.find_merged_claims(space, field) or find_collisions(space, field, options)
        end,
        run = function()
            if field.entry.lowercase == nil then
                record_progress(space, field, 'converting')
            end
            convert_rows(space, field)
            record_progress(space, field, 'enforced')
            -- The new gateways start after this step, and would not find the strings that were written behind the first scan.
            convert_rows(space, field)
        end,
    })
end

-- Covers what can escape the first pass: its end after a failover, writes in flight, and the defaults of older gateways.
local function plan_second_pass(space, field, add_step)
    add_step({
        stage = agreement.ALL_AGREE,
        number = field.number,
        work = 'scan',
        text = SECOND_PASS_TEXT,
        find_obstacle = function(options) return find_collisions(space, field, options) end,
        run = function()
            convert_rows(space, field)
            record_progress(space, field, 'complete')
        end,
    })
end

--- Plans the next step for a stored field that has gained or lost `lowercase: true`.
---@param space BoundSpace
---@param field BoundField
---@param add_step fun(step: AlterationStep)
function lowercase_alterations.plan(space, field, add_step)
    local progress = field.entry.lowercase
    if not field.is_lowercase then
        if progress ~= nil then
            add_step({
                stage = agreement.AT_ONCE,
                number = field.number,
                text = ('allow upper case in %s'):format(field.name),
                run = function() record_progress(space, field, nil) end,
            })
        end
    elseif progress == 'enforced' then
        plan_second_pass(space, field, add_step)
    elseif progress ~= 'complete' then
        plan_first_pass(space, field, add_step)
    end
end

return lowercase_alterations
