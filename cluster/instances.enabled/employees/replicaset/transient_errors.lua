-- The errors that any write can get from a change of the leader, a concurrent write or a full disk, whatever its rows are.
-- The module is a table {error number of Tarantool -> code in the reply to the gateway}.
-- After READ_ONLY and TRY_AGAIN, nothing was applied, even if the error came from the commit.
-- A test compares these names with those of src/tarantool/errors.ts.
local ERROR_NAMES_BY_REPLY_CODE = {
    READ_ONLY = {'READONLY', 'NOT_LEADER', 'UNCOMMITTED_FOREIGN_SYNC_TXNS', 'SYNC_QUEUE_UNCLAIMED', 'SYNC_QUEUE_FOREIGN'},
    TRY_AGAIN = {'WAL_IO', 'TRANSACTION_CONFLICT', 'CASCADE_ROLLBACK', 'TXN_ROLLBACK', 'VY_QUOTA_TIMEOUT'},
    NODE_FAILURE = {
        'WAL_QUEUE_FULL', 'TRANSACTION_TIMEOUT',
        'SYNC_ROLLBACK', 'SYNC_QUORUM_TIMEOUT', 'SYNC_TIMEOUT', 'SYNC_QUEUE_FULL',
    },
}

local transient_errors = {}

for reply_code, error_names in pairs(ERROR_NAMES_BY_REPLY_CODE) do
    for _, error_name in ipairs(error_names) do
        -- Not every version of Tarantool has all of these errors.
        local error_number = box.error[error_name]
        if error_number ~= nil then
            transient_errors[error_number] = reply_code
        end
    end
end

return transient_errors
