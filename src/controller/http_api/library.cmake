# What a controller tells over HTTP. The files of page/ become part of the program.
flurm_library(NAME http_api SELDOM
  DEPS base model conf recovery acct budget federation policy state sched translate admission workload io exec auth rpc http http_client transport replica leader handlers)

file(GLOB page_files CONFIGURE_DEPENDS ${CMAKE_CURRENT_LIST_DIR}/page/*)
if(FLURM_WITH_CHARTS)
  list(APPEND page_files ${FLURM_DYGRAPHS})
endif()
set_property(DIRECTORY APPEND PROPERTY CMAKE_CONFIGURE_DEPENDS ${page_files})
set(page_rows "")
foreach(path IN LISTS page_files)
  get_filename_component(file_name ${path} NAME)
  file(READ ${path} text)
  string(APPEND page_rows "  if (name == \"${file_name}\") return R\"page(${text})page\";\n")
endforeach()
file(CONFIGURE OUTPUT ${CMAKE_BINARY_DIR}/page_files.cpp @ONLY CONTENT
  "#include \"http_api/page_files.hpp\"\nstd::string_view flurm::api::page_file(std::string_view name) {\n@page_rows@  return {};\n}\n")
target_sources(flurm_http_api PRIVATE ${CMAKE_BINARY_DIR}/page_files.cpp)
set_source_files_properties(${CMAKE_BINARY_DIR}/page_files.cpp PROPERTIES SKIP_UNITY_BUILD_INCLUSION ON)
