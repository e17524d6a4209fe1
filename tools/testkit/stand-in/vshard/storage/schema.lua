-- A stand-in for vshard.storage.schema in tests. records/catalog/vshard.lua compares the two versions to see whether the stored schema
-- is up to date. Here, a version is the number of fields in `_bucket`: 4 from vshard 0.1.41 on, and 3 before.
local consts = require('vshard.consts')

return {
    latest_version = consts.VERSION >= '0.1.41' and 4 or 3,
    current_version = function() return #box.space._bucket:format() end,
}
