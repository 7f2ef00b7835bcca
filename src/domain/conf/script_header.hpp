// conf/script_header.hpp — the comments of a batch script in which sbatch looks for options.
#pragma once
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace flurm::conf {

/// The lines before the first command.
std::vector<std::string_view> header_lines(std::string_view script);

/// The value that the #SBATCH lines give to an option such as "--partition", or to its short form such as "-p". The
/// last one wins.
std::optional<std::string> script_option(std::string_view script, std::string_view name,
                                         std::string_view short_name = "");

}  // namespace flurm::conf
