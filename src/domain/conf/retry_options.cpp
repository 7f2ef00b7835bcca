// conf/retry_options.cpp — see retry_options.hpp.
#include "conf/retry_options.hpp"

#include <algorithm>
#include <array>
#include <cmath>

#include "conf/lines.hpp"
#include "conf/values.hpp"
#include "model/attempt.hpp"
#include "model/task_set.hpp"

namespace flurm::conf {
namespace {

constexpr std::uint16_t kRetryCountMax = 1000;
constexpr std::size_t kDirectiveBytesMax = 8192, kStallFileBytesMax = 4096;
constexpr std::string_view kDirectiveBlanks = " \t\r";

template <std::optional<std::uint16_t> RetryOptions::* field>
Result<void> set_run_count(std::string_view value, RetryOptions& out) {
  if (value.size() > 1 && value.starts_with('0')) return fail(Errc::einval, "'{}' has a leading zero", value);
  FLURM_TRY(const auto count, parse_number(value, 0, kRetryCountMax));
  out.*field = static_cast<std::uint16_t>(count);
  return {};
}

Result<void> set_retry_on(std::string_view value, RetryOptions& out) {
  namespace bit = model::retry_on;
  static constexpr Word kCauses[] = {{"node", bit::node},       {"stall", bit::stall}, {"oom", bit::oom},
                                     {"timeout", bit::timeout}, {"error", bit::error}, {"all", bit::all}};
  FLURM_TRY(const auto causes, parse_flags(value, kCauses));
  if (causes == 0) return fail(Errc::einval, "the list is empty");
  out.on = static_cast<std::uint8_t>(causes);
  return {};
}

template <std::optional<std::uint16_t> RetryOptions::* percent>
Result<void> set_retry_factor(std::string_view value, RetryOptions& out) {
  FLURM_TRY(out.*percent, parse_factor_percent(value));
  return {};
}

Result<void> set_retry_exit(std::string_view value, RetryOptions& out) {
  FLURM_TRY_VOID(parse_exit_codes(value));
  out.exit_codes = value;
  return {};
}

Result<void> set_retry_delay(std::string_view value, RetryOptions& out) {
  constexpr std::uint32_t kDelayMaxS = 7 * 24 * 3600;
  FLURM_TRY(out.delay_s, parse_time_with_unit_s(value));
  if (out.delay_s > kDelayMaxS) return fail(Errc::einval, "'{}' is longer than 7 days", value);
  return {};
}

Result<void> set_stall_timeout(std::string_view value, RetryOptions& out) {
  FLURM_TRY(const std::uint32_t seconds, parse_time_s(value));
  out.stall_timeout_s = seconds == kInfinite32 ? 0 : seconds;
  return {};
}

Result<void> set_stall_file(std::string_view value, RetryOptions& out) {
  if (value.size() > kStallFileBytesMax || value.contains('\0'))
    return fail(Errc::einval, "not a path of at most {} bytes", kStallFileBytesMax);
  if (value.starts_with('~') || value.contains('$'))
    return fail(Errc::einval,
                "variables and ~ are not expanded in '{}'; write the whole path, one that is relative to the working "
                "directory, or patterns such as %u and %j",
                value);
  out.stall_file = value;
  return {};
}

struct RetryOption {
  std::string_view name, variable;
  Result<void> (*set)(std::string_view value, RetryOptions& out);
};
constexpr auto kRetryOptions = std::to_array<RetryOption>({
    {"--retry", "FLURM_RETRY", set_run_count<&RetryOptions::count>},
    {"--retry-on", "FLURM_RETRY_ON", set_retry_on},
    {"--retry-exit", "FLURM_RETRY_EXIT", set_retry_exit},
    {"--retry-delay", "FLURM_RETRY_DELAY", set_retry_delay},
    {"--retry-mem", "FLURM_RETRY_MEM", set_retry_factor<&RetryOptions::memory_percent>},
    {"--retry-time", "FLURM_RETRY_TIME", set_retry_factor<&RetryOptions::time_percent>},
    {"--continue", "FLURM_CONTINUE", set_run_count<&RetryOptions::continuations>},
    {"--stall-timeout", "FLURM_STALL_TIMEOUT", set_stall_timeout},
    {"--stall-file", "FLURM_STALL_FILE", set_stall_file},
});

std::string known_names(std::string_view RetryOption::* name) {
  std::string list;
  for (const RetryOption& each : kRetryOptions) list += (list.empty() ? "" : ", ") + std::string(each.*name);
  return list;
}

bool mentions_option(std::string_view text) {
  return text.contains("--retry") || text.contains("--stall") || text.contains("--continue");
}

/// For a message that goes to a terminal and to the log.
std::unexpected<Error> option_error(std::string_view where, std::string_view why) {
  constexpr std::size_t kBytesMax = 400;
  std::string text = fmt::format("{}: {}", where.substr(0, kBytesMax), why.substr(0, kBytesMax));
  std::ranges::replace_if(text, [](unsigned char each) { return each < ' ' || each == 0x7f; }, '?');
  return fail(Errc::einval, "{}", text);
}

/// For sbatch, a comment begins at any "#". For a shell, it begins only with a word.
Result<std::vector<std::string>> split_directive(std::string_view text, bool has_hashes_in_words) {
  if (text.size() > kDirectiveBytesMax) return fail(Errc::einval, "longer than {} bytes", kDirectiveBytesMax);
  std::vector<std::string> words;
  char quote = 0;
  bool is_in_word = false;
  for (const char each : text) {
    if (quote == 0 && each == '#' && !(has_hashes_in_words && is_in_word)) break;
    if (quote == 0 && kDirectiveBlanks.contains(each)) {
      is_in_word = false;
      continue;
    }
    if (!std::exchange(is_in_word, true)) words.emplace_back();
    if (quote == 0 ? each == '"' || each == '\'' : each == quote)
      quote = quote == 0 ? each : '\0';
    else
      words.back() += each;
  }
  if (quote != 0) return fail(Errc::einval, "a quote is not closed");
  return words;
}

/// "--name=value" or "--name value".
Result<void> read_retry_words(const std::vector<std::string>& words, RetryOptions& out) {
  for (std::size_t i = 0; i < words.size(); ++i) {
    const std::string_view word = words[i], name = word.substr(0, word.find('='));
    const auto* option = std::ranges::find(kRetryOptions, name, &RetryOption::name);
    if (option == kRetryOptions.end())
      return option_error(fmt::format("'{}'", name),
                          "unknown option; the options are " + known_names(&RetryOption::name));
    const bool takes_next = name == word && i + 1 < words.size() && !words[i + 1].starts_with("--");
    const std::string_view value = takes_next ? words[++i] : word.substr(std::min(name.size() + 1, word.size()));
    if (value.empty()) return option_error(name, "needs a value");
    if (const auto set = option->set(value, out); !set) return option_error(name, set.error().text);
  }
  return {};
}

Result<void> read_retry_line(std::string_view line, RetryOptions& out) {
  constexpr std::string_view kPrefix = "#FLURM";
  if (!same_word(line.substr(0, kPrefix.size()), kPrefix)) return {};
  const std::string_view rest = line.substr(kPrefix.size());
  if (line.starts_with(kPrefix) && (rest.empty() || kDirectiveBlanks.contains(rest.front()))) {
    FLURM_TRY(const auto words, split_directive(rest, true));
    return read_retry_words(words, out);
  }
  if (mentions_option(rest)) return fail(Errc::einval, "the line must start with #FLURM and a space");
  return {};
}

/// Follows the commands of a shell script far enough to tell where it only quotes text, such as another job's script.
class ScriptBody {
 public:
  bool has_begun() const { return has_begun_; }
  bool is_in_text() const { return quote_ != 0 || !delimiter_.empty(); }

  void add(std::string_view line) {
    has_begun_ = true;
    if (!delimiter_.empty()) {
      if (line == delimiter_) delimiter_ = {};
      return;
    }
    for (std::size_t at = 0; at < line.size(); ++at) {
      const char each = line[at];
      if (each == '\\' && quote_ != '\'')
        ++at;
      else if (quote_ == 0 ? each == '"' || each == '\'' : each == quote_)
        quote_ = quote_ == 0 ? each : '\0';
      else if (quote_ == 0 && each == '#' && (at == 0 || kDirectiveBlanks.contains(line[at - 1])))
        return;
      else if (quote_ == 0 && line.substr(at).starts_with("<<"))
        at = begin_here_document(line, at);
    }
  }

 private:
  /// Returns the position of the operator's last "<".
  std::size_t begin_here_document(std::string_view line, std::size_t at) {
    if (line.substr(at).starts_with("<<<")) return at + 2;
    const std::string_view word = line.substr(std::min(line.find_first_not_of("<-\\'\" \t", at), line.size()));
    delimiter_ = word.substr(0, word.find_first_of("'\" \t;|&<>)"));
    return at + 1;
  }

  std::string_view delimiter_;  // of a here-document
  char quote_ = 0;
  bool has_begun_ = false;
};

/// A line that looks like a directive, but would not be read as one.
Result<void> check_not_hidden(std::string_view line, bool is_in_header) {
  const std::size_t at = line.find("#FLURM");
  if (at == line.npos || !mentions_option(line.substr(at))) return {};
  const std::string_view before = line.substr(0, at);
  if (before.contains('\r')) return fail(Errc::einval, "the lines end with CR; save the script with LF line ends");
  const auto is_visible = [](unsigned char each) { return each > ' ' && each < 0x80; };
  if (std::ranges::any_of(before, is_visible)) return {};
  if (at != 0)
    return fail(Errc::einval, "the line begins with a no-break space or another invisible character; remove it");
  if (is_in_header) return {};
  return fail(Errc::einval, "it follows the first command, where it has no effect; move it up, or write ##FLURM");
}

Result<RetryRule> parse_retry_rule(std::string_view text) {
  static constexpr Word kModes[] = {{"off", 0}, {"report", 1}, {"act", 2}};
  FLURM_TRY(const auto words, directive_words(text));
  RetryRule rule;
  std::vector<std::string> options;
  for (const std::string& word : words) {
    const std::size_t equals = word.find('=');
    const std::string key = lower(word.substr(0, equals)), value = equals == word.npos ? "" : word.substr(equals + 1);
    if (key != "partition" && key != "qos" && key != "mode") {
      options.push_back(word);
    } else if (value.empty()) {
      return option_error(key, "needs a value");
    } else if (key == "mode") {
      FLURM_TRY(const auto mode, parse_word(value, kModes));
      rule.mode = static_cast<RetryRule::Mode>(mode);
    } else if (key == "qos") {
      rule.qos = lower(value);
    } else {
      rule.partition = value;
    }
  }
  FLURM_TRY_VOID(read_retry_words(options, rule.options));
  if (rule.options.stall_file) return fail(Errc::einval, "only a job can set --stall-file");
  return rule;
}

}  // namespace

Result<std::uint16_t> parse_factor_percent(std::string_view value) {
  const bool is_plain =
      (value.ends_with('x') || value.ends_with('X')) && value.find_first_not_of("0123456789.") == value.size() - 1;
  const double factor = is_plain ? parse_decimal(value.substr(0, value.size() - 1)).value_or(0) : 0;
  if (factor < 1 || factor > 100)
    return fail(Errc::einval, "'{}' is not allowed; allowed: a factor from 1x to 100x, such as 1.5x", value);
  return static_cast<std::uint16_t>(std::lround(factor * 100));
}

Result<model::TaskSet> parse_exit_codes(std::string_view value) {
  constexpr std::uint32_t kExitCodeMax = 255;
  const bool is_plain = value.find_first_not_of("0123456789,-") == value.npos;
  auto codes = model::TaskSet::parse(value, kExitCodeMax);
  if (!is_plain || !codes || codes->empty() || codes->contains(0))
    return fail(Errc::einval, "'{}' is not allowed; allowed: exit codes from 1 to 255, such as 75,130-143", value);
  return codes;
}

void RetryOptions::complete_with(const RetryOptions& other) {
  if (!count) count = other.count;
  if (!on) on = other.on;
  if (!memory_percent) memory_percent = other.memory_percent;
  if (!time_percent) time_percent = other.time_percent;
  if (!stall_timeout_s) stall_timeout_s = other.stall_timeout_s;
  if (!stall_file) stall_file = other.stall_file;
  if (!exit_codes) exit_codes = other.exit_codes;
  if (!delay_s) delay_s = other.delay_s;
  if (!continuations) continuations = other.continuations;
}

Result<std::vector<std::string>> directive_words(std::string_view text) { return split_directive(text, false); }

Result<RetryOptions> read_retry_directives(std::string_view script) {
  RetryOptions options;
  if (!mentions_option(script) && !script.contains("#FLURM")) return options;
  ScriptBody body;
  for (std::size_t number = 1; !script.empty(); ++number) {
    std::string_view line = script.substr(0, script.find('\n'));
    script.remove_prefix(std::min(line.size() + 1, script.size()));
    line.remove_prefix(std::min(line.find_first_not_of(kDirectiveBlanks), line.size()));
    if (line.empty()) continue;
    const bool is_in_header = !body.has_begun() && line.starts_with('#');
    Result<void> read = body.is_in_text() ? Result<void>() : check_not_hidden(line, is_in_header);
    if (read && is_in_header) read = read_retry_line(line, options);
    if (!read) return fail(Errc::einval, "#FLURM in line {} of the script: {}", number, read.error().text);
    if (!is_in_header) body.add(line);
  }
  return options;
}

Result<RetryOptions> read_retry_arguments(const std::vector<std::string>& words) {
  RetryOptions options;
  FLURM_TRY_VOID(read_retry_words(words, options));
  return options;
}

Result<void> read_retry_variable(std::string_view variable, RetryOptions& options) {
  if (!variable.starts_with("FLURM_")) return {};
  const std::string_view name = variable.substr(0, variable.find('='));
  const auto* option = std::ranges::find(kRetryOptions, name, &RetryOption::variable);
  if (name == "FLURM_RETRY_DEFAULT" || name == "FLURM_RETRY_MAX" || name == "FLURM_RETRY_KEEP_NODES_TIME")
    return {};  // of flurm.conf
  if (option == kRetryOptions.end() &&
      (name.starts_with("FLURM_RETRY") || name.starts_with("FLURM_STALL") || name.starts_with("FLURM_CONTINU")))
    return option_error(name, "unknown variable; the variables are " + known_names(&RetryOption::variable));
  if (option == kRetryOptions.end() || variable.size() <= name.size() + 1) return {};
  if (const auto set = option->set(variable.substr(name.size() + 1), options); !set)
    return option_error(name, set.error().text);
  return {};
}

Result<RetryRule> parse_retry_default(std::string_view text) {
  FLURM_TRY(RetryRule rule, parse_retry_rule(text));
  if (rule.options.empty() && rule.mode != RetryRule::Mode::off) return fail(Errc::einval, "the line has no option");
  // A job that does not write checkpoints would start from the beginning each time.
  if (rule.options.continuations) return fail(Errc::einval, "only a job can set --continue");
  return rule;
}

Result<RetryRule> parse_retry_maximum(std::string_view text) {
  FLURM_TRY(RetryRule rule, parse_retry_rule(text));
  if (rule.options.stall_timeout_s || rule.options.on || rule.options.exit_codes || rule.options.delay_s ||
      rule.options.empty())
    return fail(Errc::einval, "allowed: maxima of --retry, --retry-mem, --retry-time and --continue");
  return rule;
}

}  // namespace flurm::conf
