-- Remembers the keys with `without_overlaps` whose stored rows overlap: see constraints/ranges.lua. The marks are replicated, so a new
-- leader knows them before it has read the rows.
local fun = require('fun')
local leadership = require('replicaset.leadership')

local overlap_marks = {}

-- Of a row in _schema: {KEY, list of marks}. The row exists only while there are marks.
local KEY = 'records_overlaps'

---@param key ConditionalKey
local function name_mark(space, key)
    return ('%s %s'):format(space.name, key.signature)
end

---@return string[]
local function read_marks()
    local row = box.space._schema:get(KEY)
    return row and row[2] or {}
end

---@param marks string[]
local function store_marks(marks)
    box.begin({is_sync = leadership.has_synchronous_spaces() or nil})
    if #marks == 0 then
        box.space._schema:delete(KEY)
    else
        box.space._schema:replace({KEY, marks})
    end
    leadership.commit()
end

---@param is_kept fun(mark: string): boolean
local function keep_marks(is_kept)
    local marks = read_marks()
    local kept = fun.filter(is_kept, marks):totable()
    if #kept < #marks then
        store_marks(kept)
    end
end

--- True if stored rows are known to violate a key.
---@param key ConditionalKey
function overlap_marks.has(space, key)
    local row = box.space._schema:get(KEY)
    return row ~= nil and fun.index(name_mark(space, key), row[2]) ~= nil
end

--- Notes that stored rows violate a key, on the leader.
---@param key ConditionalKey
function overlap_marks.add(space, key)
    if not overlap_marks.has(space, key) then
        store_marks({name_mark(space, key), unpack(read_marks())})
    end
end

--- Notes that no rows violate a key, on the leader.
---@param key ConditionalKey
function overlap_marks.remove(space, key)
    keep_marks(function(mark) return mark ~= name_mark(space, key) end)
end

--- Removes the marks of the keys that are no longer declared, on the leader.
---@param declared table<string, BoundSpace>
function overlap_marks.remove_undeclared(declared)
    local is_declared = {}
    for _, space in pairs(declared) do
        for _, key in ipairs(space.conditional_keys) do
            is_declared[name_mark(space, key)] = true
        end
    end
    keep_marks(function(mark) return is_declared[mark] == true end)
end

return overlap_marks
