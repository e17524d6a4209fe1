-- Decides whether a write is a retry by the sender of a stored outcome. A gateway names the sender in `repeatable_by`, which is part of
-- the fingerprint, and in the preset `$issuer`: src/records/store/key-owner.ts.
--
-- A stored outcome can be from an attempt that gave no `repeatable_by`, or a visitor's address in its place. So an
-- outcome without it gets a mark of its author, and the two attempts of one sender can have different fingerprints.
local digest = require('digest')
local digests = require('records.values.digests')
local fingerprint_of = require('records.write.fingerprints')
local presets = require('records.write.presets')

local senders = {}

-- 48 bits in Base64. Many outcomes have a mark, so it is short.
local MARK_LENGTH = 8
-- Begins the subject of each visitor, and stands for all of them.
local ALL_VISITORS = 'visitor:'

---@class SentWrite
---@field id string The idempotency key.
---@field request table
---@field step {catalog: table}
---@field fingerprint string?
---@field presets table<string, string>?
---@field author string[]? Begins with the subject.

---@alias StoredOutcome {fingerprint: string, reply: {sender: string?, presets: table<string, string>?}}

---@param write SentWrite
---@return string?
local function find_subject(write)
    if type(write.author) == 'table' and type(write.author[1]) == 'string' then
        return write.author[1]
    end
    return nil
end

---@param subject string
---@return string
local function to_owner(subject)
    return subject:startswith(ALL_VISITORS) and ALL_VISITORS or subject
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

-- True if an outcome is from the same request and subject, although the two attempts differ in `repeatable_by`.
---@param write SentWrite
---@param stored StoredOutcome
---@return boolean
local function is_from_same_subject(write, stored)
    local subject = find_subject(write)
    if subject == nil then
        return false
    end
    local owner = to_owner(subject)
    if stored.fingerprint == compute_fingerprint(write, nil) then
        -- A stored refusal of write/placement.lua, or an erased outcome, can lack the mark.
        local mark = stored.reply.sender
        return mark == nil or mark == hash_subject(write, owner) or mark == hash_subject(write, subject)
    end
    return stored.fingerprint == compute_fingerprint(write, owner) or stored.fingerprint == compute_fingerprint(write, subject)
end

--- Adds to a reply what a retry is compared with, besides the fingerprint. Returns `reply`.
---@param write SentWrite
---@param reply table
---@return table
function senders.to_outcome(write, reply)
    local subject = find_subject(write)
    if subject ~= nil and write.request.repeatable_by == nil then
        reply.sender = hash_subject(write, to_owner(subject))
    end
    reply.presets = write.presets
    return reply
end

--- True if an outcome is from the same request and sender.
---@param write SentWrite
---@param stored StoredOutcome
---@return boolean
function senders.is_retry(write, stored)
    if presets.differ(stored.reply.presets, write.presets) then
        return false
    end
    return stored.fingerprint == write.fingerprint or is_from_same_subject(write, stored)
end

return senders
