// lua/values.hpp — C++ values as Lua has them, and tables of fields by name.
#pragma once
#include <cmath>
#include <concepts>
#include <cstdint>
#include <limits>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "base/slurm_numbers.hpp"
#include "base/types.hpp"
#include "lua/api.hpp"
#include "lua/dialect.hpp"

namespace flurm::lua {

/// `value` is a whole number. As an integer it is printed without ".0", as in Lua 5.1.
inline void push_whole(lua_State* state, lua_Number value) {
  if (dialect().floats || std::abs(value) > 0x1p53)
    lua_pushnumber(state, value);
  else
    lua_pushinteger(state, static_cast<lua_Integer>(value));
}
template <class N>
  requires std::integral<N>
void push_value(lua_State* state, N value) {
  push_whole(state, static_cast<lua_Number>(value));
}
inline void push_value(lua_State* state, TimeS value) { push_value(state, value.v); }
inline void push_value(lua_State* state, const std::string& text) {
  if (text.empty())
    lua_pushnil(state);
  else
    lua_pushlstring(state, text.data(), text.size());
}
inline void push_value(lua_State* state, const std::optional<std::string>& text) {
  if (text)
    lua_pushlstring(state, text->data(), text->size());
  else
    lua_pushnil(state);
}

inline void push_list(lua_State* state, const std::vector<std::string>& texts, int first_index) {
  lua_newtable(state);
  for (const std::string& text : texts) {
    lua_pushlstring(state, text.data(), text.size());
    lua_rawseti(state, -2, first_index++);
  }
}
/// Numbered from 0; nil if it is empty.
inline void push_value(lua_State* state, const std::vector<std::string>& texts) {
  texts.empty() ? lua_pushnil(state) : push_list(state, texts, 0);
}
/// The stored value is greater by kNiceOffset.
inline void push_site_factor(lua_State* state, std::uint32_t stored) {
  push_value(state, std::int64_t{stored} - (stored == kNoVal32 ? 0 : kNiceOffset));
}

/// Numbers that N cannot hold become the nearest that it can.
template <class N>
  requires std::integral<N>
N to_number(lua_Number value) {
  if (std::isnan(value) || value <= static_cast<lua_Number>(std::numeric_limits<N>::min()))
    return std::isnan(value) ? N{} : std::numeric_limits<N>::min();
  if (value >= static_cast<lua_Number>(std::numeric_limits<N>::max())) return std::numeric_limits<N>::max();
  return static_cast<N>(value);
}

/// Where __newindex has the value that is to be set.
inline constexpr int kNewValue = 3;

template <class N>
  requires std::integral<N>
void take_value(lua_State* state, N& to) {
  to = to_number<N>(luaL_checknumber(state, kNewValue));
  if constexpr (std::same_as<N, std::uint64_t>) to = std::min(to, kNoVal64);  // as a float, NO_VAL64 is rounded up
}
inline void take_value(lua_State* state, TimeS& to) {
  to.v = to_number<std::int64_t>(luaL_checknumber(state, kNewValue));
}
/// "" takes the value away.
inline void take_value(lua_State* state, std::optional<std::string>& to) {
  std::size_t size = 0;
  const char* text = luaL_checklstring(state, kNewValue, &size);
  if (size == 0)
    to.reset();
  else
    to.emplace(text, size);
}

/// One field of a T: how it is read, and how it is set, if it can be.
template <class T>
struct Field {
  std::string_view name;
  void (*push)(lua_State*, const T&) = nullptr;
  void (*take)(lua_State*, T&) = nullptr;
};

template <auto Member>
struct MemberField;
template <class T, class V, V T::* Member>
struct MemberField<Member> {
  using Owner = T;
  static void push(lua_State* state, const T& of) { push_value(state, of.*Member); }
  static void take(lua_State* state, T& of) { take_value(state, of.*Member); }
};

/// A member under its name in scripts, that they may change; and one that they only see.
template <auto Member>
constexpr auto field(std::string_view name) {
  using M = MemberField<Member>;
  return Field<typename M::Owner>{name, &M::push, &M::take};
}
template <auto Member>
constexpr auto shown(std::string_view name) {
  using M = MemberField<Member>;
  return Field<typename M::Owner>{name, &M::push, nullptr};
}

template <class T>
const Field<T>* find_field(std::span<const Field<T>> fields, std::string_view name) {
  for (const Field<T>& each : fields)
    if (each.name == name) return &each;
  return nullptr;
}

/// Replaces the value on top by an empty table whose fields are read by `index` and set by `new_index`, if given.
/// That value becomes the upvalue of `index`.
inline void wrap_in_proxy(lua_State* state, lua_CFunction index, lua_CFunction new_index = nullptr) {
  lua_newtable(state);
  lua_newtable(state);
  lua_pushvalue(state, -3);
  lua_pushcclosure(state, index, 1);
  lua_setfield(state, -2, "__index");
  if (new_index) {
    lua_pushcfunction(state, new_index);
    lua_setfield(state, -2, "__newindex");
  }
  lua_setmetatable(state, -2);
  lua_replace(state, -2);
}

/// Lua owns the object, since a script may keep it after its call. `index` finds it with object_of().
template <class T>
void push_object(lua_State* state, T object, lua_CFunction index) {
  new (lua_newuserdata(state, sizeof(T))) T(std::move(object));
  if (luaL_newmetatable(state, typeid(T).name())) {
    const lua_CFunction destroy = [](lua_State* of) {
      std::destroy_at(static_cast<T*>(lua_touserdata(of, 1)));
      return 0;
    };
    lua_pushcfunction(state, destroy);
    lua_setfield(state, -2, "__gc");
  }
  lua_setmetatable(state, -2);
  wrap_in_proxy(state, index);
}
template <class T>
T& object_of(lua_State* state) {
  return *static_cast<T*>(lua_touserdata(state, lua_upvalueindex(1)));
}

}  // namespace flurm::lua
