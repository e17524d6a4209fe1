-- Runs a step of a command for src/operator/node-steps.ts. Only an operator can call it: it is no stored function.
local json = require('json')
local leadership = require('replicaset.leadership')

local steps = {}

local encoder = json.new()
encoder.cfg({encode_number_precision = 17})

-- Makes a step that other nodes refuse, so that the command repeats it on the leader.
function steps.on_leader(step)
    return function(argument)
        return leadership.may_write() and step(argument) or error(leadership.NOT_LEADER, 0)
    end
end

-- `name` is `module.function`, of this folder. Takes an argument, and returns {result} or {refusal}. Both are JSON in
-- hexadecimal, which a console leaves unchanged.
function steps.run(name, argument)
    local module, step = name:match('^(.+)%.(.+)$')
    local done, result = pcall(require('records.operator.' .. module)[step], json.decode(argument:fromhex()))
    return 'reply_' .. encoder.encode(done and {result = result or box.NULL} or {refusal = tostring(result)}):hex()
end

return steps
