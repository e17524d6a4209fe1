-- Runs the statements of a logged transaction again. Changes of the schema are statements too, on system spaces.
local ffi = require('ffi')

local statements = {}

-- Each commit waits for the log of this process, so many transactions are committed as one.
local MAX_BATCH_SIZE = 1000

-- The members of the replica set, and the logs that are kept for them. A restore replaces all of them.
local IS_SKIPPED = {_cluster = true, _gc_consumers = true}

-- Positions in an operation of an update, such as {'=', field, value} or {':', field, offset, length, text}.
local OPERATOR = 1
local FIELD = 2
local VALUE = 3
local SPLICE_OFFSET = 3

-- Lua counts fields and characters from 1, and most connectors from 0. Negative numbers count from the end in both.
-- The operations stay a tuple, because Lua values would lose types, such as that of the double 1.0.
local function count_from_one(operations, index_base)
    if index_base == 1 then
        return operations
    end
    local increments = {}
    for i, operation in operations:pairs() do
        local positions = operation[OPERATOR] == ':' and {FIELD, SPLICE_OFFSET} or {FIELD}
        for _, position in ipairs(positions) do
            if type(operation[position]) == 'number' and operation[position] >= 0 then
                table.insert(increments, {'+', ('[%d][%d]'):format(i, position), 1})
            end
        end
    end
    return operations:update(increments)
end

-- Returns the entry of a format by its position or name, or nil.
local function find_field(format, position_or_name)
    for position, field in ipairs(format) do
        if position_or_name == position or position_or_name == field.name then
            return field
        end
    end
    return nil
end

-- The reader of logs returns the operations of an upsert as Lua values. There, the double 1.0 has become an integer, which a field of
-- the type `double` would refuse.
local function read_upsert_operations(space, body)
    local operations = count_from_one(box.tuple.new(body.operations), body.index_base):totable()
    local format = space:format()
    for _, operation in ipairs(operations) do
        local field = find_field(format, operation[FIELD])
        if operation[OPERATOR] == '=' and type(operation[VALUE]) == 'number' and field ~= nil and field.type == 'double' then
            operation[VALUE] = ffi.cast('double', operation[VALUE])
        end
    end
    return operations
end

-- The key of a statement can be one of a secondary index: in a removal from vinyl, and if the statement has found no row.
local function get_index(space, body)
    return space.index[body.index_id or 0]
end

-- By the type of an entry of the log. Neither memtx nor vinyl accepts INSERT_ARROW. A truncation is a write to `_truncate`.
local RUN_BY_TYPE = {
    INSERT = function(space, body) space:insert(body.tuple) end,
    REPLACE = function(space, body) space:replace(body.tuple) end,
    DELETE = function(space, body) get_index(space, body):delete(body.key) end,
    UPDATE = function(space, body) get_index(space, body):update(body.key, count_from_one(body.tuple, body.index_base)) end,
    UPSERT = function(space, body) space:upsert(body.tuple, read_upsert_operations(space, body)) end,
    DELETE_RANGE = function(space, body) get_index(space, body):delete_range(body.begin_key, body.end_key) end,
}

-- True if an entry of the log is a statement that run() can repeat.
---@param entry_type string|integer A number if this release of Tarantool does not know the type.
function statements.can_run(entry_type)
    return RUN_BY_TYPE[entry_type] ~= nil
end

local function run_row(row)
    local space = box.space[row.BODY.space_id]
    if IS_SKIPPED[space.name] then
        return
    end
    -- The log already has the writes of triggers that are stored in the schema.
    if space.id > box.schema.SYSTEM_ID_MAX then
        space:run_triggers(false)
    end
    RUN_BY_TYPE[row.HEADER.type](space, row.BODY)
end

-- True if a transaction writes only ordinary rows in memtx. Others can yield, or must be the first statement of a transaction.
---@param transaction LoggedTransaction
local function can_join_batch(transaction)
    for _, row in ipairs(transaction.rows) do
        local space = box.space[row.BODY.space_id]
        if space == nil or space.id <= box.schema.SYSTEM_ID_MAX or space.engine ~= 'memtx' then
            return false
        end
    end
    return true
end

local function is_vinyl(row)
    return box.space[row.BODY.space_id].engine == 'vinyl'
end

-- The number of statements since the last commit.
local batch_size = 0

-- Commits what statements.run() has left open.
function statements.commit()
    if box.is_in_txn() then
        box.commit()
    end
    batch_size = 0
end

-- Runs a transaction, together with its neighbors if possible. The batches depend only on the transactions, so each host arrives at
-- the same position in its log.
---@param transaction LoggedTransaction
function statements.run(transaction)
    local is_alone = not can_join_batch(transaction)
    if is_alone then
        statements.commit()
    end

    if not box.is_in_txn() then
        box.begin()
    end
    local was_vinyl = is_vinyl(transaction.rows[1])
    for _, row in ipairs(transaction.rows) do
        -- Newer versions of Tarantool mix the engines in a transaction, but only with MVCC. Nobody sees the state between these parts.
        if is_vinyl(row) ~= was_vinyl then
            was_vinyl = not was_vinyl
            box.commit()
            box.begin()
        end
        run_row(row)
    end
    batch_size = batch_size + #transaction.rows

    if is_alone or batch_size >= MAX_BATCH_SIZE then
        statements.commit()
    end
end

return statements
