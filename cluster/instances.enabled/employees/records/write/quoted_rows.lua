-- The stored result of custom code can quote, in any form, each row that the code has read or written. So the outcome lists these rows,
-- and an erasure of one of them drops the whole result.
local digest = require('digest')
local history = require('records.changes.history')
local wire = require('records.values.wire')

local quoted_rows = {}

--- The checksums of the ids, by the stored name of their space. True stands for all rows. A collision only drops one more result.
---@alias QuotedRows table<string, integer[]|true>

local function add_id(quoted, space, id)
    local checksums = quoted[space.name] or {}
    local key = history.encode_id(space, id)
    if checksums == true or key == nil then
        quoted[space.name] = true
        return
    end
    table.insert(checksums, digest.crc32(key))
    quoted[space.name] = checksums
end

---@param read_rows table<string, any[]|true> Ids by the declared name of their space.
---@return QuotedRows
function quoted_rows.collect(read_rows, catalog)
    local quoted = {}
    for name, ids in pairs(read_rows) do
        local stored_name = catalog.stored_names[name] or name
        -- The code can have read a space of another shard.
        local space = catalog.served[stored_name] or catalog.declared[stored_name]
        if ids == true or space == nil then
            quoted[stored_name] = true
        else
            for _, id in ipairs(ids) do
                add_id(quoted, space, id)
            end
        end
    end
    return quoted
end

--- Returns the id of a row of a reply: one value, or a list for a key of several fields.
function quoted_rows.extract_id(space, sent_row)
    local row = wire.parse_row(space, sent_row)
    local parts = {}
    for i, field in ipairs(space.key) do
        parts[i] = row[field.number]
    end
    if #space.key > 1 then
        return parts
    end
    return parts[1]
end

---@param quoted QuotedRows
---@param ids any[] The id of each target's row, as in a reply.
function quoted_rows.add_written(quoted, targets, ids)
    for i, target in ipairs(targets) do
        add_id(quoted, target.space, ids[i])
    end
end

--- True if a stored reply can quote any row of a space.
function quoted_rows.include_space(reply, space)
    return reply.quoted_rows ~= nil and reply.quoted_rows[space.name] ~= nil
end

--- Returns a function that tells whether a stored reply can quote one of these rows.
---@param is_wanted table<string, true> A set of results of history.encode_id().
function quoted_rows.new_matcher(space, is_wanted)
    local is_wanted_checksum = {}
    for key in pairs(is_wanted) do
        is_wanted_checksum[digest.crc32(key)] = true
    end
    return function(reply)
        local checksums = reply.quoted_rows and reply.quoted_rows[space.name]
        if checksums == true then
            return true
        end
        for _, checksum in ipairs(checksums or {}) do
            if is_wanted_checksum[checksum] then
                return true
            end
        end
        return false
    end
end

return quoted_rows
