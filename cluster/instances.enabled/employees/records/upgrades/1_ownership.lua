-- Releases up to 0.3.0 neither claim their spaces (catalog/ownership.lua) nor record the sequence of each (write/ids.lua). They leave
-- only a sequence that is named after the singular of the space, and a mark for its initial rows.
local ids = require('records.write.ids')
local ownership = require('records.catalog.ownership')
local spaces = require('records.catalog.spaces')

local upgrade = {name = 'claim the spaces and their sequences'}

---@class StoredSpace
---@field name string
---@field singular string
---@field existing boolean? As declared.
---@field has_serial_ids boolean? Nil for a space that is not declared.

-- By the rules of those releases: movies -> movy.
local function guess_singular(name)
    if name:match('[^aeiou]ies$') then
        return name:sub(1, -4) .. 'y'
    elseif name:match('sses$') or name:match('xes$') or name:match('[cs]hes$') then
        return name:sub(1, -3)
    end
    return (name:gsub('s$', ''))
end

local function has_mark(name, suffix)
    return box.space._schema:get(name .. suffix) ~= nil
end

--- Returns the names of the sequences that are recorded for any space, as a set.
local function list_recorded_sequences()
    local is_recorded = {}
    for _, row in box.space._schema:pairs() do
        if row[1]:endswith('_sequence') then
            is_recorded[row[2]] = true
        end
    end
    return is_recorded
end

---@param space StoredSpace
---@return string?
local function find_sequence(space)
    return ownership.sequence_of(space) or ownership.sequence_of({singular = guess_singular(space.name)})
end

---@param space StoredSpace
local function is_unclaimed(space)
    local stored = box.space[space.name]
    return stored ~= nil and stored.engine == 'memtx' and space.existing ~= true and not ownership.is_claimed(space.name)
end

---@param space StoredSpace
local function has_marks(space)
    return has_mark(space.name, '_sequence') or has_mark(space.name, '_sample')
end

--- Returns the unclaimed spaces of this project that are declared, under their stored names.
---@return StoredSpace[]
local function list_declared(parsed)
    local found = {}
    for _, declared in pairs(parsed) do
        local name = box.space[declared.name] == nil and declared.renamed_from or declared.name
        local space = {name = name, singular = declared.singular, existing = declared.existing, has_serial_ids = declared.key[1].is_serial}
        if is_unclaimed(space) and (space.existing == false or has_marks(space) or find_sequence(space) ~= nil) then
            table.insert(found, space)
        end
    end
    return found
end

--- Returns the other unclaimed spaces of this project. A sequence that another space uses proves nothing.
---@return StoredSpace[]
local function list_hidden(parsed)
    local found = {}
    local is_recorded = list_recorded_sequences()
    for _, row in box.space._space:pairs(box.schema.SYSTEM_ID_MAX, {iterator = 'GT'}) do
        local space = {name = row.name, singular = guess_singular(row.name)}
        local sequence = find_sequence(space)
        local has_own_sequence = sequence ~= nil and not is_recorded[sequence]
        local is_hidden = parsed[row.name] == nil and not ownership.is_internal(row.name)
        if is_hidden and is_unclaimed(space) and (has_marks(space) or has_own_sequence) then
            table.insert(found, space)
        end
    end
    return found
end

--- Returns the highest value of the sequences that belong to no space. A change of `singular` has left such a sequence behind.
---@param unclaimed StoredSpace[]
local function find_last_abandoned_id(unclaimed)
    local is_used = list_recorded_sequences()
    for _, space in ipairs(unclaimed) do
        is_used[find_sequence(space) or ''] = true
    end

    local last = 0
    for _, stored in box.space._sequence_data:pairs() do
        local sequence = box.space._sequence:get(stored.id)
        if sequence ~= nil and ownership.is_own_sequence(sequence) and not is_used[sequence.name] then
            last = math.max(last, tonumber(stored.value))
        end
    end
    return last
end

---@param unclaimed StoredSpace[]
local function claim_all(unclaimed)
    local last_abandoned_id = find_last_abandoned_id(unclaimed)
    for _, space in ipairs(unclaimed) do
        local sequence = find_sequence(space)
        if sequence ~= nil then
            ids.ensure(space, {sequence = sequence})
        elseif space.has_serial_ids then
            ids.ensure(space, {after = last_abandoned_id})
        end
        -- Last, so that the next leader completes a space.
        ownership.claim(space.name)
    end
end

--- A restore calls this too, before it compares a backup with config.yaml.
---@param parsed table<string, table> The declared spaces.
function upgrade.claim_spaces(parsed)
    claim_all(list_declared(parsed))
    claim_all(list_hidden(parsed))
end

function upgrade.run()
    upgrade.claim_spaces(spaces.parsed)
    spaces.invalidate()
end

-- An unclaimed space would count as that of another program.
function upgrade.is_urgent()
    for _, space in ipairs(list_declared(spaces.parsed)) do
        if space.existing == nil then
            return true
        end
    end
    return false
end

return upgrade
