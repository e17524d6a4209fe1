-- Short hashes of the rows in a reply. The gateway sends them back with a serializable write, and the node compares them with
-- the current rows to detect a concurrent change (write/repeated_reads.lua).
local crypto = require('crypto')
local digest = require('digest')
local msgpack = require('msgpack')

local digests = {}

-- A digest is the first 96 bits of a SHA-1 hash.
local DIGEST_BYTES = 12
-- digest.sha1() creates a context and a buffer for each call, both with a finalizer.
local sha1 = crypto.digest.sha1.new()

-- Like digest.sha1(), for frequent calls.
function digests.sha1(text)
    sha1:init()
    sha1:update(text)
    return (sha1:result())
end

-- Returns the digest of a row, in Base64. It is too short for a line break.
function digests.of_row(row)
    local hash = digests.sha1(msgpack.encode(row))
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
