# Runs a site's scripts in Lua, in the program flurmlua.
if(NOT FLURM_WITH_LUA)
  return()
endif()
flurm_library(NAME lua SELDOM DEPS base codec wire conf io jobsubmit EXTERNAL PkgConfig::LUA)
