local statuses = {}
for status in ('active pinned readonly sending sent receiving garbage'):gmatch('%a+') do
    statuses[status:upper()] = status
end

return {
    VERSION = '0.1.42',
    BUCKET = statuses,
    BUCKET_EVENT = {RECV = 'bucket_data_recv_txn', GC = 'bucket_data_gc_txn'},
}
