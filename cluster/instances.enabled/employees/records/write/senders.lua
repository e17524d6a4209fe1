-- A fingerprint has the subject of its sender only if something is hidden from that sender. A release or a new token can change that
-- between two attempts. The sender must still get the first outcome, and no restricted user may get the outcome of another user.
local digest = require('digest')
local digests = require('records.values.digests')
local fingerprint_of = require('records.write.fingerprints')

local senders = {}

-- 48 bits in Base64. Most outcomes have a mark, so it is short.
local MARK_LENGTH = 8

---@class SentWrite
---@field id string The idempotency key.
---@field request table The request of records.write.
---@field step {catalog: table}
---@field author string[]? Begins with the subject. Older gateways send no author.

---@param write SentWrite
---@return string?
local function find_subject(write)
    if type(write.author) == 'table' and type(write.author[1]) == 'string' then
        return write.author[1]
    end
    return nil
end

-- The subject itself is not stored, because an erasure of personal data would miss it.
---@param write SentWrite
---@param subject string
---@return string
local function hash_subject(write, subject)
    return digest.base64_encode(digests.sha1(write.id .. ' ' .. subject)):sub(1, MARK_LENGTH)
end

---@param write SentWrite
---@param repeatable_by string?
---@return string
local function compute_fingerprint(write, repeatable_by)
    local request = table.copy(write.request)
    request.repeatable_by = repeatable_by
    return fingerprint_of(request, write.step.catalog)
end

--- Returns the mark by which an outcome knows its sender, or nil if the fingerprint has the sender.
---@param write SentWrite
---@return string?
function senders.mark(write)
    local subject = find_subject(write)
    if subject == nil or write.request.repeatable_by ~= nil then
        return nil
    end
    return hash_subject(write, subject)
end

--- True if an outcome is from the same request and sender, and only one of the two attempts has `repeatable_by`.
---@param write SentWrite
---@param stored {fingerprint: string, reply: {sender: string?}}
---@return boolean
function senders.is_own_retry(write, stored)
    local subject = find_subject(write)
    if subject == nil then
        return false
    elseif write.request.repeatable_by == nil then
        return stored.fingerprint == compute_fingerprint(write, subject)
    end
    return stored.reply.sender == hash_subject(write, subject) and stored.fingerprint == compute_fingerprint(write, nil)
end

return senders
