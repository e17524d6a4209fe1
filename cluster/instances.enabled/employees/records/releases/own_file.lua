-- The declaration in the config.yaml of this node: {given, hash, loaded_at}. `loaded_at` is monotonic.
local fiber = require('fiber')
local hash = require('records.declaration.hash')

local own_file = {}

function own_file.configure(given)
    local next_hash = hash.of(given)
    if next_hash ~= own_file.hash then
        own_file.hash, own_file.loaded_at = next_hash, fiber.clock()
    end
    own_file.given = given
end

return own_file
