-- The names that declared spaces have in GraphQL, as in src/records/model/names.ts. Here they are only checked: a node refuses a declaration
-- that no gateway can serve.
local memos = require('records.declaration.memos')
local types = require('records.values.types')
local validation = require('records.values.validation')

local names = {}

-- The names that the gateway uses itself, besides the scalars and their filters.
local BUILT_IN = {
    'ClusterNode', 'Consistency', 'LeadershipChange', 'LeadershipChangeKind', 'Mutation', 'NodeRole', 'OrderDirection',
    'PageInfo', 'Query', 'ReadOptions', 'ReplicationLink', 'ReplicationStream', 'Subscription', 'Topology',
    'Query.topology', 'Query.leadershipHistory',
}
-- Older declarations can have spaces with these names.
local RESERVED_IF_USED = {Base64 = true, Date = true, JSON = true}
-- Used by the primary key, by the inputs of mutations, and by every JavaScript object.
local RESERVED_FIELDS = {
    'id', 'expected', 'idempotencyKey', 'constructor', 'hasOwnProperty', 'isPrototypeOf', 'propertyIsEnumerable', 'toLocaleString',
    'toString', 'valueOf',
}

-- userID, User_Id and USER_ID -> user_id
function names.snake(name)
    return name:gsub('(%l%d*)(%u)', '%1_%2'):lower()
end

-- department_id -> departmentId
local function camel(name)
    return (names.snake(name):gsub('_(%w)', string.upper))
end

names.camel = camel

-- office_room -> OfficeRoom
local function pascal(name)
    return (camel(name):gsub('^%l', string.upper))
end

-- Pairs of a plural ending and its singular; the first match is used. ^ is the start of a word. src/records/model/names.ts has the same list.
local ENDINGS = [[
    people person  children child  women woman  ^men man  smen sman  ^mice mouse  ^geese goose  ^feet foot  ^teeth tooth
    criteria criterion  phenomena phenomenon  alumni alumnus
    indices index  matrices matrix  vertices vertex  appendices appendix
    sses ss  lyses lysis  theses thesis  gnoses gnosis  crises crisis  oases oasis  emphases emphasis  synopses synopsis
    abuses abuse  excuses excuse  ^ruses ruse  recluses recluse  hypotenuses hypotenuse
    buses bus  cuses cus  iuses ius  luses lus  nuses nus  puses pus  ruses rus  suses sus  tuses tus  xuses xus
    aliases alias  atlases atlas  biases bias  canvases canvas  gases gas  irises iris  lenses lens
    quizzes quiz  zzes zz  tzes tz
    ^aches ache  daches dache  taches tache  thaches thache  caches cache  niches niche  avalanches avalanche  cliches cliche
    quiches quiche  creches creche  brioches brioche
    volcanoes volcano  heroes hero  zeroes zero  echoes echo  atoes ato  edoes edo  etoes eto  itoes ito  ottoes otto
    nadoes nado  argoes argo  angoes ango  dominoes domino  buffaloes buffalo
    shelves shelf  selves self  ^elves elf  wolves wolf  halves half  calves calf  knives knife  wives wife  ^lives life
    thieves thief  loaves loaf  scarves scarf  hooves hoof
    ^pies pie  ^ties tie  neckties necktie  ^lies lie  ^genies genie  ^indies indie  ookies ookie  movies movie  calories calorie
    zombies zombie  brownies brownie  selfies selfie  hoodies hoodie  smoothies smoothie  pixies pixie  prairies prairie
    birdies birdie  sorties sortie  foodies foodie  goalies goalie  newbies newbie  freebies freebie  budgies budgie
    veggies veggie  techies techie  groupies groupie  magpies magpie
    quies quy  aies aie  eies eie  iies iie  oies oie  uies uie  ies y
    xes x  ches ch  shes sh
]]

local rules = {}
for plural, singular in ENDINGS:gmatch('(%S+) +(%S+)') do
    table.insert(rules, {plural = plural, singular = singular})
end

-- Returns the name without the ending, or nil. Words are separated by underscores.
local function without(name, ending)
    local whole = ending:match('^%^(.+)$')
    ending = whole or ending
    local rest = name:sub(1, -#ending - 1)
    local fits = name:sub(-#ending) == ending and (whole == nil or rest == '' or rest:sub(-1) == '_')
    return fits and rest or nil
end

-- employees -> employee; companies -> company. Returns a word without a plural ending, such as `staff`, as it is.
function names.singular(name)
    for _, rule in ipairs(rules) do
        local rest = without(name, rule.plural)
        if rest ~= nil then
            return rest .. rule.singular
        end
    end
    return (name:gsub('s$', ''))
end

-- By the simplest rules: movies -> movy.
function names.naive_singular(name)
    if name:match('[^aeiou]ies$') then
        return name:sub(1, -4) .. 'y'
    end
    if name:match('sses$') or name:match('xes$') or name:match('[cs]hes$') then
        return name:sub(1, -3)
    end
    return (name:gsub('s$', ''))
end

-- For a space whose name is a singular: user -> users; category -> categories.
function names.plural(name)
    if name:match('[^aeiou]y$') then
        return name:sub(1, -2) .. 'ies'
    end
    return name .. ((name:match('[sxz]$') or name:match('[cs]h$')) and 'es' or 's')
end

-- Endings of singular words that look like plurals.
local NO_PLURALS = 'sis ss us ^alias ^atlas ^axis ^bias ^canvas ^chaos ^gas ^iris ^lens ^means ^news ^series ^species'
local PLURALS_IN_US = 'menus skus gurus ^cpus ^gpus ^emus'

local function ends_in_any(name, endings)
    for ending in endings:gmatch('%S+') do
        if without(name, ending) ~= nil then
            return true
        end
    end
    return false
end

function names.has_certain_singular(name)
    return not ends_in_any(name, NO_PLURALS) or ends_in_any(name, PLURALS_IN_US)
end

-- The types and queries that a space wants.
local function names_of(space)
    local one, many = pascal(space.singular), pascal(space.plural)
    return {
        one, one .. 'Connection', one .. 'Edge', one .. 'Filter', one .. 'Order', one .. 'OrderField',
        'New' .. one .. 'Input', 'Expected' .. one .. 'Input', 'Add' .. one .. 'Input', 'Update' .. one .. 'Input',
        'Remove' .. one .. 'Input', 'Add' .. many .. 'Input', 'Add' .. one .. 'Payload', 'Update' .. one .. 'Payload',
        'Remove' .. one .. 'Payload', 'Add' .. many .. 'Payload', 'Query.' .. camel(space.singular), 'Query.' .. camel(space.plural),
    }
end

-- The names of a space that never give way: its row type and its queries. The gateway appends _ to another type whose name is taken.
local function own_names_of(space)
    return {pascal(space.singular), 'Query.' .. camel(space.singular), 'Query.' .. camel(space.plural)}
end

local function path_of(space, field)
    return ('spaces.%s.fields[%d]'):format(space.name, field.number - 1)
end

--- The names that one space needs. `path` is the place in config.yaml that causes a name. A remedy is a line that avoids a conflict.
---@class Claims
---@field of_space string[]
---@field own string[] The part of `of_space` that never gives way.
---@field stem string The singular in snake case, from which remedies are made.
---@field has_other_plural boolean True if the plural is not the name of the space.
---@field of_fields {name: string, path: string, remedy: string}[]
---@field of_references ReferenceClaim[]

---@class ReferenceClaim
---@field target string
---@field path string
---@field name string? Nil if the name of the field does not end in _id, as are the keys below.
---@field remedy string?
---@field inverse_name string?
---@field inverse_remedy string?
---@field inverse_path string?

---@return ReferenceClaim
local function claim_reference(space, field, is_target_seen)
    local claim = {target = field.references, path = path_of(space, field)}
    local relation = names.snake(field.name):match('^(.+)_id$')
    if relation == nil then
        return claim
    end

    local inverse = camel(field.inverse or space.plural)
    claim.inverse_path = claim.path
    if field.inverse then
        claim.inverse_path = claim.path .. '.inverse'
    elseif is_target_seen then
        -- A second reference to the same space gets a longer name for its reverse.
        inverse = inverse .. 'By' .. pascal(relation)
    end
    claim.name = space.name .. '.' .. camel(relation)
    claim.remedy = ('`name: %s_ref_id`'):format(relation)
    claim.inverse_name = claim.target .. '.' .. inverse
    claim.inverse_remedy = ('`inverse: %s_of_%s`'):format(names.snake(camel(space.plural)), relation)
    return claim
end

---@return Claims
local function compute_claims(space)
    local claims = {
        of_space = names_of(space), own = own_names_of(space), of_fields = {}, of_references = {},
        stem = names.snake(camel(space.singular)), has_other_plural = camel(space.plural) ~= camel(space.name),
    }
    local is_target_seen = {}
    for _, field in ipairs(space.fields) do
        local name = space.name .. '.' .. camel(field.name):gsub('^id$', 'id_')
        local remedy = ('`name: %s_value`'):format(names.snake(field.name))
        table.insert(claims.of_fields, {name = name, path = path_of(space, field), remedy = remedy})
        if field.references ~= nil then
            table.insert(claims.of_references, claim_reference(space, field, is_target_seen[field.references]))
            is_target_seen[field.references] = true
        end
    end
    return claims
end

--- Returns the names that a parsed space needs. The first call for a space takes most of the time of check().
---@return Claims
function names.list_claims(space)
    space.memo.claims = space.memo.claims or compute_claims(space)
    return space.memo.claims
end

local function is_taken(space, spaces)
    local is_own = validation.set(names.list_claims(space).of_space)
    for _, other in ipairs(spaces) do
        for _, name in ipairs(other ~= space and names.list_claims(other).of_space or {}) do
            if is_own[name] then
                return true
            end
        end
    end
    return false
end

-- English singulars are newer than declared spaces, so they give way: beside `movie_orders`, one of `movies` is a `movy`.
function names.free_singulars(spaces, declared)
    local former = {}
    for position, space in ipairs(spaces) do
        local name, given, singular = space.name, declared[space.name], names.naive_singular(space.name)
        local is_derived = given.singular == nil and given.plural == nil and given.existing == nil
        local has_other_singular = singular ~= name and singular ~= space.singular
        if is_derived and has_other_singular and name == names.snake(name) and is_taken(space, spaces) then
            former[position] = singular
        end
    end
    for position, singular in pairs(former) do
        -- Another declaration can share the space. The copy depends on all names, so no later declaration may reuse it.
        local space = table.copy(spaces[position])
        space.singular, space.plural, space.source = singular, space.name, nil
        space.memo = memos.new()
        spaces[position] = space
    end
end

-- {name -> 'the gateway'}. `declared` has the names of all spaces.
local function reserved_names(spaces, declared)
    local owners = {}
    for _, name in ipairs(BUILT_IN) do
        owners[name] = 'the gateway'
    end
    local function reserve(field_type)
        for _, name in ipairs(field_type.scalars) do
            owners[name], owners[name .. 'Filter'], owners['Nullable' .. name .. 'Filter'] = 'the gateway', 'the gateway', 'the gateway'
        end
    end
    local is_reserved = {}
    for _, field_type in pairs(types) do
        if not RESERVED_IF_USED[field_type.scalars[1]] then
            is_reserved[field_type] = true
        end
    end
    for _, space in ipairs(spaces) do
        for _, field in ipairs(space.fields) do
            is_reserved[field.type] = true
        end
    end
    for field_type in pairs(is_reserved) do
        reserve(field_type)
    end
    for space_name in pairs(declared) do
        for _, field_name in ipairs(RESERVED_FIELDS) do
            owners[tostring(space_name) .. '.' .. field_name] = 'the gateway'
        end
    end
    return owners
end

-- Returns the lines that give a space other names in place of those that `owners` has.
local function suggest_names(space, owners)
    local claims = names.list_claims(space)
    local row_type, one, many = unpack(claims.own)
    local needs_singular = owners[row_type] ~= nil or owners[one] ~= nil
    -- With another singular, the default plural is the name of the space.
    local needs_plural = owners[many] ~= nil or claims.has_other_plural

    local lines = {}
    if needs_singular then
        table.insert(lines, ('`singular: %s_row`'):format(claims.stem))
    end
    if needs_plural then
        table.insert(lines, ('`plural: %s_rows`'):format(claims.stem))
    end
    return table.concat(lines, ' and ')
end

-- Reports references to unknown spaces, and conflicts of GraphQL names. `declared` has all spaces by name, including invalid ones.
function names.check(spaces, declared, report)
    local owners, has_composite_key = reserved_names(spaces, declared), {}
    local function take(name, path, remedy)
        local owner = owners[name]
        if owner ~= nil then
            report(path, ('the name %s in GraphQL is taken by %s; use another name, such as %s'):format(name, owner, remedy))
            return false
        end
        owners[name] = path
        return true
    end
    for _, space in ipairs(spaces) do
        has_composite_key[space.name] = #space.key > 1
        local path = 'spaces.' .. space.name
        local remedy = suggest_names(space, owners)
        for _, name in ipairs(names.list_claims(space).own) do
            if not take(name, path, remedy) then
                break
            end
        end
    end
    for _, space in ipairs(spaces) do
        for _, claim in ipairs(names.list_claims(space).of_fields) do
            take(claim.name, claim.path, claim.remedy)
        end
    end
    for _, space in ipairs(spaces) do
        for _, claim in ipairs(names.list_claims(space).of_references) do
            if declared[claim.target] == nil then
                report(claim.path .. '.references', 'there is no space ' .. claim.target)
            elseif has_composite_key[claim.target] then
                report(claim.path .. '.references', ('the key of %s must be a single field'):format(claim.target))
            elseif claim.name == nil then
                report(claim.path .. '.name', 'must end in _id: it refers to a space')
            else
                take(claim.name, claim.path, claim.remedy)
                take(claim.inverse_name, claim.inverse_path, claim.inverse_remedy)
            end
        end
    end
end

return names
