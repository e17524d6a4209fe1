-- Short hashes of the rows in a reply. The gateway sends them back with a serializable write, and the node compares them with
-- the current rows to detect a concurrent change (write/repeated_reads.lua).
local digest = require('digest')
local msgpack = require('msgpack')

local digests = {}

-- A digest is the first 96 bits of a SHA-1 hash.
local DIGEST_BYTES = 12

-- Returns the digest of a row, in Base64. It is too short for a line break.
function digests.of_row(row)
    local hash = digest.sha1(msgpack.encode(row))
    return (digest.base64_encode(hash:sub(1, DIGEST_BYTES)))
end

-- Returns the digest of each row.
function digests.of(rows)
    local list = {}
    for i, row in ipairs(rows) do
        list[i] = digests.of_row(row)
    end
    return list
end

-- Returns one digest for a list whose order does not matter.
function digests.of_set(items)
    local list = digests.of(items)
    table.sort(list)
    return digests.of({list})[1]
end

return digests
