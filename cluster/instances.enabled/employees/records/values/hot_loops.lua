-- Keeps the loops of scans compiled. If a loop often ends just when LuaJIT records it, as it does over lists of one or two rows, LuaJIT
-- gives up on that loop for good. A later scan would then run in the interpreter, twenty times slower, until the node restarts.
--
-- Leave such a loop with `break`. LuaJIT can record a `return` as the usual way through a loop, which then takes twice as long.
local hot_loops = {
    -- Added to an integer to make a table key. LuaJIT does not compile the access to a table with integer keys outside its array part.
    KEY_OFFSET = 0.5,
}

local modules = {}

--- Marks all functions of the calling module as needed by scans. Call it at the top level of the module.
function hot_loops.add_module()
    table.insert(modules, debug.getinfo(2, 'f').func)
end

--- Lets LuaJIT try the marked functions again. It keeps the code that is compiled already.
function hot_loops.retry()
    for _, module in ipairs(modules) do
        jit.on(module, true)
    end
end

return hot_loops
