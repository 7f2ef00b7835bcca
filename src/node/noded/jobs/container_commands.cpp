// noded/jobs/container_commands.cpp — see container_commands.hpp.
#include "noded/jobs/container_commands.hpp"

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

}  // namespace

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
        out += directory;
        break;
      case 'e':
        out += directory + "/environment";
        break;
      case 'j':
        out += std::to_string(plan.key.job_id);
        break;
      case 'n':
        out += plan.node_name;
        break;
      case 'r':
        out += in_quotes(root);  // the user's word
        break;
      case 's':
        out += std::to_string(plan.key.step_id);
        break;
      case 't':
        out += '0';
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
  FLURM_TRY(const std::string query, names.fill(conf.query.empty() ? "true" : conf.query));
  FLURM_TRY(const std::string kill, names.fill(conf.kill.empty() ? "true" : conf.kill));
  FLURM_TRY(const std::string remove, names.fill(conf.remove.empty() ? "true" : conf.remove));
  return fmt::format("{} >/dev/null 2>&1 || exit 0\n{} >/dev/null 2>&1\n{} >/dev/null 2>&1\nexit 0\n", query, kill,
                     remove);
}

}  // namespace flurm::noded
