include_guard(GLOBAL)

# Sets `result` to the target of cpp-httplib.
function(flurm_find_httplib result)
  pkg_check_modules(HTTPLIB IMPORTED_TARGET cpp-httplib)
  if(HTTPLIB_FOUND)
    set(${result} PkgConfig::HTTPLIB PARENT_SCOPE)
  else()  # Fedora's and EPEL's package tells only CMake where it is
    find_package(httplib REQUIRED)
    set(${result} httplib::httplib PARENT_SCOPE)
  endif()
endfunction()
