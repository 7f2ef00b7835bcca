// lua/values.hpp — C++ values as Lua has them, and tables of fields by name.
#pragma once
#include <cmath>
#include <concepts>
#include <cstdint>
#include <limits>
#include <optional>
#include <span>
#include <string>
#include <string_view>

extern "C" {
#include <lauxlib.h>
#include <lua.h>
}

#include "base/types.hpp"

namespace flurm::lua {

/// Lua has all of Slurm's numbers as floating point, as its plugin gives them.
template <class N>
  requires std::integral<N>
void push_value(lua_State* state, N value) {
  lua_pushnumber(state, static_cast<lua_Number>(value));
}
inline void push_value(lua_State* state, TimeS value) { lua_pushnumber(state, static_cast<lua_Number>(value.v)); }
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

/// Pushes an empty table that looks its fields up with `index(object, name)` and sets them with `new_index`, if given.
/// Both find the object with object_of().
inline void push_object(lua_State* state, void* object, lua_CFunction index, lua_CFunction new_index = nullptr) {
  lua_newtable(state);
  lua_newtable(state);
  lua_pushlightuserdata(state, object);
  lua_pushcclosure(state, index, 1);
  lua_setfield(state, -2, "__index");
  if (new_index) {
    lua_pushlightuserdata(state, object);
    lua_pushcclosure(state, new_index, 1);
    lua_setfield(state, -2, "__newindex");
  }
  lua_setmetatable(state, -2);
}
template <class T>
T& object_of(lua_State* state) {
  return *static_cast<T*>(lua_touserdata(state, lua_upvalueindex(1)));
}

}  // namespace flurm::lua
