-- The mark is a row in `_schema` that `employee-gateway archive` has the leader replace every second. It puts the leader's clock into
-- the log, which dates the transactions around it. It also tells all nodes how far the archive has come.
local archive_mark = {
    KEY = 'records_archive',
    -- The row of `_schema` in which a restore leaves its id, so that no archive takes the restored data for the original.
    ORIGIN_KEY = 'records_restored_from',
}

---@class ArchiveMark Times are microseconds since 1970, by the clock of the leader.
---@field at integer When the mark was written.
---@field archived_until integer The time of the newest mark in the archive. Until the archive has one, the time of the first mark.
---@field declaration string The hash of the spaces that the leader served.
---@field gap {count: integer, from: string, to: string}? How many periods the archive cannot restore, and the newest of them.

-- Returns nil if the cluster has no archive.
---@return ArchiveMark?
function archive_mark.read()
    local row = box.space._schema:get(archive_mark.KEY)
    return row and row[2]
end

return archive_mark
