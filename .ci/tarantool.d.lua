---@meta
-- What Tarantool adds to LuaJIT, for lua-language-server.
-- luacheck: ignore

---@type any
box = {}
---@type any
box.cfg = {}
_TARANTOOL = ''

---@type fun(value: any, base: integer?): any
tonumber64 = nil
---@type fun(): table<string, string>
os.environ = nil
---@type fun(name: string, value: string?)
os.setenv = nil
---@type fun(name: string): string?
package.search = nil
---@type fun(text: string, suffix: string): boolean
string.endswith = nil
---@type fun(text: string): string
string.fromhex = nil
---@type fun(text: string): string
string.hex = nil
---@type fun(text: string, separator: string?, limit: integer?): string[]
string.split = nil
---@type fun(text: string, prefix: string): boolean
string.startswith = nil
---@type fun(text: string, characters: string?): string
string.strip = nil
---@type fun(list_size: integer, map_size: integer): table
table.new = nil

---@generic T
---@param original T
---@return T
function table.copy(original) end

---@generic T
---@param original T
---@return T
function table.deepcopy(original) end
