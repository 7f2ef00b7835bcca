// cli/where.cpp — see where.hpp.
#include "cli/where.hpp"

#include <filesystem>
#include <optional>

#include "cli/control.hpp"
#include "cli/local_sbatch.hpp"
#include "conf/retry_options.hpp"
#include "conf/script_header.hpp"
#include "exec/fd.hpp"

namespace flurm::cli {
namespace {

struct Directives {
  std::string lines;  ///< those before the first command
  std::string error;  ///< why the script's #FLURM lines would be rejected
};

/// None unless the file is a script.
Result<std::optional<Directives>> directives_of(const std::string& path) {
  constexpr std::size_t kScriptBytesMax = std::size_t{64} << 20;
  std::error_code error;
  if (!std::filesystem::is_regular_file(path, error)) return std::nullopt;
  const std::string script = exec::read_file(path, kScriptBytesMax).value_or("");
  if (!script.starts_with("#!")) return std::nullopt;
  if (script.find('\r') < script.find('\n')) return fail(Errc::einval, "{} does not have Unix line breaks", path);
  std::string lines = "\n";
  for (const std::string_view line : conf::header_lines(script)) {
    if (line.starts_with("#SBATCH") || line.starts_with("#FLURM") || line.starts_with("#PBS") ||
        line.starts_with("#BSUB"))
      lines.append(line) += '\n';
  }
  const auto read = conf::read_retry_directives(script);
  return Directives{std::move(lines), read ? "" : read.error().text};
}

std::string quoted_word(std::string_view word) {
  std::string out = "'";
  for (const char each : word) out += each == '\'' ? R"('"'"')" : each == '\n' ? " " : std::string(1, each);
  return out + "' ";
}

}  // namespace

Result<void> print_availability(const ObserveOptions& options, const std::vector<std::string>& arguments) {
  std::string script, script_error, variables, words;
  for (const std::string& word : arguments) {
    FLURM_TRY(const auto directives, word.starts_with('-') ? std::nullopt : directives_of(word));
    if (directives) {
      script = "-J " + quoted_word(std::filesystem::path(word).filename().string()) + directives->lines;
      script_error = directives->error;
      break;
    }
    words += quoted_word(word);
  }
  for (const std::string& word : arguments.empty() ? arguments : sbatch_options_of_environment(script + words))
    variables += quoted_word(word);
  const LocalSbatch sbatch(options.local_dir);
  const LocalSbatch::Errors errors = sbatch.test(arguments, !script.empty());
  std::string query;
  // As in sbatch, the command line overrides the environment, and that overrides the script.
  const std::string all_options = script + variables + words;
  for (const auto& [name, value] : {std::pair{"options", all_options},
                                    {"release", sbatch.release()},
                                    {"client_error", script_error.empty() ? errors.own : script_error},
                                    {"test_error", errors.controller}})
    if (!value.empty()) query += fmt::format("{}={}&", name, percent_encoded(value));
  return print_report(options, "/api/where", false, query);
}

}  // namespace flurm::cli
