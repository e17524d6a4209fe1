-- The first stage of a release, in which the leader adds what gateways with the new declaration need. With many rows, it takes minutes.
local row_progress = require('records.storage.row_progress')
local schema = require('records.schema.schema')
local word_backlog = require('records.storage.word_backlog')

local preparation = {}

--- True if the leader has made all additions to the schema that it can make. The full-text indexes must be filled too, because gateways
--- begin to search as soon as they have the new declaration.
function preparation.is_done()
    return schema.is_ensured() and not word_backlog.is_filling()
end

--- True while this node works through rows for the additions. Gateways then rightly have the former declaration.
function preparation.is_advancing()
    return row_progress.has_grown_recently() and not preparation.is_done()
end

return preparation
