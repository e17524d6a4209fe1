-- The mark is a row in `_schema` that `employee-gateway archive` has the leader replace every second. It puts the leader's clock into
-- the log, which dates the transactions around it. It also tells all nodes how far the archive has come.
local archive_mark = {
    KEY = 'records_archive',
    -- The row of `_schema` in which a restore leaves its id, so that no archive takes the restored data for the original.
    ORIGIN_KEY = 'records_restored_from',
    -- The row of `_schema` that `archive --retire` leaves, so that the archive does not count as missing.
    RETIRED_KEY = 'records_archive_retired',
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

-- True if the deployment has a service for the archive, and the operator has not retired it.
function archive_mark.is_expected()
    return os.getenv('RECORDS_EXPECTS_ARCHIVE') == 'true' and box.space._schema:get(archive_mark.RETIRED_KEY) == nil
end

return archive_mark
