-- The presets of a write are the values that the gateway has filled in from the claims of a token. They are stored in the
-- outcome, not in its fingerprint, so the outcomes of versions that do not know them still replay.
local presets = {}

---@alias Presets table<string, string> a hash of the value, by the name of its claim

-- True if a retry has another value for a claim than the first attempt had. The attempts of a custom mutation can use
-- different claims, so only those of both are compared.
---@param stored Presets|nil
---@param given Presets|nil
---@return boolean
function presets.differ(stored, given)
    if stored == nil or given == nil then
        return false
    end
    for claim, hash in pairs(given) do
        if stored[claim] ~= nil and stored[claim] ~= hash then
            return true
        end
    end
    return false
end

return presets
