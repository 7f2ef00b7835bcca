// programs/flurmlua.cpp — runs job_submit.lua or jobcomp.lua for flurmctld, which asks on standard input
// (jobsubmit/messages.hpp): flurmlua SCRIPT CLUSTER_NAME. With a FOLDER behind these it calls one function of
// burst_buffer.lua (jobsubmit/buffer_call.hpp). `flurmlua --check SCRIPT` prints "ok" or a syntax error, for flurm
// config check.
#include <fcntl.h>
#include <sys/prctl.h>
#include <sys/resource.h>
#include <sys/socket.h>
#include <unistd.h>

#include <algorithm>
#include <csignal>
#include <cstdio>
#include <fstream>
#include <sstream>

#include "base/sanitizers.hpp"
#include "base/utf8.hpp"
#include "config_loader/files.hpp"
#include "lua/api.hpp"
#include "lua/buffer_function.hpp"
#include "lua/dialect.hpp"
#include "lua/script.hpp"

namespace {

using namespace flurm;

/// A script that takes more is in a loop.
constexpr rlim_t kMemoryMax = rlim_t{4} << 30;

int controller_socket = -1;

bool read_all(char* to, std::size_t left) {
  while (left != 0) {
    const ssize_t got = read(controller_socket, to, left);
    if (got <= 0) return false;
    to += got;
    left -= static_cast<std::size_t>(got);
  }
  return true;
}

bool write_all(std::string_view bytes) {
  while (!bytes.empty()) {
    const ssize_t sent = send(controller_socket, bytes.data(), bytes.size(), MSG_NOSIGNAL);
    if (sent <= 0) return false;
    bytes.remove_prefix(static_cast<std::size_t>(sent));
  }
  return true;
}

/// The next message of that kind; none: the controller has ended.
std::optional<std::string> receive(jobsubmit::Kind kind) {
  std::string header(jobsubmit::kHeaderBytes, '\0');
  if (!read_all(header.data(), header.size())) return std::nullopt;
  const auto read = jobsubmit::read_header(header);
  if (!read || read->kind != kind) return std::nullopt;
  std::string body(read->length, '\0');
  if (!read_all(body.data(), body.size())) return std::nullopt;
  return body;
}

std::optional<std::string> ask_controller(const jobsubmit::Ask& wish) {
  if (!write_all(jobsubmit::frame_of(jobsubmit::Kind::ask, wish))) _exit(0);
  const auto body = receive(jobsubmit::Kind::told);
  if (!body) _exit(0);
  auto told = codec::unpack<jobsubmit::Told>(*body, wire::kNewestVersion);
  return told ? std::move(told->text) : std::nullopt;
}

std::string variable_value(const char* name) {
  const char* value = std::getenv(name);
  return value ? value : "";
}

lua::Dialect dialect_of_environment(std::string_view script) {
  const std::string version = variable_value(jobsubmit::kLuaVersionVariable);
  const bool is_unknown = version == jobsubmit::kUnknownLuaVersion;
  const std::string form = variable_value(jobsubmit::kGresFormVariable);
  return {.floats = version != "compatible" && !is_unknown,
          .refuses_execute = is_unknown && !script.ends_with(jobsubmit::kCompletionScript),
          .slash = form == "auto" ? std::nullopt : std::optional(form == "slash"),
          .site_has_slash = [] {
            static const unsigned release = site::clients_release(variable_value("SLURM_CONF"));
            return release >= 2311;
          }};
}

int print_syntax_check(const std::string& script) {
  constexpr std::size_t kLineMax = 300;  // Lua quotes a token of any length
  const Result<void> checked = lua::check_syntax(script);
  std::string line = checked ? "ok" : as_utf8(checked.error().text.substr(0, kLineMax));
  std::ranges::replace(line, '\n', ' ');
  return std::puts(line.c_str()) < 0 ? 1 : 0;
}

#if LUA_VERSION_NUM > 501
const char* call_folder = nullptr;

/// The controller has died. The next leader calls the function again, so this call ends with all that it started.
void end_call(int) {
  const int folder = open(call_folder, O_PATH | O_DIRECTORY);
  for (const char* name : {jobsubmit::kCallFile, jobsubmit::kScriptFile, jobsubmit::kPathFile})
    if (folder >= 0) unlinkat(folder, name, 0);
  rmdir(call_folder);
  kill(-getpid(), SIGKILL);
}

int call_once(const std::string& script, const std::string& cluster_name, const char* folder) {
  call_folder = folder;
  std::signal(SIGHUP, end_call);
  prctl(PR_SET_PDEATHSIG, SIGHUP);
  std::ostringstream bytes;
  bytes << std::ifstream(std::string(folder) + "/" + jobsubmit::kCallFile, std::ios::binary).rdbuf();
  const auto call = codec::unpack<jobsubmit::BufferCall>(bytes.view(), wire::kNewestVersion);
  if (!call) return 1;
  const jobsubmit::BufferAnswer answer = lua::call_buffer_function(script, cluster_name, folder, *call);
  std::ofstream out(std::string(folder) + "/" + jobsubmit::kAnswerFile, std::ios::binary);
  return out << codec::pack(answer, wire::kNewestVersion) << std::flush ? 0 : 1;
}
#endif

}  // namespace

int main(int argc, char** argv) {
#if LUA_VERSION_NUM > 501
  if (argc == 4) return call_once(argv[1], argv[2], argv[3]);  // no limit of memory, which data movers would inherit
#endif
  if (argc != 3) {
    std::fputs("flurmlua is an internal helper that is started by flurmctld\n", stderr);
    return 1;
  }
  const rlimit memory{kMemoryMax, kMemoryMax};
  if (!kHasShadowMemory) setrlimit(RLIMIT_AS, &memory);
  if (std::string_view(argv[1]) == "--check") return print_syntax_check(argv[2]);
  // Programs that the script starts must not read the controller's requests.
  controller_socket = fcntl(STDIN_FILENO, F_DUPFD_CLOEXEC, 3);
  if (controller_socket < 0 || !std::freopen("/dev/null", "r", stdin)) return 1;
  lua::dialect() = dialect_of_environment(argv[1]);
  lua::Script script(argv[1], argv[2], ask_controller);
  while (const auto body = receive(jobsubmit::Kind::question)) {
    auto question = codec::unpack<jobsubmit::Question>(*body, wire::kNewestVersion);
    if (!question) return 1;
    if (!write_all(jobsubmit::frame_of(jobsubmit::Kind::verdict, script.judge(std::move(*question))))) break;
  }
  return 0;
}
