-- A memo is all that a node has computed or found out about one parsed space. It is a part of that space, and so ends with the last
-- declaration that has the space. catalog/spaces.lua explains what else a node remembers.
local memos = {}

--- The bound and served copies of a parsed space share its memo. The keys of the maps are declared fields, unless noted.
---@class Memo
---@field binding KeptBinding? Of catalog/bound_spaces.lua.
---@field do_rows_fit boolean? Whether sampled rows fit the sharding key (catalog/samples.lua). Nil while the space is empty.
---@field values_valid_in table<table, integer|false> The term in which all rows had declared `values` (schema/enums.lua).
---@field keys_valid_in table<string, integer> By the signature of a key: the term in which it held (schema/conditional_duplicates.lua).

---@return Memo
function memos.new()
    return {values_valid_in = {}, keys_valid_in = {}}
end

return memos
