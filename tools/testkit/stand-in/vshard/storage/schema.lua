-- The version of the schema is the number of fields in `_bucket`.
local consts = require('vshard.consts')

return {
    latest_version = consts.VERSION >= '0.1.41' and 4 or 3,
    current_version = function() return #box.space._bucket:format() end,
}
