-- Releases before 0.5.0 do not update the word indexes. So each leader of a later release up to 0.10.0 stores its election term. If
-- another node has led since, the indexes can lack rows.
local leadership = require('replicaset.leadership')
local word_indexes = require('records.catalog.word_indexes')

local upgrade = {name = 'refill the word indexes that have missed writes'}

-- Of a row in `_schema`: {TERM_KEY, term}.
local TERM_KEY = 'records_words_term'

local function has_missed_writes()
    local row = box.space._schema:get(TERM_KEY)
    local is_current = row ~= nil and leadership.is_latest_or_predecessor(row[2])
    return not is_current and #word_indexes.names() > 0
end

-- storage/word_backlog.lua then indexes all rows again. The entries of former words stay, and only find candidates.
function upgrade.run()
    if not has_missed_writes() then
        return
    end
    box.begin({is_sync = true})
    for _, name in ipairs(word_indexes.names()) do
        word_indexes.mark_incomplete(name)
    end
    leadership.commit()
end

upgrade.is_urgent = has_missed_writes

return upgrade
