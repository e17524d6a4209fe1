-- The releases of Tarantool 3 with which this application runs. src/config/options/versions.ts has the same minimum.
local tarantool_versions = {
    -- Older releases can lose rows in a snapshot or a join, crash in a trigger, or miss a conflict of transactions.
    MINIMUM = '3.8.3',
    TESTED = '3.10.0',
}

-- Returns a number that sorts like the release. A build such as `3.10.1-entrypoint-20` counts as the release that it leads to.
---@param version string
---@return number
local function rank(version)
    local major, minor, patch = version:match('^(%d+)%.(%d+)%.(%d+)')
    return tonumber(major) * 1e6 + tonumber(minor) * 1e3 + tonumber(patch)
end

--- Returns the release of this process, such as `3.10.0`.
---@return string
function tarantool_versions.get_running()
    return _TARANTOOL:match('^%d+%.%d+%.%d+')
end

---@param release string
---@return boolean
function tarantool_versions.is_older_than(release)
    return rank(_TARANTOOL) < rank(release)
end

--- True if this process belongs to a later series than the tested release. A series is all releases such as 3.10.x.
---@return boolean
function tarantool_versions.is_untested()
    return math.floor(rank(_TARANTOOL) / 1e3) > math.floor(rank(tarantool_versions.TESTED) / 1e3)
end

--- Raises an error on a Tarantool 3 that is too old. Must be called before the first box.cfg(), which can change the data files.
function tarantool_versions.assert_supported()
    if tarantool_versions.is_older_than('3.0.0') or not tarantool_versions.is_older_than(tarantool_versions.MINIMUM) then
        return
    end
    local text = 'Tarantool %s is too old for this package. Upgrade Tarantool first, to %s or later (tested: %s), '
        .. 'or run the previous package until then'
    error(text:format(tarantool_versions.get_running(), tarantool_versions.MINIMUM, tarantool_versions.TESTED), 0)
end

return tarantool_versions
