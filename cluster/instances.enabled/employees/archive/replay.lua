-- Applies the log of an archive to a scratch copy of a base in the working directory, up to a moment, and writes a snapshot. It is run by
-- src/admin/backup/archive/replay.ts. Reads a request as JSON. Prints lines of JSON with its progress, and one with the result.
local fio = require('fio')

package.path = fio.dirname(fio.dirname(arg[0])) .. '/?.lua;' .. package.path

local buckets = require('records.catalog.buckets')
local confirmed = require('archive.confirmed')
local dating = require('archive.dating')
local fiber = require('fiber')
local json = require('json')
local scratch = require('backup.scratch')
local statements = require('archive.statements')
local timeline = require('archive.timeline')

---@class Stop Where the replay ends. Without a field, it ends with the log. Times are microseconds since 1970.
---@field time integer? After the last transaction that ran at this time or earlier.
---@field afterCount integer? With `time`: so many transactions are applied, whatever their times.
---@field transaction {at: integer, number: integer}? Before this transaction.
---@field count integer? After this number of transactions.

---@class Progress Describes the applied transactions.
---@field count integer
---@field logs integer The number of logs that have been read.
---@field time integer? The time of the last one that has a time.
---@field declaration string? From the last mark.
---@field damage string? Why the last of these logs could not be read to its end.
---@field term integer The term of the last one.

local function print_json(value)
    io.stdout:write(json.encode(value), '\n')
    io.stdout:flush()
end

-- The progress is printed after each log, and after this many transactions.
local PROGRESS_INTERVAL = 10000

---@param progress Progress
local function print_progress(progress)
    print_json({logs = progress.logs, transactions = progress.count})
end

---@param progress Progress
local function apply(progress, transaction, date)
    statements.run(transaction)
    progress.count = progress.count + 1
    progress.time = date.at or progress.time
    progress.declaration = date.declaration or progress.declaration
    if progress.count % PROGRESS_INTERVAL == 0 then
        print_progress(progress)
    end
end

-- True if the replay must end before the transaction with this date.
---@param stop Stop
---@param date TransactionDate
local function ends_before(stop, date, applied_count)
    if stop.time ~= nil then
        return date.at ~= nil and date.at > stop.time
    elseif stop.transaction ~= nil then
        return date.at == stop.transaction.at and date.number == stop.transaction.number
    end
    return applied_count == stop.count
end

-- False for a transaction that may have run after the wanted time. It is applied only if a later transaction is known to be earlier.
---@param stop Stop
---@param date TransactionDate
local function is_known_as_earlier(stop, date)
    if stop.time == nil then
        return true
    end
    local latest = date.at or date.latest
    return latest ~= nil and latest <= stop.time
end

-- Returns true if it has met the stop, and false if the log has ended first. For a time, it reads on without applying anything, because
-- the clock can come back to that time.
---@param progress Progress
---@param times Timeline?
local function apply_logs(request, progress, times)
    local function count_log(damage)
        progress.logs = progress.logs + 1
        progress.damage = damage
        print_progress(progress)
    end

    local stop = request.stop
    local has_met_stop = false
    local undated = {}
    for transaction in confirmed.transactions(request.logs, count_log) do
        local date = dating.of(transaction)
        if times ~= nil then
            timeline.add(times, transaction, date.at)
        end

        if progress.count < (stop.afterCount or 0) then
            apply(progress, transaction, date)
        elseif has_met_stop or ends_before(stop, date, progress.count) then
            has_met_stop = true
            if times == nil then
                break
            end
        else
            table.insert(undated, {transaction = transaction, date = date})
            if is_known_as_earlier(stop, date) then
                for _, entry in ipairs(undated) do
                    apply(progress, entry.transaction, entry.date)
                end
                undated = {}
            end
        end
    end
    return has_met_stop
end

-- Lists all buckets that this shard knows, as {id, status, generation, destination}. vshard raises the generation with each attempt to move
-- a bucket.
local function list_bucket_copies()
    local copies = {}
    for _, row in ipairs(box.space._bucket and box.space._bucket:pairs():totable() or {}) do
        local generation = row.opts ~= nil and row.opts.generation or 0
        table.insert(copies, {id = row.id, status = row.status, generation = generation, destination = row.destination})
    end
    return copies
end

-- Returns nil for a replica set that has not joined a sharded cluster.
local function read_bucket_count()
    local row = box.space._schema:get(buckets.FOUNDED)
    return row and row[2]
end

local function replay(request)
    scratch.load(request.memory)
    local progress = {count = 0, logs = 0}
    box.ctl.promote()
    -- Nothing else runs in this process, so a long time without a yield is no error.
    fiber.set_max_slice(math.huge)

    local times = request.stop.time and timeline.new(request.stop.time)
    local has_met_stop = apply_logs(request, progress, times)
    statements.commit()
    box.snapshot()
    return {
        hasMetStop = has_met_stop,
        count = progress.count,
        time = progress.time,
        stretches = times and times.stretches,
        damage = progress.damage,
        declaration = progress.declaration,
        bucketCount = read_bucket_count(),
        bucketCopies = list_bucket_copies(),
        files = box.backup.start(),
    }
end

scratch.run_script(function(request) return {result = replay(request)} end)
