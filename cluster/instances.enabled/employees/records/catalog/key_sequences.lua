-- The sequence that another program has attached to the primary index of its space. Without it, a new row must bring its id.
local problems = require('records.declaration.problems')

local key_sequences = {}

--- True if the sequence of the primary index fills a field. The sequences of two shards would give the same ids.
function key_sequences.generates(space, field)
    local primary = box.space[space.name].index[0]
    return space.sharding_key == nil and primary.sequence_id ~= nil and primary.sequence_fieldno == field.number
end

--- Returns the Lua statement that attaches a sequence, or nil if the space has one or could not use it.
function key_sequences.find_missing(space)
    local field = space.key[1]
    local is_own_integer = field.type.number_kind == 'integer' and field.references == nil
    local can_use_sequence = #space.key == 1 and space.sharding_key == nil and is_own_integer
    if not can_use_sequence or space.has_serial_ids or key_sequences.generates(space, field) then
        return nil
    end
    local primary = box.space[space.name].index[0]
    local start = primary.type == 'TREE' and ('(s.index[0]:max() or {[%d] = 0})[%d] + 1'):format(field.number, field.number)
        or ('s:pairs():reduce(function(last, row) return math.max(last, row[%d]) end, 0) + 1'):format(field.number)
    return ("local s = %s s.index[0]:alter({sequence = box.schema.sequence.create('%s_seq', {start = %s}).id})")
        :format(problems.in_lua(space), space.name, start)
end

return key_sequences
