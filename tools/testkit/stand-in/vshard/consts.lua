local statuses = {}
for status in ('active pinned readonly sending sent receiving garbage'):gmatch('%a+') do
    statuses[status:upper()] = status
end

return {
    -- The stand-in for an earlier release differs only in its schema, and in when it stores that.
    VERSION = os.getenv('STAND_IN_VERSION') or '1.0.0',
    BUCKET = statuses,
    BUCKET_EVENT = {RECV = 'bucket_data_recv_txn', GC = 'bucket_data_gc_txn'},
}
