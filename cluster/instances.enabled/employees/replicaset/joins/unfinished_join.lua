-- Lets a node restart in the middle of learner.lua (Tarantool 3).
--
-- The first snapshot of a learner lacks the name of the node, and Tarantool's configuration refuses such a snapshot. The data must
-- not be discarded, because the node may have confirmed writes since. So a marker file has the name until a snapshot has it.
local fibers = require('replicaset.fibers')
local files = require('replicaset.files')
local fio = require('fio')
local log = require('log')
local private_interfaces = require('replicaset.private_interfaces')
local xlog = require('xlog')

local snapshot_reader = private_interfaces.get('internal.config.utils.snapshot')
local instance_name = private_interfaces.get('config._instance_name')

local unfinished_join = {}

-- False if this version of Tarantool reads the names of a snapshot in an unknown way.
unfinished_join.CAN_RESUME = snapshot_reader ~= nil and instance_name ~= nil

local CLUSTER_ID = 320

---@class JoinProgress
---@field uuid string
---@field id integer? nil until the node has stored its registration
---@field has_name boolean

---@param directory string the directory of the snapshots
---@param name string the name of this node
---@return string
local function get_marker_path(directory, name)
    return fio.pathjoin(directory, name .. '.joining')
end

---@param directory string
---@param name string?
---@return boolean
function unfinished_join.is_marked(directory, name)
    return name ~= nil and fio.path.exists(get_marker_path(directory, name))
end

---@param path string
---@param content string
local function write_marker(path, content)
    local file = assert(fio.open(path, {'O_WRONLY', 'O_CREAT', 'O_TRUNC'}, tonumber('644', 8)))
    assert(file:write(content))
    assert(file:fsync())
    file:close()
end

-- Must be called before the first snapshot.
---@param directory string
---@param name string
function unfinished_join.mark(directory, name)
    write_marker(get_marker_path(directory, name), '')
end

-- Makes every later start with this data fail with `reason`.
---@param directory string
---@param name string
---@param reason string
function unfinished_join.abandon(directory, name, reason)
    write_marker(get_marker_path(directory, name), reason)
end

---@param directory string
---@param name string
function unfinished_join.refuse_if_abandoned(directory, name)
    local file = assert(fio.open(get_marker_path(directory, name), {'O_RDONLY'}))
    local reason = file:read()
    file:close()
    if reason ~= '' then
        error(reason, 0)
    end
end

-- Takes a snapshot in the background, and removes the marker. After a failure the marker stays, and the next start tries again.
---@param directory string
---@param name string
function unfinished_join.finish(directory, name)
    fibers.start('unfinished_join', function()
        local is_saved, err = pcall(box.snapshot)
        if is_saved then
            fio.unlink(get_marker_path(directory, name))
        else
            log.warn('No snapshot was taken after the join: %s', err)
        end
    end)
end

-- Makes Tarantool's configuration take the name from the marker. Must be called before it reads config.yaml.
function unfinished_join.accept_snapshot()
    if not unfinished_join.CAN_RESUME then
        return
    end
    local get_names = snapshot_reader.get_names
    snapshot_reader.get_names = function(path, ...)
        local names = get_names(path, ...)
        if names.instance_name == nil and unfinished_join.is_marked(fio.dirname(path), instance_name) then
            names.instance_name = instance_name
            names.peers[instance_name] = names.instance_uuid
        end
        return names
    end
end

-- Updates `progress` with a statement on `_cluster`, whose rows are {id, uuid, name}.
---@param progress JoinProgress
---@param statement table an entry of xlog.pairs()
local function apply_statement(progress, statement)
    local body = statement.BODY
    if body.key == nil then
        if body.tuple[2] == progress.uuid then
            progress.id = body.tuple[1]
            progress.has_name = body.tuple[3] ~= nil
        end
    elseif statement.HEADER.type == 'UPDATE' and body.key[1] == progress.id then
        progress.has_name = true
    end
end

-- Reads from the files how far the join has come. The first box.cfg() needs that: it fails if its options contradict the data.
---@param directories DataDirectories
---@return JoinProgress
function unfinished_join.read_progress(directories)
    if not unfinished_join.CAN_RESUME then
        error('This Tarantool cannot resume the join of this node. Let the join end with the Tarantool that has begun it', 0)
    end
    local snapshots = files.find(directories.snapshots, '*.snap')
    local snapshot = snapshots[#snapshots]
    local progress = {uuid = tostring(snapshot_reader.get_names(snapshot).instance_uuid), has_name = false}

    -- A snapshot begins with the system spaces, in the order of their ids.
    for _, statement in xlog.pairs(snapshot) do
        local space_id = statement.BODY.space_id or 0
        if space_id == CLUSTER_ID then
            apply_statement(progress, statement)
        elseif space_id > CLUSTER_ID then
            break
        end
    end
    for _, path in ipairs(files.find(directories.logs, '*.xlog')) do
        for _, statement in xlog.pairs(path) do
            if progress.has_name then
                return progress
            end
            if statement.BODY ~= nil and statement.BODY.space_id == CLUSTER_ID then
                apply_statement(progress, statement)
            end
        end
    end
    return progress
end

return unfinished_join
