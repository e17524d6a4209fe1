-- A digest stands for a row as the gateway gets it, which sends it back with a serializable write (write/repeated_reads.lua).
local digest = require('digest')
local msgpack = require('msgpack')

local digests = {}

-- 96 bits.
local BYTES = 12

function digests.of(rows)
    local list = {}
    for i, row in ipairs(rows) do
        list[i] = digest.base64_encode(digest.sha1(msgpack.encode(row)):sub(1, BYTES), {nowrap = true})
    end
    return list
end

-- Completes a reply of records.get or records.pages.
function digests.add_to(reply)
    for _, part in ipairs(reply.pages or {reply}) do
        part.digests = part.rows and digests.of(part.rows)
    end
end

return digests
