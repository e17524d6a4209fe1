-- The step of `employee-gateway undo`, which src/admin/history/undo-plan.ts has planned: gives rows the values that they had
-- before an entry of the change log. A removed row is restored byte for byte, also with fields that are not declared.
local announcements = require('records.write.announcements')
local authors = require('records.values.authors')
local backlogs = require('records.tasks.backlogs')
local binding = require('records.catalog.binding')
local buckets = require('records.catalog.buckets')
local constraints = require('records.write.constraints')
local dependents = require('records.write.dependents')
local fiber = require('fiber')
local fibers = require('replicaset.fibers')
local fun = require('fun')
local indexes = require('records.catalog.indexes')
local log = require('records.changes.log')
local pause = require('records.tasks.pause')
local pending_constraints = require('records.catalog.pending_constraints')
local pending_reasons = require('records.rebuild.pending_reasons')
local recorder = require('records.changes.recorder')
local rejections = require('records.write.rejections')
local row_constraints = require('records.write.row_constraints')
local spaces = require('records.catalog.spaces')
local stamps = require('records.values.stamps')
local steps = require('records.operator.steps')
local targets = require('records.write.targets')
local task_queue = require('records.tasks.queue')
local undo_rows = require('records.operator.undo_rows')
local write_gate = require('records.storage.write_gate')
local write_pause = require('records.storage.write_pause')

local undo = {}

-- Rejections: the reasons why a row is not restored.

-- The row has been changed since the undo was planned.
local CHANGED = {code = 'CHANGED'}
-- The log no longer has the change.
local EXPIRED = {code = 'EXPIRED'}
-- The bucket of the row has moved between shards.
local MOVED = {code = 'MOVED'}
-- Another row of its group is refused.
local HELD = {code = 'HELD'}

-- The last argument of constraints.is_referenced(): the engine of the spaces to search.
local IN_VINYL = true
local IN_MEMTX = false

---@class FormerVersion A row without some of its changes.
---@field first integer? The number in the log of the oldest of these changes. Null if another shard has that change.
---@field sources table<string, integer>? By restored field, the change that has replaced its value. Nil: all from `first`.

---@class RequestedRow: FormerVersion
---@field space string
---@field last integer The number of the newest change of the row.
---@field last_of_key integer? The number of the newest undone change of a unique key.
---@field applied FormerVersion? What an earlier commit of the same undo has made of the row.
---@field finding table? With sharding: what the command has read on other shards about the keys and references of the row.

---@class UndoItem The state of the undo of one row.
---@field space table
---@field key table The primary key.
---@field wanted table? The row to restore. Nil if the undo removes the row.
---@field expected table? The row that must be stored now. Nil if it must be absent.
---@field fields table<integer, true>? The numbers of the fields that an update restores. The other fields can change meanwhile.
---@field interim table? The row before the newest undone change of a unique key.
---@field first integer As in FormerVersion.
---@field skips_transitions true An undo must be able to take a value back.
---@field clears_authors boolean? True if the row was refused with its former authors.
---@field known table? {field -> the referenced row, true or false}, for the references that were checked before the transaction.
---@field is_referenced string|false The name of a space that refers to the row to remove, if found before the transaction.
---@field group integer|UndoItem Equal for the items that are applied whole or not at all.
---@field is_group_unrestored boolean? True unless an earlier call can have restored the whole group.
---@field stored table? The row that the transaction has found.
---@field written table? The row that the transaction has written.
---@field rejection table? Why the row stays as it is.

---@class UndoPlacement What an undo needs with sharding. Without sharding, it has no effect.
---@field hold_bucket fun(bucket: integer): true? As for prepare_item().
---@field claim RowClaim
---@field verify fun() Raises like announcements.verify().

-- Returns {row, key, fields}: a row without its undone changes, its primary key, and the set of the numbers of the restored fields.
-- `row` is nil if the row did not exist then. Returns nil if the log lacks one of the changes.
---@param version FormerVersion
---@param last_row table? The row after its newest change.
local function read_former_version(space, version, last_row)
    -- {previous, row}: the row before and after a change. An addition has no `previous`, and a removal has no `row`.
    local first = log.exact_rows(space.name, version.first)
    if first == nil then
        return nil
    end
    local former = {row = first.previous, key = space.key_definition:extract_key(first.previous or first.row)}
    if first.previous == nil or version.sources == nil then
        return former
    end

    local fields_by_change = {}
    former.fields = {}
    for name, number in pairs(version.sources) do
        fields_by_change[number] = fields_by_change[number] or {}
        fields_by_change[number][space.by_name[name].number] = true
        former.fields[space.by_name[name].number] = true
    end
    local merged = last_row or first.previous
    for number, only in pairs(fields_by_change) do
        local source = number == version.first and first or log.exact_rows(space.name, number)
        merged = spaces.change(merged, undo_rows.find_changes(space, merged, source.previous, only))
    end
    -- A row that keeps a later change also keeps its authors.
    if not undo_rows.is_same(space, merged, first.previous) then
        former.row = merged
    end
    return former
end

-- Returns `wanted`, `expected` and `fields` of an UndoItem, with the primary key. Nil if the log lacks one of the changes.
---@param requested RequestedRow
local function read_versions(space, requested)
    local last = log.exact_rows(space.name, requested.last)
    local wanted = last and read_former_version(space, requested, last.row)
    if wanted == nil then
        return nil
    elseif requested.applied == nil then
        return {wanted = wanted.row, expected = last.row, key = wanted.key, fields = last.row and wanted.fields}
    end

    local applied = read_former_version(space, requested.applied, last.row)
    if applied == nil then
        return nil
    end
    local versions = {wanted = wanted.row, expected = applied.row, key = wanted.key}
    if wanted.row ~= nil and applied.row ~= nil then
        -- Clients can have changed the other fields that the earlier commits have restored.
        versions.fields = {}
        for number in pairs(undo_rows.find_changes(space, applied.row, wanted.row, wanted.fields)) do
            versions.fields[number] = true
        end
    end
    return versions
end

-- Reads the logged rows, and makes the checks that cannot run in the transaction, because they need another engine or shard.
---@param requested RequestedRow
---@param hold_bucket function Keeps a bucket on this shard. Returns nil if the shard does not have the bucket.
---@return UndoItem
local function prepare_item(requested, catalog, hold_bucket)
    if requested.first == nil then
        return {rejection = MOVED}
    end

    local space = catalog:find(requested.space)
    local item = read_versions(space, requested)
    if space.write_obstacle ~= nil then
        return {rejection = rejections.invalid(space.write_obstacle)}
    elseif item == nil then
        return {rejection = EXPIRED}
    end

    item.space = space
    item.skips_transitions = true
    item.first = requested.first
    item.interim = log.exact_rows(space.name, requested.last_of_key or requested.last).previous
    item.known = constraints.look_ahead(space, item.wanted or {})
    item.is_referenced = item.wanted == nil and constraints.is_referenced(space, item.key, IN_VINYL)

    if buckets.is_on() then
        -- pairs() skips a row that is nil.
        for _, row in pairs({item.wanted, item.expected}) do
            if not hold_bucket(buckets.of_values(space, row)) then
                item.rejection = MOVED
            end
        end
        -- Stores in the item what the command has read on other shards. targets.prepare() is made for the writes of gateways, and
        -- stores its results in `write`, so the item is passed under that key.
        targets.prepare({space = space, write = item, values = item.wanted or {}}, requested.finding, hold_bucket)
    end
    return item
end

---@class RestoredRow
---@field row table The row to write.
---@field rejection table? Why its values cannot be written.
---@field is_due boolean? True if it expires when the pause of expiry ends.

---@param item {stored: table?, wanted: table, fields: table?, clears_authors: boolean?} `stored` is nil if the row was removed.
---@return RestoredRow
local function build_restored_row(space, item)
    local row = item.wanted
    local changes
    if item.stored then
        changes = undo_rows.find_changes(space, item.stored, item.wanted, item.fields)
        if not item.clears_authors then
            undo_rows.add_authors(space, changes, item.wanted)
        end
        row = spaces.change(item.stored, changes)
    end
    if item.clears_authors then
        row = spaces.change(row, authors.stamp(space, {}, nil))
    end
    row = spaces.change(row, stamps.advance(space, row, {}))
    row = undo_rows.migrate(space, row)

    local rejection = undo_rows.check_values(space, row, changes)
    if rejection ~= nil then
        return {row = row, rejection = rejection}
    end
    -- During a pause, the operator can bring a row back, and then change its time.
    local expiry = undo_rows.explain_expiry(space, row, changes)
    if expiry ~= nil and not pause.is_on() then
        return {row = row, rejection = rejections.invalid(expiry .. '. To put it back and change that time, first run tasks pause')}
    end
    return {row = row, is_due = expiry ~= nil}
end

-- Stores the wanted values, and sets `item.written`. Returns the written row, or nil and a rejection.
local function write_wanted_row(space, item)
    local restored = build_restored_row(space, item)
    local row = restored.row
    local rejection = restored.rejection or constraints.check_indexes(space, row, item.stored)
    if rejection ~= nil then
        return nil, rejection
    end
    item.written = box.space[space.name]:replace(row)
    return item.written
end

-- Sets `is_group_unrestored` of each item. If a row of such a group has its wanted values, a client has written them: it can have
-- spent the amount of the very transfer that is undone.
local function mark_unrestored_groups(items, request)
    local is_unrestored = {}
    for _, item in ipairs(items) do
        if item.rejection == nil and not is_unrestored[item.group] then
            local stored = indexes.get(item.space.name, item.key)
            is_unrestored[item.group] = request.is_trial or not undo_rows.is_same(item.space, stored, item.wanted, item.fields)
        end
    end
    for _, item in ipairs(items) do
        item.is_group_unrestored = is_unrestored[item.group]
    end
end

-- Writes or removes the row of an item. Returns a true value on success, and nil and a rejection on failure. Returns nil without a
-- rejection if a trigger has skipped the write.
local function restore_row(space, item)
    item.stored = indexes.get(space.name, item.key)
    item.written = nil

    local is_wanted = undo_rows.is_same(space, item.stored, item.wanted, item.fields)
    if is_wanted and (item.wanted == nil or not item.is_group_unrestored) then
        return true
    elseif not undo_rows.is_same(space, item.stored, item.expected, item.fields) then
        return nil, CHANGED
    elseif is_wanted then
        return true
    elseif item.wanted ~= nil then
        return write_wanted_row(space, item)
    end

    dependents.delete(space, item.stored)
    local is_kept_by_trigger = indexes.get(space.name, item.key) ~= nil
    if is_kept_by_trigger then
        return nil
    end
    return true
end

-- Returns a rejection if the written row refers to a missing row or violates a constraint, or if the removed row is still referenced.
-- Otherwise returns nil.
local function check_result(item)
    if item.written ~= nil then
        return constraints.check_references(item.space, item.written, item.stored, item.known)
            or row_constraints.check(item.space, item.written, item.stored, item)
            or constraints.check_stored_ranges(item.space, item.written, item.stored)
    end

    local was_removed = item.wanted == nil and item.stored ~= nil
    if not was_removed then
        return nil
    end
    local referring_space = item.is_referenced or constraints.is_referenced(item.space, item.key, IN_MEMTX)
    if referring_space then
        -- The rejection needs no id (nil): its position in the result identifies the row.
        return rejections.in_use(item.space, nil, referring_space)
    end
    return nil
end

-- Writes the wanted rows of the items that were refused as duplicates. Returns those that are refused again.
local function retry_duplicates(items)
    local refused = {}
    for _, item in ipairs(items) do
        local _, rejection = rejections.catch(write_wanted_row, item.space, item)
        item.rejection = rejection
        if rejection ~= nil then
            table.insert(refused, item)
        end
    end
    return refused
end

local function free_unique_values(space, item)
    local undone = undo_rows.find_changes(space, item.stored, item.wanted, item.fields)
    local changes = undo_rows.free_unique_values(space, item.stored, undone, item.interim)
    local row = spaces.change(item.stored, changes)
    if next(changes) ~= nil and constraints.check_indexes(space, row, item.stored) == nil then
        box.space[space.name]:replace(row)
    end
    return true
end

-- Restores rows that have each other's unique values. Returns false if an item stays refused; the transaction must then roll back.
local function restore_swapped_rows(items)
    table.sort(items, function(a, b) return a.first > b.first end)
    local blocked = retry_duplicates(items)
    for _, item in ipairs(blocked) do
        rejections.catch(free_unique_values, item.space, item)
    end
    return #retry_duplicates(blocked) == 0
end

-- Restores all items without a rejection in one transaction, and returns true. If an item fails, sets its rejection, rolls back and
-- returns false: the other items must then be checked again without that item. Raises the rejection of a backlog.
---@param placement UndoPlacement
local function try_transaction(items, author, request, placement)
    placement.verify()
    local is_valid = true
    local duplicates = {}
    local transaction = recorder.begin(author)
    local changed_spaces = backlogs.watch_transaction()
    mark_unrestored_groups(items, request)
    for _, item in ipairs(items) do
        if item.rejection == nil then
            local _, rejection = rejections.catch(restore_row, item.space, item)
            item.rejection = rejection
            if rejection ~= nil and item.stored ~= nil and item.wanted ~= nil and rejection.code:endswith('_EXISTS') then
                table.insert(duplicates, item)
            elseif rejection ~= nil then
                is_valid = false
            end
        end
    end
    if not restore_swapped_rows(duplicates) then
        is_valid = false
    end

    -- References and ranges are checked after all writes, so that restored rows can refer to each other, and swap their ranges.
    for _, item in ipairs(items) do
        if item.rejection == nil then
            item.rejection = check_result(item)
            is_valid = is_valid and item.rejection == nil
        end
    end

    if is_valid and not request.is_trial then
        local backlog_rejection = backlogs.find_rejection(changed_spaces, {is_bulk = true})
        if backlog_rejection ~= nil then
            box.rollback()
            error(backlog_rejection, 0)
        end
        announcements.announce_here(placement.claim)
        recorder.commit(transaction)
    else
        box.rollback()
    end
    return is_valid
end

-- A former author can be invalid by now, or refer to a removed row. So a refused row gets a second attempt without its authors.
local function readmit_without_authors(items)
    for _, item in ipairs(items) do
        if item.rejection ~= nil and not item.clears_authors then
            item.rejection = nil
            item.clears_authors = true
        end
    end
end

-- Rejects all rows of each group that has a rejected row.
local function hold_groups(items)
    local is_refused = {}
    for _, item in ipairs(items) do
        is_refused[item.group] = is_refused[item.group] or item.rejection ~= nil
    end
    for _, item in ipairs(items) do
        if is_refused[item.group] and item.rejection == nil then
            item.rejection = HELD
        end
    end
end

---@param placement UndoPlacement
local function restore_rows(request, placement)
    backlogs.update()
    write_gate.pass_or_raise({is_bulk = true})
    local schema_version = binding.schema_version()
    local items = {}
    local items_with_authors = {}
    for i, requested in ipairs(request.rows) do
        -- Waits while the schema of the space is being changed. That can replace the catalog, so it is looked up again.
        local stored_name = spaces.catalog(request.hash).stored_names[requested.space]
        write_pause.wait(stored_name)
        items[i] = prepare_item(requested, spaces.catalog(request.hash), placement.hold_bucket)
        items[i].group = (request.groups or {})[i] or items[i]
        if items[i].rejection == nil and #items[i].space.author_fields > 0 then
            table.insert(items_with_authors, items[i])
        end
    end

    -- The change log shows the first two as the subject and the operation of each change.
    local author = {box.session.user(), 'undo', request.skips_tasks and task_queue.SKIPPED_DEPTH or nil}
    hold_groups(items)
    -- The loop ends, because each failed transaction rejects at least one more item, and no item is readmitted twice.
    while not try_transaction(items, author, request, placement) do
        readmit_without_authors(items_with_authors)
        hold_groups(items)
        fiber.yield()
        write_gate.pass_or_raise()
        if binding.schema_version() ~= schema_version then
            -- A rebuild can have replaced the indexes that the items refer to.
            return restore_rows(request, placement)
        end
    end

    local results = {}
    for i, item in ipairs(items) do
        results[i] = item.rejection or box.NULL
    end
    return results
end

-- Restores `request.rows`, a list of RequestedRow. `request.hash` selects the version of config.yaml that the command has.
-- Returns for each row null, or the rejection that keeps it as it is. With `request.is_trial`, it rolls back. Idempotent.
-- If the findings are outdated (write/announcements.lua), or a backlog holds up the batch, all rows get that rejection.
undo.apply = steps.writing_on_leader(function(request)
    local held_buckets = {}

    local function hold_bucket(bucket)
        if not held_buckets[bucket] then
            held_buckets[bucket] = buckets.hold(bucket) or nil
        end
        return held_buckets[bucket]
    end

    local function release_buckets()
        for bucket in pairs(held_buckets) do
            buckets.release(bucket)
        end
    end

    local announced = request.announced ~= nil and announcements.parse(request.announced, spaces.catalog(request.hash))
    local function verify()
        if announced then
            announcements.verify(announced, held_buckets)
        end
    end

    local placement = {hold_bucket = hold_bucket, claim = announced or announcements.new_claim(), verify = verify}
    local succeeded, result = pcall(fibers.finally, release_buckets, restore_rows, request, placement)
    local code = not succeeded and type(result) == 'table' and result.code
    local must_wait = code == announcements.OUTDATED or code == 'TASK_QUEUE_FULL'
    announcements.finish(placement.claim, {is_decided = succeeded or must_wait})
    if succeeded then
        return result
    elseif must_wait then
        return fun.iter(request.rows):map(function() return {code = code, task = result.task, position = result.position} end):totable()
    elseif pending_constraints.is_refusal(result) then
        box.rollback()
        steps.refuse(steps.CODES.CONSTRAINT_PENDING, pending_reasons.complete(result).message)
    end
    error(result, 0)
end)

---@param requested RequestedRow
local function check_row(requested, catalog)
    if requested.first == nil then
        return {rejection = MOVED}
    end
    local space = catalog:find(requested.space)
    local item = read_versions(space, requested)
    if space.write_obstacle ~= nil then
        return {rejection = rejections.invalid(space.write_obstacle)}
    elseif item == nil or item.wanted == nil then
        return {is_due = false}
    end
    item.stored = indexes.get(space.name, item.key)
    item.clears_authors = true
    local restored = build_restored_row(space, item)
    return {rejection = restored.rejection, is_due = restored.is_due}
end

-- Makes those checks of undo.apply() that do not depend on other rows, and changes nothing. Returns {rejection, is_due} for each row.
undo.check = steps.writing_on_leader(function(request)
    local results = {}
    for i, requested in ipairs(request.rows) do
        results[i] = check_row(requested, spaces.catalog(request.hash))
    end
    return results
end)

return undo
