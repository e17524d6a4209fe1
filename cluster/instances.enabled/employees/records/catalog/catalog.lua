-- A catalog is one declaration, compared with the database: a node serves each gateway by the declaration that it has.
--
--   declared, served   {stored name -> space} of catalog/binding.lua and catalog/served_space.lua
--   stored_names       by the declared names, and the former ones
--   differences        {stored name -> list of problems} of the spaces that conflict with their declaration, and are not served
--   problems           these, the mistakes, and what served spaces lack, as one sorted list
--   have_rules         true if any space has rules by row
--   is_translated      true if any name, position or type is not the first stored one: write/translation.lua
--
-- Rows travel in their stored order. If that is not the declared one, a served space has `columns`: for each declared field, its
-- position in such a row, or 0.
local binding = require('records.catalog.binding')
local bucket_field = require('records.catalog.bucket_field')
local buckets = require('records.catalog.buckets')
local layout = require('records.catalog.layout')
local needs = require('records.catalog.needs')
local ownership = require('records.catalog.ownership')
local problems = require('records.declaration.problems')
local readiness = require('replicaset.readiness')
local referrers = require('records.catalog.referrers')
local served_space = require('records.catalog.served_space')
local validation = require('records.values.validation')

local catalog = {}

local Catalog = {}
Catalog.__index = Catalog

local function refuse_meaning(space, message)
    if message ~= nil then
        space.conflict, space.changes_meaning = message, true
    end
end

-- Returns {stored name -> bound space}, and the problems of those that are left out. `changed_meanings` is nil, or a result of
-- catalog/meanings.lua.
function catalog.bind(declared, changed_meanings)
    local bound, found = {}, {}
    for _, each in pairs(declared) do
        local space = binding.bind(each, declared)
        refuse_meaning(space, (changed_meanings or {})[each.name])
        local other = bound[space.name]
        if other ~= nil and space.declared_name == space.name then
            space, other = other, space
        end
        bound[space.name] = space
        found[#found + 1] = other and problems.new(other, nil, ('is a former name of %s; use another name'):format(space.declared_name))
    end
    return bound, found
end

-- Lets the rows that another gateway writes have the defaults and times of the fields that only this node declares. An older one
-- must not store what the newer gateways cannot read, so its fields get their `newer` ones.
local function add_own_fields(space, own, is_older)
    space.has_rules = space.has_rules or own.has_rules
    for number, field in ipairs(space.fields) do
        local other = own.fields[number]
        if field.entry ~= nil and not other.is_hidden and field.is_hidden then
            space.fields[number] = table.copy(other)
            space.fields[number].is_hidden, space.fields[number].is_nullable = true, true
        elseif field.entry ~= nil and not other.is_hidden and not other.is_incompatible and is_older then
            field.newer = other
        end
    end
end

local function find_listed(space, given)
    for _, field in ipairs(space.listed) do
        if field.name == given.name or field.name == given.renamed_from or field.renamed_from == given.name then
            return field
        end
    end
    local format = box.space[space.name] and box.space[space.name]:format() or {}
    return space.fields[binding.find_field(format, given.name) or binding.find_field(format, given.renamed_from) or 0]
end

-- Gives a space the names and the order of a gateway's outline (releases/gateways.lua). All else stays as this node declares it.
local function rename(space, outline)
    local listed = {}
    for i, given in ipairs(outline.fields) do
        listed[i] = find_listed(space, given) or {}
    end
    for i, field in ipairs(listed) do
        field.name = outline.fields[i].name
    end
    space.declared_name, space.renamed_from, space.singular, space.listed = outline.name, outline.renamed_from, outline.singular, listed
end

local function columns_of(space)
    local columns, is_in_order = {}, true
    local bucket_number = space.bucket_number or math.huge
    local width = #space.fields - (space.bucket_number and 1 or 0)
    for place, field in ipairs(space.listed) do
        local is_stored = field.entry ~= nil and not field.is_incompatible
        columns[place] = is_stored and field.number - (field.number > bucket_number and 1 or 0) or 0
        is_in_order = is_in_order and (columns[place] == place or (not is_stored and place > width))
    end
    return not is_in_order and columns or nil
end

local function is_translated(space)
    for _, field in ipairs(space.fields) do
        if field.name ~= field.stored_name or field.renamed_from ~= nil or field.type.convert ~= nil then
            return true
        end
    end
    return space.columns ~= nil or space.name ~= space.declared_name or space.renamed_from ~= nil
end

-- Why a bound space of this project cannot be served. `ignores_types` is for layout.conflicts().
function catalog.conflicts(space, ignores_types)
    local existing = box.space[space.name]
    local message = space.conflict or existing and bucket_field.conflict(space)
    if message == nil and space.has_namesake and not ignores_types then
        message = ('the leader has not dropped the empty space %s yet'):format(space.declared_name)
    end
    return message and {problems.new(space, nil, message)} or existing and layout.conflicts(space, existing, ignores_types) or {}
end

function catalog.has_other_key(space)
    return box.space[space.name] ~= nil and layout.key_conflict(space, box.space[space.name]) ~= nil
end

-- Returns the served space or nil, and its problems.
local function compare(space, source)
    local existing = box.space[space.name]
    if existing == nil and space.sharding_key == nil and not buckets.is_home() then
        return nil, {}
    elseif ownership.is_existing(space) then
        local conflicts = needs.conflicts(space, existing)
        local found = #conflicts == 0 and served_space.of_other_program(space, existing) or nil
        return found, found and needs.of_served(found, existing) or conflicts
    end
    -- An older gateway loses only the field that has got another type.
    local conflicts = catalog.conflicts(space, source.own ~= nil)
    local found = existing and #conflicts == 0 and served_space.of_this_project(space, existing) or nil
    if found ~= nil and not source.is_in_stored_order then
        found.columns = columns_of(found)
    end
    return found, conflicts
end

local function add(self, space, source)
    -- Other programs can define unsupported spaces. That must not stop the other spaces, nor the status.
    local done, served, found = pcall(compare, space, source)
    served, found = done and served or nil, found or {problems.new(space, nil, tostring(served))}
    self.served[space.name], self.differences[space.name] = served, served == nil and #found > 0 and found or nil
    self.problems, self.have_rules = problems.sorted(self.problems, found), self.have_rules or space.has_rules
    self.stored_names[space.declared_name], self.stored_names[space.renamed_from or space.declared_name] = space.name, space.name
    if served ~= nil then
        served.catalog, self.is_translated = self, self.is_translated or is_translated(served)
    end
end

-- `source` is {declared, mistakes, changed_meanings}. It can have the `own` catalog of this node, if the declaration is another one, and
-- `is_older`; or the `outline` of a gateway, and its `outline_meanings`; or `is_in_stored_order`, for gateways before version 0.5.
function catalog.new(source)
    local declared, left_out = catalog.bind(source.declared, source.changed_meanings)
    local self = setmetatable({declared = declared, served = {}, stored_names = {}, differences = {}}, Catalog)
    self.mistakes = problems.sorted(source.mistakes, left_out)
    self.problems = self.mistakes
    for _, outline in ipairs(source.outline or {}) do
        local space = declared[binding.stored_name(outline)]
        if space ~= nil then
            rename(space, outline)
            refuse_meaning(space, source.outline_meanings[outline.name])
        end
    end
    for name, space in pairs(declared) do
        if source.own ~= nil and source.own.declared[name] ~= nil then
            add_own_fields(space, source.own.declared[name], source.is_older)
        end
        add(self, space, source)
    end
    self.problems = problems.sorted(self.problems, referrers.add(self.served, declared))
    return self
end

-- Returns the served space with a stored name, or nil if it is not declared. Refuses the request if it is declared but not served.
function Catalog:find_stored(name)
    local space = self.declared[name]
    if self.served[name] == nil and space ~= nil then
        local need = self.differences[name] == nil and readiness.problem()
        local problem = (self.differences[name] or {})[1] or problems.new(space, nil, need or 'the leader has not created it yet')
        if need or space.changes_meaning or ownership.is_existing(space) then
            validation.lack(problems.text(problem))
        else
            validation.explain(problems.text(problem))
        end
    end
    return self.served[name]
end

-- The same for a declared name.
function Catalog:find(name)
    for _, mistake in ipairs(self.mistakes) do
        if mistake.space == name then
            validation.explain(problems.text(mistake))
        end
    end
    return self:find_stored(self.stored_names[name])
end

return catalog
