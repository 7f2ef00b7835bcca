// cli/help.cpp — see help.hpp.
#include "cli/help.hpp"

#include <algorithm>
#include <numeric>

#include "CLI/CLI.hpp"
#include "base/words.hpp"
#include "fmt/format.h"

namespace flurm::cli {
namespace {

constexpr std::size_t kHelpWidth = 100, kHelpIndent = 26;

constexpr std::pair<std::string_view, std::string_view> kCommandGroups[] = {
    {"User commands", "explain,where,balance,wait,rerun,update,top,web"},
    {"Monitoring commands", "status,health,nodes,scheduler,report,audit,inspect"},
    {"Administration commands",
     "config,accounts,budget,drain,resume,gpu,cluster,federation,backup,upgrade,versions,migrate"},
    {"Testing commands", "local,simulate"},
    {"Troubleshooting commands", "support-bundle,log,state,replay"}};

std::vector<const CLI::App*> commands_of(const CLI::App& app) {
  return app.get_subcommands([](const CLI::App*) { return true; });
}

const CLI::App* command_named(const CLI::App& app, const std::string& name) {
  for (const CLI::App* each : commands_of(app))
    if (each->check_name(name)) return each;
  return nullptr;
}

std::string full_name(const CLI::App& app) {
  return app.get_parent() ? full_name(*app.get_parent()) + " " + app.get_name() : app.get_name();
}

/// Continues a line that has reached column `indent`.
std::string wrapped(std::string_view text, std::size_t indent) {
  std::string out;
  while (text.size() > kHelpWidth - indent) {
    const std::size_t cut = text.rfind(' ', kHelpWidth - indent);
    if (cut == text.npos) break;
    out.append(text.substr(0, cut)).append("\n").append(indent, ' ');
    text.remove_prefix(cut + 1);
  }
  return out.append(text) + "\n";
}

std::string help_item(const std::string& name, const std::string& description) {
  if (description.empty()) return "  " + name + "\n";
  const bool fits = name.size() + 4 <= kHelpIndent;
  return fmt::format("  {}{}{}", name,
                     fits ? std::string(kHelpIndent - 2 - name.size(), ' ') : "\n" + std::string(kHelpIndent, ' '),
                     wrapped(description, kHelpIndent));
}

/// Without what CLI11 adds for its validators.
std::string placeholder_of(const CLI::Option& option) {
  if (option.get_type_size() == 0 || option.get_expected_max() == 0) return "";
  std::string name = option.get_type_name();
  if (const std::size_t colon = name.find(':'); colon != name.npos && name[colon - 1] != '[') name.resize(colon);
  return " " + (name.ends_with("INT") ? "N" : name);
}

std::string command_list(const CLI::App& app) {
  std::string text;
  if (app.get_parent()) {
    for (const CLI::App* each : commands_of(app)) text += help_item(each->get_name(), each->get_description());
    return text.empty() ? text : "\nCommands:\n" + text;
  }
  for (const auto& [title, names] : kCommandGroups) {
    text += fmt::format("\n{}:\n", title);
    for (const std::string_view name : split_names(names))
      text += help_item(std::string(name), command_named(app, std::string(name))->get_description());
  }
  return text;
}

std::string help_text(const CLI::App& app) {
  std::string usage = full_name(app) + (commands_of(app).empty() ? " [OPTIONS]" : " COMMAND"), arguments, options;
  for (const CLI::Option* each : app.get_options()) {
    if (each->get_group().empty()) continue;
    if (each->nonpositional()) {
      options += help_item(each->get_name(false, true) + placeholder_of(*each), each->get_description());
      continue;
    }
    const std::string name = each->get_name(true, false);
    usage += each->get_required() ? " " + name : " [" + name + "]";
    if (!each->get_description().empty()) arguments += help_item(name, each->get_description());
  }
  if (app.get_allow_extras()) usage += " [SBATCH_OPTIONS] [SCRIPT]";
  return wrapped(app.get_description(), 0) + "Usage: " + usage + "\n" + command_list(app) +
         (arguments.empty() ? "" : "\nArguments:\n" + arguments) + "\nOptions:\n" + options;
}

std::size_t edit_distance(std::string_view from, std::string_view to) {
  std::vector<std::size_t> row(to.size() + 1);
  std::iota(row.begin(), row.end(), std::size_t{0});
  for (const char letter : from) {
    std::size_t diagonal = row[0]++;
    for (std::size_t i = 1; i < row.size(); ++i)
      diagonal = std::exchange(
          row[i], std::min({row[i] + 1, row[i - 1] + 1, diagonal + (lower_letter(letter) == to[i - 1] ? 0 : 1)}));
  }
  return row.back();
}

/// Among the commands of `app`, and theirs. Null if none is close.
const CLI::App* closest_command(const CLI::App& app, const std::string& word) {
  std::vector<const CLI::App*> candidates = commands_of(app);
  for (const CLI::App* each : commands_of(app)) std::ranges::copy(commands_of(*each), std::back_inserter(candidates));
  const auto distance = [&](const CLI::App* each) {
    return word.size() > 1 && each->get_name().starts_with(word) ? 1 : edit_distance(word, each->get_name());
  };
  const CLI::App* best = std::ranges::min(candidates, {}, distance);
  return distance(best) <= std::min<std::size_t>(word.size() / 2, 2) ? best : nullptr;
}

}  // namespace

void use_own_help(CLI::App& app) {
  app.formatter_fn([](const CLI::App* command, const std::string&, CLI::AppFormatMode) { return help_text(*command); });
  app.set_help_flag("-h,--help", "print this help");
}

std::optional<int> check_command(const CLI::App& app, const std::vector<std::string>& words) {
  const bool wants_help = !words.empty() && words.front() == "help";
  const CLI::App* command = &app;
  auto word = words.begin() + (wants_help ? 1 : 0);
  for (; word != words.end() && !word->starts_with('-') && !commands_of(*command).empty(); ++word) {
    if (const CLI::App* next = command_named(*command, *word)) {
      command = next;
      continue;
    }
    const CLI::App* meant = closest_command(*command, *word);
    fmt::print(stderr, "flurm: unknown command '{}'; {}\n", *word,
               meant ? fmt::format("did you mean '{}'?", full_name(*meant))
                     : fmt::format("see '{} --help'", full_name(*command)));
    return 2;
  }
  if (!wants_help && (word != words.end() || commands_of(*command).empty())) return std::nullopt;
  fmt::print(wants_help ? stdout : stderr, "{}", help_text(*command));
  return wants_help ? 0 : 2;
}

}  // namespace flurm::cli
