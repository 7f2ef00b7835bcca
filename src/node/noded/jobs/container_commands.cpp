// noded/jobs/container_commands.cpp — see container_commands.hpp.
#include "noded/jobs/container_commands.hpp"

#include <algorithm>
#include <cctype>

#include "fmt/format.h"

namespace flurm::noded {
namespace {

std::string in_quotes(std::string_view word) {
  std::string out = "'";
  for (const char c : word) {
    if (c == '\'')
      out += "'\"'\"'";
    else
      out += c;
  }
  return out + "'";
}

/// For a user's path. It stays bare if it can, because the pattern may have quotes of its own.
std::string as_shell_word(std::string_view word) {
  const auto is_plain = [](char c) {
    return std::isalnum(static_cast<unsigned char>(c)) || std::string_view("/._-+,:@").contains(c);
  };
  return !word.empty() && std::ranges::all_of(word, is_plain) ? std::string(word) : in_quotes(word);
}

bool names_the_process(std::string_view pattern) {
  for (std::size_t at = pattern.find('%'); at != pattern.npos; at = pattern.find('%', at + 2))
    if (pattern.substr(at).starts_with("%p")) return true;
  return false;
}

}  // namespace

std::string ContainerNames::task_directory() const { return fmt::format("{}/task-{}", directory, task); }

Result<std::string> ContainerNames::fill(const std::string& pattern) const {
  std::string out;
  for (std::size_t i = 0; i < pattern.size(); ++i) {
    if (pattern[i] != '%') {
      out += pattern[i];
      continue;
    }
    const char what = ++i < pattern.size() ? pattern[i] : '\0';
    switch (what) {
      case '%':
        out += '%';
        break;
      case '@':
        for (const std::string& word : command) {
          if (&word != &command.front()) out += ' ';
          out += in_quotes(word);
        }
        break;
      case 'b':
        out += bundle.empty() ? task_directory() : as_shell_word(bundle);
        break;
      case 'e':
        out += task_directory() + "/environment";
        break;
      case 'j':
        out += std::to_string(plan.key.job_id);
        break;
      case 'm':
        out += directory;
        break;
      case 'p':
        out += "$$";  // the shell is the task
        break;
      case 'Z':
        out += as_shell_word(plan.work_dir.text());
        break;
      case 'n':
        out += plan.node_name;
        break;
      case 'r':
        out += as_shell_word(root);
        break;
      case 's':
        out += std::to_string(plan.key.step_id);
        break;
      case 't':
        out += std::to_string(task);
        break;
      case 'u':
        out += plan.user.name;
        break;
      case 'U':
        out += std::to_string(plan.user.uid);
        break;
      default:
        return fail(Errc::einval, "oci.conf: unsupported pattern %{} in \"{}\"", what, pattern);
    }
  }
  return out;
}

Result<std::string> container_run_command(const conf::OciConf& conf, const ContainerNames& names) {
  if (!conf.run.empty()) return names.fill(conf.run);
  FLURM_TRY(const std::string create, names.fill(conf.create));
  FLURM_TRY(const std::string start, names.fill(conf.start));
  FLURM_TRY(const std::string query, names.fill(conf.query));
  // The runtime is asked again and again, for it tells of nothing by itself.
  const std::string is = "case $(" + query + " 2>/dev/null | tr -d '[:space:]') in *'\"status\":\"";
  return fmt::format(
      "{0} || exit $?\nn=0; until {2}created\"'*) true;; *) false;; esac; do n=$((n+1)); [ $n -lt 100 ] || exit 1; "
      "sleep "
      "0.1; done\n{1}\nstatus=$?\nwhile {2}running\"'*) true;; *) false;; esac; do sleep 0.1; done\nexit $status\n",
      create, start, is);
}

Result<std::string> container_cleanup_command(const conf::OciConf& conf, const ContainerNames& names) {
  // The task has been killed by then, and its process ID may be another's.
  const auto filled = [&](const std::string& pattern) {
    return names.fill(pattern.empty() || names_the_process(pattern) ? "true" : pattern);
  };
  FLURM_TRY(const std::string query, filled(conf.query));
  FLURM_TRY(const std::string kill, filled(conf.kill));
  FLURM_TRY(const std::string remove, filled(conf.remove));
  return fmt::format("{} >/dev/null 2>&1 || exit 0\n{} >/dev/null 2>&1\n{} >/dev/null 2>&1\nexit 0\n", query, kill,
                     remove);
}

}  // namespace flurm::noded
