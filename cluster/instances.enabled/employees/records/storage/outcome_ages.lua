-- The ages of outcomes (storage/outcomes.lua), without the wall clock, which can jump. Every node samples the newest
-- `applied_at` with its monotonic clock. An age can be too low, but never too high.
local clock = require('clock')

local ages = {}

-- {seen_at, applied_at}, both ascending: the newest `applied_at` at the monotonic time `seen_at`.
local samples = {}

-- `interval` is the shortest time between two samples, and `longest` the highest age that matters; both in seconds.
function ages.sample(applied_at, interval, longest)
    local now, last = clock.monotonic(), samples[#samples]
    if last == nil or (applied_at > last.applied_at and now - last.seen_at >= interval) then
        table.insert(samples, {seen_at = now, applied_at = applied_at})
    end
    while samples[2] ~= nil and now - samples[2].seen_at > longest do
        table.remove(samples, 1)
    end
end

-- Returns a function from `applied_at`, in ascending order, to seconds; or to nil for an outcome after the last sample.
function ages.reader()
    local now, i = clock.monotonic(), 1
    return function(applied_at)
        while samples[i] ~= nil and samples[i].applied_at < applied_at do
            i = i + 1
        end
        return samples[i] and now - samples[i].seen_at
    end
end

-- A list of {age, applied_at}, for ages.merge() of another process.
function ages.export()
    local now, list = clock.monotonic(), {}
    for i, sample in ipairs(samples) do
        list[i] = {now - sample.seen_at, sample.applied_at}
    end
    return list
end

-- Keeps the higher age for each outcome.
function ages.merge(exported)
    local now, all = clock.monotonic(), samples
    for _, sample in ipairs(exported) do
        table.insert(all, {seen_at = now - sample[1], applied_at = tonumber(sample[2])})
    end
    table.sort(all, function(a, b) return a.seen_at < b.seen_at end)
    samples = {}
    for _, sample in ipairs(all) do
        samples[#samples + 1] = (#samples == 0 or sample.applied_at > samples[#samples].applied_at) and sample or nil
    end
end

return ages
