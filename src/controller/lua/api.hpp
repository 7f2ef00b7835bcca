// lua/api.hpp — Lua's C API. This library is compiled for Lua 5.3 or 5.4, and again for 5.1.
#pragma once
#include <lua.hpp>

#ifndef LUA_OK
#define LUA_OK 0
#endif
