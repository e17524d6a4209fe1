-- Plans the steps that give a stored field its declared default, nullability, type and reference. Each plan function compares a
-- declared `field` with `field.entry`, its entry in the stored format, and calls add_step() with each AlterationStep
-- (schema/alterations.lua) that is needed. Nothing changes until a step runs.
--
-- In an entry, `type` is the type in Tarantool, `holds` the declared type if that differs, and `first_type` the original type.
-- `implied` is the default that clients get for rows that store no value. catalog/binding.lua describes all keys.
local agreement = require('records.schema.agreement')
local backfill = require('records.storage.backfill')
local contradictions = require('records.schema.contradictions')
local conversions = require('records.values.conversions')
local field_copies = require('records.schema.field_copies')
local field_edits = require('records.schema.field_edits')
local layout = require('records.catalog.layout')

local field_alterations = {}

-- The largest Int of GraphQL. A field with a higher maximum is a BigInt.
local MAX_INT = 2 ^ 31 - 1

-- Plans to record a new default. Rows that store no value have so far shown the former default to clients. They must keep that value,
-- so it is written into these rows first, and into their versions in the change log.
function field_alterations.plan_default(space, field, add_step)
    local stored_default = field.entry.implied
    local declared_default = field.given_default
    local function record_default()
        field_edits.edit_entry(space, field.number, function(entry)
            -- A first default can turn null into the id of a missing row.
            if entry.references ~= nil and entry.implied == nil then
                entry.has_unchecked_rows = true
            end
            entry.implied = declared_default
        end)
    end

    if stored_default == nil and declared_default ~= nil then
        add_step({
            stage = agreement.AT_ONCE,
            makes_room = true,
            number = field.number,
            text = 'let rows without a value show the default',
            run = record_default,
        })
    elseif stored_default ~= declared_default then
        add_step({
            stage = agreement.AT_ONCE,
            makes_room = true,
            number = field.number,
            work = 'rewrite',
            text = 'store the former default in the rows that show it',
            run = function()
                if field.implied ~= nil then
                    backfill.store_default(space, field)
                    field_copies.store_default(space, field)
                end
                record_default()
            end,
        })
    end
end

local function set_nullable(space, number, is_nullable)
    field_edits.edit_entry(space, number, function(entry)
        -- `was_required` keeps the original state, so only the first change sets it.
        if entry.was_required == nil then
            entry.was_required = not entry.is_nullable
        end
        entry.is_nullable = is_nullable or nil
    end)
end

-- Returns a message that names the rows without a value in a field, or nil.
local function find_missing_values(space, field)
    -- With an implied default, every row shows a value.
    if field.implied ~= nil then
        return nil
    end
    local row_names = contradictions.find_rows(space, function(row) return row[field.number] == nil end, {can_borrow = true})
    return row_names and ('%s is required, but missing in %s; set it there, or give it a default'):format(field.name, row_names)
end

-- Plans to make a required field optional, or an optional field required.
function field_alterations.plan_nullability(space, field, add_step)
    local is_optional = field.is_nullable or field.has_default
    if is_optional and not field.entry.is_nullable then
        add_step({
            stage = agreement.AT_ONCE,
            makes_room = true,
            number = field.number,
            text = ('allow rows without %s'):format(field.name),
            run = function()
                field_edits.widen_indexes(space, field.number, 'is_nullable', true)
                set_nullable(space, field.number, true)
            end,
        })
    elseif not is_optional and field.entry.is_nullable then
        add_step({
            stage = agreement.AT_ONCE,
            number = field.number,
            work = 'pause',
            text = 'require a value',
            checks_format = true,
            refuses_older_gateways = true,
            find_obstacle = function() return find_missing_values(space, field) end,
            run = function() set_nullable(space, field.number, false) end,
        })
    end
end

-- Returns a message that names the rows which have a value in a field or show its default, or nil.
local function find_remaining_values(space, field)
    local row_names = contradictions.find_rows(space, function(row) return row[field.number] ~= nil or field.entry.implied ~= nil end)
    return row_names and ('%s, or first clear it in %s'):format(layout.type_conflict(field), row_names)
end

local function replace_type(space, field)
    field_edits.drop_indexes(space, field.number)
    field_edits.edit_entry(space, field.number, function(entry)
        local declared_entry = layout.entry_of(field)
        entry.type = declared_entry.type
        entry.holds = declared_entry.holds
        entry.compared_by = declared_entry.compared_by
        entry.first_type = nil
        entry.was_retyped = true
        entry.implied = nil
    end)
end

-- Plans the change to a type that the stored type cannot be converted to. The step can run only if no row has a value.
function field_alterations.plan_incompatible_type(space, field, add_step)
    add_step({
        stage = agreement.AT_ONCE,
        number = field.number,
        work = 'pause',
        text = 'store it as ' .. field.type_name,
        checks_format = true,
        refuses_older_gateways = true,
        find_obstacle = function() return find_remaining_values(space, field) end,
        run = function() replace_type(space, field) end,
    })
end

-- Returns a message that names the rows whose value does not fit the declared type of a field, or nil.
local function find_unconvertible_values(space, field)
    if not field.type.convert then
        return nil
    end
    local is_integer = field.type_name == 'integer' or field.type_name == 'unsigned'
    local is_graphql_int = is_integer and (field.max or math.huge) <= MAX_INT

    local function is_unconvertible(row)
        local value = row[field.number]
        if value == nil and field.entry.implied then
            value = field.entry.implied
        end
        if value == nil then
            return false
        end
        local converted = field.type.convert(value)
        if converted == nil then
            return true
        end
        return is_graphql_int and math.abs(tonumber(converted)) > MAX_INT
    end

    local row_names = contradictions.find_rows(space, is_unconvertible)
    return row_names and ('%s of %s cannot become %s without loss; change it there first'):format(field.name, row_names, field.type_name)
end

-- Plans the next of two passes that check or convert the stored values. Older gateways can write values of the former type until the
-- end of the release, so the second pass runs when they are gone.
local function plan_conversion(space, field, add_step)
    local recorded_type = field.entry.holds or field.entry.type
    local is_first_pass = recorded_type ~= field.type_name
    if not is_first_pass and not field.entry.has_unconverted_rows then
        return
    end

    -- Strings, such as dates, sort correctly only if all are spelled in one form. Numbers can stay as they are stored.
    local needs_rewrite = field.entry.type == 'string' and field.type.convert ~= nil
    local function convert()
        if needs_rewrite then
            backfill.rewrite(space, field.number, field.type.convert)
        end
        field_edits.edit_entry(space, field.number, function(entry)
            entry.first_type = entry.first_type or entry.holds or entry.type
            entry.holds = field.type_name ~= entry.type and field.type_name or nil
            entry.has_unconverted_rows = is_first_pass or nil
        end)
    end

    local step = {
        number = field.number,
        work = needs_rewrite and 'rewrite' or 'scan',
        refuses_older_gateways = is_first_pass,
        find_obstacle = function() return find_unconvertible_values(space, field) end,
        run = convert,
    }
    local second_pass_text = 'convert values written by older gateways to ' .. field.type_name
    if is_first_pass then
        step.stage = agreement.AT_ONCE
        step.text = 'convert its values to ' .. field.type_name
        step.next_text = second_pass_text
    else
        step.stage = agreement.ALL_AGREE
        step.text = second_pass_text
    end
    add_step(step)
end

-- Plans the change to a convertible type: first Tarantool must accept the values of both types, then the values are converted.
function field_alterations.plan_compatible_type(space, field, add_step)
    local common_type = conversions.common_type(field.entry.type, field.type_name)
    local function widen_type()
        field_edits.widen_indexes(space, field.number, 'type', common_type)
        field_edits.edit_entry(space, field.number, function(entry)
            entry.first_type = entry.first_type or entry.type
            entry.holds = entry.holds or entry.type
            entry.type = common_type
        end)
    end

    if common_type ~= field.entry.type then
        local text = 'store it as ' .. common_type
        add_step({stage = agreement.AT_ONCE, makes_room = true, number = field.number, text = text, run = widen_type})
    end
    plan_conversion(space, field, add_step)
end

-- Plans to drop a stored reference to another space, if the field no longer declares that reference.
function field_alterations.plan_reference_drop(space, field, add_step)
    local stored_target = field.entry.references
    if stored_target == nil or stored_target == field.references then
        return
    end
    add_step({
        stage = agreement.ALL_AGREE,
        number = field.number,
        text = ('drop the reference from %s to %s'):format(field.name, stored_target),
        run = function()
            field_edits.edit_entry(space, field.number, function(entry)
                entry.references = nil
                entry.has_unchecked_rows = nil
            end)
        end,
    })
end

return field_alterations
