-- Replaces a space with its complete copy, in the open transaction. See rebuild.lua. Tarantool reads no row for this.
local copy = require('records.rebuild.copy')
local space_identity = require('records.catalog.space_identity')
local target = require('records.rebuild.target')
local vshard = require('records.catalog.vshard')

local function copy_privileges(source, space)
    for _, grant in ipairs(box.space._priv.index.object:select({'space', source.id})) do
        box.space._priv:replace(grant:update({{'=', 'object_id', space.id}}))
    end
end

local function move_sequence(source, space)
    local attachment = box.space._space_sequence:get(source.id)
    if attachment ~= nil then
        box.space._space_sequence:delete(source.id)
        box.space._space_sequence:insert(attachment:update({{'=', 'id', space.id}}))
    end
end

---@param order RebuildOrder
local function swap(order)
    local source = box.space[order.space_name]
    local space = box.space[copy.NAME]
    -- The triggers of another program can make the mirror miss a write: docs/features.md.
    if source:len() ~= space:len() then
        error(('the space has %d rows, but its copy has %d'):format(source:len(), space:len()), 0)
    end

    local format = target.build_format(order)
    format[1].rebuilt_from = space_identity.read(source)
    copy_privileges(source, space)
    move_sequence(source, space)
    source:drop()

    box.space._space:update(space.id, {{'=', 'name', order.space_name}, {'=', 'format', format}})
    local bucket_index = box.space[order.space_name].index[target.BUCKET_INDEX]
    if bucket_index ~= nil then
        bucket_index:rename(vshard.index_name())
    end
    copy.drop_state()
end

return swap
