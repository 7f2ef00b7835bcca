// http_api/page_files.hpp — the files of http_api/page; library.cmake writes the function.
#pragma once
#include <string_view>

namespace flurm::api {

/// Empty: there is no such file.
std::string_view page_file(std::string_view name);

}  // namespace flurm::api
