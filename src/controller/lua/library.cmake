# Runs a site's scripts in Lua, in the program flurmlua.
if(NOT FLURM_WITH_LUA)
  return()
endif()
pkg_search_module(LUA IMPORTED_TARGET lua5.4 lua-5.4 lua54 lua5.3 lua-5.3 lua)
flurm_feature_needs(LUA Lua LUA_FOUND)
flurm_library(NAME lua SELDOM DEPS base codec wire conf io jobsubmit EXTERNAL PkgConfig::LUA)
