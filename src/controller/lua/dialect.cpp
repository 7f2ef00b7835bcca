// lua/dialect.cpp — see dialect.hpp.
#include "lua/dialect.hpp"

#include "lua/values.hpp"

namespace flurm::lua {
namespace {

/// Only turns errors into results, so a script for the running version behaves as before.
constexpr const char* kCompatibility = R"lua(
if _VERSION == "Lua 5.1" then
  local plain_pairs = pairs
  function pairs(t)  -- for slurm.jobs
    local meta = getmetatable(t)
    return (type(meta) == "table" and rawget(meta, "__pairs") or plain_pairs)(t)
  end
  return
end
unpack, loadstring, string.gfind, math.mod = table.unpack, load, string.gmatch, math.fmod
table.getn = function(t) return #t end
table.maxn = function(t)
  local most = 0
  for key in pairs(t) do if type(key) == "number" and key > most then most = key end end
  return most
end
math.pow = math.pow or function(x, y) return x ^ y end
math.log10 = math.log10 or function(x) return math.log(x, 10) end

local format = string.format
function string.format(pattern, ...)
  local ok, text = pcall(format, pattern, ...)
  if ok then return text end
  local values, at = table.pack(...), 0
  for conversion in tostring(pattern):gmatch("%%[-+ #%d.]*(.)") do
    if conversion ~= "%" then at = at + 1 end
    local number = conversion:find("[cdiouxX]") and tonumber(values[at])
    if number then values[at] = math.tointeger((math.modf(number))) or math.mininteger end
  end
  ok, text = pcall(format, pattern, table.unpack(values, 1, values.n))
  return ok and text or error(text, 2)
end
)lua";

constexpr const char* kRefuseExecute = R"lua(
function os.execute()
  error("the result of os.execute() differs between versions of Lua; set JobSubmitLuaVersion in flurm.conf", 2)
end
)lua";

/// Keys in Lua's registry: what the script's string constants contain.
constexpr const char *kSawColon = "flurm.colon", *kSawSlash = "flurm.slash", *kSawTaskColon = "flurm.task_colon";

void set_clue(lua_State* state, const char* key) {
  lua_pushboolean(state, 1);
  lua_setfield(state, LUA_REGISTRYINDEX, key);
}

bool has_clue(lua_State* state, const char* key) {
  lua_getfield(state, LUA_REGISTRYINDEX, key);
  const bool has = lua_toboolean(state, -1) != 0;
  lua_pop(state, 1);
  return has;
}

/// Pops a function. Its bytecode has the string constants, but not the comments.
std::string pop_bytecode(lua_State* state) {
  const lua_Writer append = [](lua_State*, const void* bytes, std::size_t size, void* out) {
    static_cast<std::string*>(out)->append(static_cast<const char*>(bytes), size);
    return 0;
  };
  std::string code;
#if LUA_VERSION_NUM == 501
  lua_dump(state, append, &code);
#else
  lua_dump(state, append, &code, 1);
#endif
  lua_pop(state, 1);
  return code;
}

void inspect_loaded_file(lua_State* state, lua_Debug* call) {
  if (!lua_getinfo(state, "S", call) || std::string_view(call->what) != "main" || call->source[0] != '@') return;
  lua_getinfo(state, "f", call);
  const std::string code = pop_bytecode(state);
  if (code.contains("gres/") || code.contains("gres%/")) set_clue(state, kSawSlash);
  if (code.contains("gres%:")) set_clue(state, kSawColon);
  for (auto at = code.find("gres:"); at != code.npos; at = code.find("gres:", at + 1))
    if (code[at + 5] != ' ') set_clue(state, kSawColon);  // "invalid gres: %s" is a message
  if (code.contains("tres_per_task") && code.contains("gpu:") && !code.contains("gpu=")) set_clue(state, kSawTaskColon);
}

bool uses_slash(lua_State* state) {
  if (dialect().slash) return *dialect().slash;
  settle_gres_form(state);  // a module may have been loaded during the call
  if (has_clue(state, kSawColon)) return false;
  if (has_clue(state, kSawSlash)) return true;
  return !has_clue(state, kSawTaskColon) && dialect().site_has_slash && dialect().site_has_slash();
}

}  // namespace

Dialect& dialect() {
  static Dialect of_process;
  return of_process;
}

void open_dialect(lua_State* state) {
  if (luaL_loadstring(state, kCompatibility) != LUA_OK) lua_error(state);
  lua_call(state, 0, 0);
  if (dialect().refuses_execute && luaL_dostring(state, kRefuseExecute) != LUA_OK) lua_error(state);
  if (!dialect().slash) lua_sethook(state, inspect_loaded_file, LUA_MASKCALL, 0);
}

bool settle_gres_form(lua_State* state) {
  const bool colon = has_clue(state, kSawColon), slash = has_clue(state, kSawSlash);
  if ((colon || slash) && lua_gethook(state) == inspect_loaded_file) lua_sethook(state, nullptr, 0, 0);
  return colon && slash;
}

void push_tres(lua_State* state, const std::string& text, wire::TresForm form) {
  push_value(state, !text.empty() && uses_slash(state) ? wire::new_tres_words(text, form) : text);
}

}  // namespace flurm::lua
