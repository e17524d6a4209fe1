-- Links the change logs of two shards when a bucket moves, in the transactions that change `_bucket`:
--
--   sending    the sender stores a handover in the bucket: where the changes of the bucket end in its log
--   sent       the sender links to the receiver, so that no subscriber overlooks that shard
--   received   the receiver links to the numbers of the handover, so that the changes of a row stay in order
local internal_spaces = require('records.storage.internal_spaces')
local log = require('records.changes.log')
local vshard = require('records.catalog.vshard')

local moves = {}

-- {bucket, sender, {space -> number}}
local HANDOVERS = 'records.handovers'
-- Entries. Subscribers that are further behind on the sender wait for it, even if the bucket has not changed.
local MAX_SEARCHED = 200

local HAS_LEFT = {sent = true, garbage = true}

function moves.ensure()
    if vshard.is_on() then
        local space = internal_spaces.create(HANDOVERS)
        internal_spaces.extend_format(space, {{name = 'bucket_id', type = 'unsigned'}})
        space:create_index(vshard.index_name(), {parts = {'bucket_id'}, if_not_exists = true})
    end
end

-- A number after which the log has nothing about a bucket. The lower it is, the less a sender that fails delays the receiver.
local function last_number(name, bucket)
    local index = box.space[name] and box.space[name].index[vshard.index_name()]
    local number = 0
    for _, entry in log.index():pairs(name, {iterator = 'REQ'}):take(MAX_SEARCHED) do
        number = entry.number
        local row = entry.kind == 'change' and entry[entry[6] ~= nil and 6 or 5]
        local its_bucket = entry.kind == 'link' and entry[6] or (type(row) == 'table' and index and row[index.parts[1].fieldno])
        if type(its_bucket) ~= 'number' or its_bucket == bucket then
            break
        end
    end
    return number
end

local function hand_over(bucket, names)
    local numbers = {}
    for _, name in ipairs(names) do
        numbers[name] = last_number(name, bucket)
    end
    box.space[HANDOVERS]:replace({bucket, vshard.shard_name(), numbers})
end

local function link_to_receiver(bucket, receiver, names, link)
    local is_drained = box.space._bucket:pairs():all(function(row) return HAS_LEFT[row[2]] or row[2] == 'receiving' end)
    for _, name in ipairs(names) do
        link(name, {receiver, 0}, bucket)
        if is_drained then
            -- New cursors lack this shard. If it gets buckets again, they must not begin with its old changes.
            log.index():delete({name, 1})
        end
    end
end

local function link_to_sender(bucket, link)
    local handover = box.space[HANDOVERS]:delete(bucket)
    for name, number in pairs(handover and handover[3] or {}) do
        link(name, {handover[2], number}, bucket)
    end
end

-- `previous` and `row` are tuples of `_bucket`. `names` are those of the sharded spaces. `link` is like log.append_link().
function moves.record(previous, row, names, link)
    local bucket, before, state = row[1], previous[2], row[2]
    if state == 'sending' then
        hand_over(bucket, names)
    elseif before == 'sending' and HAS_LEFT[state] then
        link_to_receiver(bucket, previous[3], names, link)
    elseif before == 'receiving' and state == 'active' and previous[3] ~= nil then
        link_to_sender(bucket, link)
    end
end

return moves
