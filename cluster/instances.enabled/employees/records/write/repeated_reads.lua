-- The `reads` of a serializable write, which its transaction repeats before the first change. Each is {kind, request, result, bucket}:
-- a request for read/query.lua, and the count or the digests that the gateway has got for it. So the write is applied only
-- if its function would compute the same now.
local query = require('records.read.query')
local validation = require('records.values.validation')

local repeated_reads = {}

local READ = validation.set({'kind', 'request', 'result', 'bucket'})
local KINDS = validation.set({'row', 'page', 'count'})
-- Examined by all reads of a write: about 10 ms, in which no other write runs.
local MAX_ROWS = 10000

function repeated_reads.check_keys(reads)
    for _, read in ipairs(reads) do
        validation.check_keys(read, READ, 'a repeated read')
        validation.check_keys({[read.kind] = true}, KINDS, 'the kinds of reads')
    end
end

-- A write without rows runs in the engine of its reads.
function repeated_reads.are_in_vinyl(reads)
    local existing = reads[1] and box.space[reads[1].request.space]
    return existing ~= nil and existing.engine == 'vinyl'
end

-- Returns nil if all results are the same, or a rejection if a read cannot be repeated here. Raises a reply that must not be stored:
-- after READS_CHANGED, the gateway computes the write again, and sends it with the same id.
function repeated_reads.verify(reads, catalog, is_vinyl)
    local rows_left = MAX_ROWS
    for i, read in ipairs(reads) do
        local result, examined, obstacle = query.again(read.kind, read.request, catalog, rows_left, is_vinyl)
        if obstacle ~= nil then
            return {status = 'rejected', code = 'READ_NOT_REPEATABLE', reason = obstacle, space = read.request.space, max = MAX_ROWS}
        elseif result ~= read.result then
            error({status = 'rejected', code = 'READS_CHANGED', place = i - 1}, 0)
        end
        rows_left = rows_left - examined
    end
    return nil
end

return repeated_reads
