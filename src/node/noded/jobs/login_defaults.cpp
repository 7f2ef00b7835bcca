// noded/jobs/login_defaults.cpp — see login_defaults.hpp.
#include "noded/jobs/login_defaults.hpp"

#include "conf/lines.hpp"
#include "exec/fd.hpp"

namespace flurm::noded {
namespace {

constexpr std::string_view kLoginSpace = " \t\r";

std::string_view without_space(std::string_view text) {
  text.remove_prefix(std::min(text.find_first_not_of(kLoginSpace), text.size()));
  return text.substr(0, text.find_last_not_of(kLoginSpace) + 1);
}

std::string_view without_quotes(std::string_view value) {
  const bool is_quoted = value.size() > 1 && value.front() == value.back() && (value[0] == '"' || value[0] == '\'');
  return is_quoted ? value.substr(1, value.size() - 2) : value;
}

std::string login_file(const char* path) {
  constexpr std::size_t kLoginFileMax = 1U << 20;
  return exec::read_file(path, kLoginFileMax).value_or("");
}

}  // namespace

void apply_login_defs(std::string_view text, bool is_root, exec::Environment& env) {
  for (std::string_view line : conf::split_list(text, "\n")) {
    line = without_space(line);
    const std::string_view key = line.substr(0, line.find_first_of(kLoginSpace));
    if (key != (is_root ? "ENV_SUPATH" : "ENV_PATH")) continue;
    std::string_view path = without_quotes(without_space(line.substr(key.size())));
    if (path.starts_with("PATH=")) path.remove_prefix(5);
    env.set("PATH", path);
  }
}

void apply_environment_file(std::string_view text, exec::Environment& env) {
  for (std::string_view line : conf::split_list(text, "\n")) {
    line = without_space(line.substr(0, line.find('#')));
    if (line.starts_with("export ")) line = without_space(line.substr(7));
    const std::size_t equals = line.find('=');
    if (equals == 0 || equals == std::string_view::npos || line.find_first_of(kLoginSpace) < equals) continue;
    env.set(line.substr(0, equals), without_quotes(line.substr(equals + 1)));
  }
}

exec::Environment login_defaults(const auth::User& user) {
  exec::Environment env({"HOME=" + user.home, "SHELL=" + (user.shell.empty() ? "/bin/sh" : user.shell),
                         "USER=" + user.name, "LOGNAME=" + user.name, "MAIL=/var/mail/" + user.name});
  env.set("PATH", user.uid == 0 ? "/usr/local/sbin:/usr/local/bin:/sbin:/bin:/usr/sbin:/usr/bin"
                                : "/usr/local/bin:/bin:/usr/bin");
  apply_login_defs(login_file("/etc/login.defs"), user.uid == 0, env);
  for (const char* path : {"/etc/environment", "/etc/default/locale"}) apply_environment_file(login_file(path), env);
  return env;
}

}  // namespace flurm::noded
