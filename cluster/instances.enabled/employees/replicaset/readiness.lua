-- Tells whether a replica set of Tarantool 3 has what exactly-once writes need. Until it has, the roles create no space, start
-- no election and write no row: they only read existing spaces. tarantool2/ brings its own election, and needs no MVCC.
local readiness = {}

local IS_NATIVE = not _TARANTOOL:match('^2%.')
local ELECTIONS = 'replication.failover: election (a change by rolling restart can lose writes: `adopt` prints the procedure)'
local MVCC = 'database.use_mvcc_engine: true, or reads would return unconfirmed rows'
local MODE_PER_SPACE = 'compat.box_cfg_replication_mode: old, or no transaction can ask for a quorum'

function readiness.has_elections()
    return not IS_NATIVE or box.cfg.election_mode ~= 'off'
end

-- What config.yaml lacks, or nil.
function readiness.problem()
    -- Tarantool allows this mode only with the `new` value of the compat option, and allows elections with that value only in this mode.
    if box.cfg.replication_mode == 'sync' then
        return 'roles.records needs ' .. MODE_PER_SPACE
    end
    local has_mvcc = not IS_NATIVE or box.cfg.memtx_use_mvcc_engine
    if readiness.has_elections() then
        return not has_mvcc and 'roles.records needs ' .. MVCC or nil
    end
    return 'roles.records needs ' .. ELECTIONS .. (has_mvcc and '' or ' and ' .. MVCC)
end

return readiness
