-- The errors that any write can get from a change of the leader, a concurrent write or a full disk: {number -> the code of
-- the reply}. They say nothing about a row. After READ_ONLY and TRY_AGAIN, nothing was applied, even if the commit has failed.
local transient_errors = {}

for code, names in pairs({
    READ_ONLY = 'READONLY UNCOMMITTED_FOREIGN_SYNC_TXNS SYNC_QUEUE_UNCLAIMED SYNC_QUEUE_FOREIGN',
    TRY_AGAIN = 'WAL_IO TRANSACTION_CONFLICT CASCADE_ROLLBACK TXN_ROLLBACK',
    NODE_FAILURE = 'WAL_QUEUE_FULL VY_QUOTA_TIMEOUT SYNC_ROLLBACK SYNC_QUORUM_TIMEOUT SYNC_QUEUE_FULL',
}) do
    for name in names:gmatch('%S+') do
        transient_errors[box.error[name] or name] = code
    end
end

return transient_errors
