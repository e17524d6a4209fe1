-- LuaJIT, with what Tarantool adds.
std = 'luajit'
globals = {'box'}
read_globals = {
    '_TARANTOOL', 'tonumber64',
    os = {fields = {'environ', 'setenv'}},
    package = {fields = {'search', 'searchroot', 'setsearchroot'}},
    string = {fields = {'endswith', 'fromhex', 'hex', 'split', 'startswith', 'strip'}},
    table = {fields = {'copy', 'deepcopy', 'new'}},
}
max_line_length = 140
