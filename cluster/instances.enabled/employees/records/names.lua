-- The names that declared spaces have in GraphQL, as in src/records/names.ts. Here they are only checked: a node refuses a declaration
-- that no gateway can serve.
local types = require('records.types')

local names = {}

-- The names that the gateway uses itself, besides the scalars and their filters.
local BUILT_IN = {
    'ClusterNode', 'Consistency', 'LeadershipChange', 'LeadershipChangeKind', 'Mutation', 'NodeRole', 'OrderDirection',
    'PageInfo', 'Query', 'ReadOptions', 'ReplicationLink', 'ReplicationStream', 'Subscription', 'Topology',
    'Query.topology', 'Query.leadershipHistory',
}
-- Used by the primary key, by the inputs of mutations, and by every JavaScript object.
local RESERVED_FIELDS = {
    'id', 'expected', 'idempotencyKey', 'constructor', 'hasOwnProperty', 'isPrototypeOf', 'propertyIsEnumerable', 'toLocaleString',
    'toString', 'valueOf',
}

-- department_id -> departmentId
local function camel(name)
    return (name:gsub('_(%w)', string.upper))
end

-- office_room -> OfficeRoom
local function pascal(name)
    return (camel(name):gsub('^%l', string.upper))
end

-- Pairs of a plural ending and its singular; the first match is used. ^ is the start of a word. src/records/names.ts has the same list.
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

-- The types and queries of a space.
local function names_of(space)
    local one, many = pascal(space.singular), pascal(space.name)
    return {
        one, one .. 'Connection', one .. 'Edge', one .. 'Filter', one .. 'Order', one .. 'OrderField',
        'New' .. one .. 'Input', 'Expected' .. one .. 'Input', 'Add' .. one .. 'Input', 'Update' .. one .. 'Input',
        'Remove' .. one .. 'Input', 'Add' .. many .. 'Input', 'Add' .. one .. 'Payload', 'Update' .. one .. 'Payload',
        'Remove' .. one .. 'Payload', 'Add' .. many .. 'Payload', 'Query.' .. camel(space.singular), 'Query.' .. camel(space.name),
    }
end

-- {name -> 'the gateway'}. `declared` has the names of all spaces.
local function reserved_names(declared)
    local owners = {}
    for _, name in ipairs(BUILT_IN) do
        owners[name] = 'the gateway'
    end
    for _, field_type in pairs(types) do
        for _, name in ipairs(field_type.scalars) do
            owners[name], owners[name .. 'Filter'], owners['Nullable' .. name .. 'Filter'] = 'the gateway', 'the gateway', 'the gateway'
        end
    end
    for space_name in pairs(declared) do
        for _, field_name in ipairs(RESERVED_FIELDS) do
            owners[space_name .. '.' .. field_name] = 'the gateway'
        end
    end
    return owners
end

local function path_of(space, field)
    return ('spaces.%s.fields[%d]'):format(space.name, field.number - 1)
end

-- Reports references to unknown spaces, and conflicts of GraphQL names. `declared` has all spaces by name, including invalid ones.
function names.check(spaces, declared, report)
    local owners = reserved_names(declared)
    local function take(name, path)
        local owner = owners[name]
        report(path, owner and ('the name %s in GraphQL is taken by %s; use another name'):format(name, owner))
        owners[name] = owner or path
        return owner == nil
    end
    for _, space in ipairs(spaces) do
        for _, name in ipairs(names_of(space)) do
            if not take(name, 'spaces.' .. space.name) then
                break
            end
        end
    end
    for _, space in ipairs(spaces) do
        for _, field in ipairs(space.fields) do
            if field.number > 1 or field.name ~= 'id' then
                take(space.name .. '.' .. camel(field.name), path_of(space, field))
            end
        end
    end
    for _, space in ipairs(spaces) do
        -- A second reference to the same space gets a longer name for its reverse.
        local seen = {}
        for _, field in ipairs(space.fields) do
            local target, relation, path = field.references, field.name:match('^(.+)_id$'), path_of(space, field)
            if target ~= nil and declared[target] == nil then
                report(path .. '.references', 'there is no space ' .. target)
            elseif target ~= nil then
                report(path .. '.name', relation == nil and 'must end in _id: it refers to a space')
                if relation ~= nil then
                    take(space.name .. '.' .. camel(relation), path)
                    take(target .. '.' .. camel(space.name) .. (seen[target] and 'By' .. pascal(relation) or ''), path)
                end
                seen[target] = true
            end
        end
    end
end

return names
