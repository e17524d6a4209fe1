-- The limit of a walk along a reference with `tree: true`. It also ends a walk in a cycle that another program has stored.
local tree_depth = {MAX = 1000}

--- Raises the reply for a walk that cannot be completed.
function tree_depth.refuse(space)
    local message = ('The tree of %s has a cycle, or more than %d levels: move some of its rows up')
        :format(space.declared_name, tree_depth.MAX)
    error({status = 'rejected', code = 'LIMIT_EXCEEDED', limit = 'treeDepth', max = tree_depth.MAX, message = message}, 0)
end

--- Call it for each row that a walk reaches. `depth` is 1 for a parent or a child of the row at which the walk has begun.
function tree_depth.check(space, depth)
    if depth > tree_depth.MAX then
        tree_depth.refuse(space)
    end
end

return tree_depth
