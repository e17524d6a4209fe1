-- A restore pauses tasks, schedules and expiry, so that a copy of the data mails no customer. The pause is a row of `_schema` on each
-- shard, and lasts until an operator ends it.
local pause = {KEY = 'records_tasks_paused'}

function pause.is_on()
    return box.space._schema:get(pause.KEY) ~= nil
end

-- Begins the pause, in the open transaction if there is one.
function pause.begin()
    box.space._schema:replace({pause.KEY})
end

-- Ends the pause, in the open transaction if there is one.
function pause.finish()
    box.space._schema:delete(pause.KEY)
end

return pause
