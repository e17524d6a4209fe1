-- A catalog is one declaration, compared with the database. During a release, gateways can have other declarations than this node, so the
-- node keeps a catalog for each declaration.
--
-- A bound space is a declared space with its stored names and positions (catalog/binding.lua). A served space is a bound space that
-- matches the database, so that requests can use it (catalog/served_space.lua). A hidden field is stored, but not declared.
--
-- Each change of the schema needs new catalogs. They share what is known of all other spaces (catalog/comparisons.lua).
local binding = require('records.catalog.binding')
local bound_spaces = require('records.catalog.bound_spaces')
local comparisons = require('records.catalog.comparisons')
local declared_space = require('records.declaration.declared_space')
local expiry_needs = require('records.catalog.expiry_needs')
local ownership = require('records.catalog.ownership')
local problems = require('records.declaration.problems')
local readiness = require('replicaset.readiness')
local referrers = require('records.catalog.referrers')
local served_space = require('records.catalog.served_space')
local validation = require('records.values.validation')

local catalog = {}

---@class Catalog
---@field declared table<string, BoundSpace> All bound spaces, by stored name.
---@field served table<string, table> The served spaces, by stored name.
---@field stored_names table<string, string> The stored name for each declared name and each former name.
---@field mistakes table[] The problems of the declaration itself.
---@field differences table<string, table[]> The problems of each space that conflicts with the database, by stored name.
---@field problems table[] The mistakes, the differences, and what served spaces lack, as one sorted list.
---@field have_rules boolean? True if any space has row-level rules.
---@field is_translated boolean? True if any name, position or type has changed since it was stored (write/translation.lua).
---@field depends_on_rows boolean? True if a comparison of a space could have another result after a write.
local Catalog = {}
Catalog.__index = Catalog

--- The input from which a catalog is built.
---@class CatalogSource
---@field declared table<string, table> The parsed spaces, by declared name.
---@field mistakes table[] The problems that the parser has found.
---@field changed_meanings table<string, string> A message for each space in which a name would lead to other data than before.
---@field share string Says which buckets this shard has.
---@field own Catalog? The catalog of this node's declaration, if `declared` is another declaration.
---@field is_older boolean? True if `declared` is older than the declaration of this node.
---@field outline NamedSpace[]? The names and the field order of a gateway whose full declaration is unknown (releases/gateways.lua).
---@field outline_meanings table<string, string>? Like `changed_meanings`, for the outline.

-- Keeps a space from being served if one of its names would lead to other data than before. `message` says so, and is otherwise nil.
local function mark_changed_meaning(space, message)
    if message ~= nil then
        space.conflict = message
        space.changes_meaning = true
    end
end

-- Binds all spaces of a declaration. Returns {stored name -> bound space}, and a problem for each space that is left out because
-- it has the same stored name as another space. `changed_meanings` is optional: see CatalogSource. The spaces must not be changed.
function catalog.bind(declared, changed_meanings)
    changed_meanings = changed_meanings or {}
    local bound = {}
    local name_problems = {}
    local function keep_one(kept, left_out)
        bound[kept.name] = kept
        local message = ('is a former name of %s; use another name'):format(kept.declared_name)
        table.insert(name_problems, problems.new(left_out, nil, message))
    end

    for _, parsed in pairs(declared) do
        local space = bound_spaces.get(parsed, declared)
        if changed_meanings[parsed.name] ~= nil then
            space = binding.bind(parsed, declared)
            mark_changed_meaning(space, changed_meanings[parsed.name])
        end

        -- A renamed space wins over a space that reuses its former name.
        local rival = bound[space.name]
        if rival == nil then
            bound[space.name] = space
        elseif space.declared_name == space.name then
            keep_one(rival, space)
        else
            keep_one(space, rival)
        end
    end
    return bound, name_problems
end

-- Returns the fields of `space` at the positions of fields of another declaration, or nil if one is missing or has another type.
local function find_same_fields(space, other_fields)
    local fields = {}
    for i, other in ipairs(other_fields) do
        local field = space.fields[other.number]
        if field == nil or field.type_name ~= other.type_name or field.is_incompatible then
            return nil
        end
        fields[i] = field
    end
    return fields
end

-- Makes an older gateway obey the new unique keys with a condition. For a plain key, its unique index does that.
local function add_newer_keys(space, node_space)
    local is_declared = {}
    for _, key in ipairs(space.conditional_keys) do
        is_declared[key.signature] = true
    end
    for _, key in ipairs(node_space.conditional_keys) do
        local columns = not is_declared[key.signature] and find_same_fields(space, key.columns)
        if columns then
            local copy = declared_space.copy_key(key, columns)
            copy.is_newer = true
            table.insert(space.conditional_keys, copy)
        end
    end
end

-- A cycle that an older gateway writes would also break the walks of newer gateways.
local function add_tree_constraint(space, field)
    local name = field.origin.name
    field.is_tree = true
    space.has_constraints = true
    space.declared_constraints = table.copy(space.declared_constraints)
    table.insert(space.declared_constraints, {kind = 'tree', name = name .. '.tree', field = name})
end

-- Completes `space`, which a gateway has declared, with `node_space`: the same space in the declaration of this node.
local function merge_node_declaration(space, node_space, is_gateway_older)
    space.has_rules = space.has_rules or node_space.has_rules
    for number, field in ipairs(space.fields) do
        local node_field = node_space.fields[number]
        local is_stored = field.entry ~= nil
        if is_stored and not node_field.is_hidden then
            if field.is_hidden then
                -- Only the node declares the field. The rows that the gateway writes must still get its default or timestamp.
                local hidden_copy = table.copy(node_field)
                hidden_copy.is_hidden = true
                hidden_copy.is_nullable = true
                space.fields[number] = hidden_copy
            elseif is_gateway_older and not node_field.is_incompatible then
                -- An older gateway must not store values that newer gateways cannot read, so its values must also fit `node_field`.
                field.newer = node_field
                field.is_author = field.is_author or node_field.is_author
                if node_field.is_tree and not field.is_tree then
                    add_tree_constraint(space, field)
                end
            end
        end
    end
    if is_gateway_older then
        add_newer_keys(space, node_space)
    end
end

-- An outline has only the names of a gateway's spaces and fields, in their order. Returns the field of `space` that `wanted`, a field
-- of an outline, stands for; or nil.
local function find_outline_field(space, wanted)
    for _, field in ipairs(space.listed) do
        if field.name == wanted.name or field.name == wanted.renamed_from or field.renamed_from == wanted.name then
            return field
        end
    end

    local stored_space = box.space[space.name]
    local format = stored_space and stored_space:format() or {}
    local number = binding.find_field(format, wanted.name) or binding.find_field(format, wanted.renamed_from)
    return number and space.fields[number]
end

-- Gives a space the names and the field order of a gateway's outline. All else stays as this node declares it.
local function apply_outline(space, outline)
    local listed = {}
    for i, outline_field in ipairs(outline.fields) do
        -- An empty table holds the place of a field that this node does not know.
        listed[i] = find_outline_field(space, outline_field) or {}
    end
    -- Renames only afterwards, because the search above compares the names.
    for i, field in ipairs(listed) do
        field.name = outline.fields[i].name
        -- Filters of that gateway would miss the values with capital letters.
        if outline.fields[i].lowers_operands and field.entry ~= nil and field.entry.lowercase == nil then
            mark_changed_meaning(space, ('the gateway has `lowercase` for %s, which is not released'):format(field.name))
        end
    end

    space.declared_name = outline.name
    space.renamed_from = outline.renamed_from
    space.singular = outline.singular
    space.listed = listed
end

-- True if any name, position or type of a served space has changed since it was first stored.
local function needs_translation(space)
    for _, field in ipairs(space.fields) do
        if field.name ~= field.stored_name or field.renamed_from ~= nil or field.type.convert ~= nil then
            return true
        end
    end
    return space.columns ~= nil or space.name ~= space.declared_name or space.renamed_from ~= nil
end

-- Returns the problems of the space.
---@param self Catalog
local function add_space(self, space, source, removal_obstacles)
    local pattern, space_problems = comparisons.compare(space, source)
    if pattern ~= nil then
        local served = served_space.copy(pattern)
        served.catalog = self
        self.served[space.name] = served
        self.is_translated = self.is_translated or needs_translation(served)
        served.expiry_obstacle = space.expires and expiry_needs.find_obstacle(space, removal_obstacles)
        if served.expiry_obstacle ~= nil then
            table.insert(space_problems, problems.new(space, nil, served.expiry_obstacle))
        end
    elseif #space_problems > 0 then
        self.differences[space.name] = space_problems
    end

    self.depends_on_rows = self.depends_on_rows or not comparisons.is_lasting(space, source)
    self.have_rules = self.have_rules or space.has_rules
    self.stored_names[space.declared_name] = space.name
    if space.renamed_from then
        self.stored_names[space.renamed_from] = space.name
    end
    return space_problems
end

-- Returns a bound space like `space` that may be changed.
local function bind_again(space, source)
    local copy = binding.bind(space.origin, source.declared)
    mark_changed_meaning(copy, source.changed_meanings[space.origin.name])
    return copy
end

--- A bound space of a gateway, completed with that of this node. A release can change all spaces, one after the other.
---@class Merger
---@field space BoundSpace
---@field node_fields BoundField[] Identifies the bound space of this node. That space itself would keep its own merger alive, and so on.
---@field is_older boolean?

local function get_merged(space, node_space, source)
    local merger = space.results.merger
    if merger == nil or merger.node_fields ~= node_space.fields or merger.is_older ~= source.is_older then
        merger = {space = bind_again(space, source), node_fields = node_space.fields, is_older = source.is_older}
        merge_node_declaration(merger.space, node_space, source.is_older)
        space.results.merger = merger
    end
    return merger.space
end

--- Merges and compares the spaces of another declaration in advance. Calls `pause`, which can yield, after each space.
---@param source {declared: table, share: string, is_older: boolean?}
---@param own_declared table The parsed spaces of this node.
function catalog.prepare_other(source, own_declared, pause)
    local other_source = {declared = source.declared, share = source.share, is_older = source.is_older, changed_meanings = {}, own = {}}
    for name, declared in pairs(source.declared) do
        if own_declared[name] ~= nil and own_declared[name] ~= declared then
            local space = bound_spaces.get(declared, source.declared)
            local node_space = bound_spaces.get(own_declared[name], own_declared)
            if space.name == node_space.name then
                comparisons.compare(get_merged(space, node_space, other_source), other_source)
            end
            pause()
        end
    end
end

-- Replaces the shared spaces in `bound` with copies where the gateway and this node declare different things.
---@param source CatalogSource
local function adapt_to_gateway(bound, source)
    for _, outline in ipairs(source.outline or {}) do
        local name = binding.stored_name(outline)
        if bound[name] ~= nil then
            bound[name] = bind_again(bound[name], source)
            apply_outline(bound[name], outline)
            mark_changed_meaning(bound[name], source.outline_meanings[outline.name])
        end
    end

    for name, space in pairs(bound) do
        local node_space = source.own and source.own.declared[name]
        if node_space ~= nil and node_space ~= space then
            bound[name] = get_merged(space, node_space, source)
        end
    end
end

---@param source CatalogSource
---@return Catalog
function catalog.new(source)
    local bound, name_problems = catalog.bind(source.declared, source.changed_meanings)
    local self = setmetatable({declared = bound, served = {}, stored_names = {}, differences = {}}, Catalog)
    self.mistakes = problems.sorted(source.mistakes, name_problems)
    adapt_to_gateway(bound, source)

    local found = {}
    local obstacles = referrers.collect_obstacles(bound)
    for _, space in pairs(bound) do
        for _, problem in ipairs(add_space(self, space, source, obstacles.by_target)) do
            table.insert(found, problem)
        end
    end
    local reference_problems = referrers.add(self.served, bound, obstacles)
    self.problems = problems.sorted(problems.sorted(self.mistakes, found), reference_problems)
    return self
end

--- True if catalog.new() would only make this catalog again, provided that the schema and the meanings of names have not changed.
---@param declared table<string, table> The parsed spaces from which it was made.
function Catalog:is_current(declared)
    if self.depends_on_rows or #self.problems > 0 then
        return false
    end
    for _, space in pairs(self.declared) do
        if bound_spaces.get(space.origin, declared) ~= space then
            return false
        end
    end
    return true
end

-- Raises the reply to a request for a space that is not served: NOT_AVAILABLE if the owner of the cluster must act, else UNSUPPORTED.
-- `differences` are the conflicts of the space with the database, or nil if it has none.
local function refuse_unserved_space(space, differences)
    local problem
    local readiness_problem
    if differences ~= nil then
        problem = differences[1]
    else
        readiness_problem = readiness.problem()
        problem = problems.new(space, nil, readiness_problem or 'the leader has not created it yet')
    end

    local owner_must_act = readiness_problem or space.changes_meaning or ownership.is_existing(space)
    if owner_must_act then
        validation.lack(problems.text(problem))
    else
        validation.explain(problems.text(problem))
    end
end

-- Returns the served space with a stored name, or nil if it is not declared. Raises a reply if it is declared but not served.
function Catalog:find_stored(name)
    local space = self.declared[name]
    if self.served[name] == nil and space ~= nil then
        refuse_unserved_space(space, self.differences[name])
    end
    return self.served[name]
end

-- Returns the served space with a declared name, or nil if it is not declared. Raises a reply if it is declared but not served.
function Catalog:find(name)
    for _, mistake in ipairs(self.mistakes) do
        if mistake.space == name then
            validation.explain(problems.text(mistake))
        end
    end
    return self:find_stored(self.stored_names[name])
end

return catalog
