// bench/bare_steps.cpp — the least that `srun -n1 PROGRAM` needs of a cluster, as the bound of steps in bench/vs-slurm.
//
//   bare_steps MUNGE_SOCKET CONTROLLER_PORT FOLDER PROGRAM      prints its port on 127.0.0.1, and serves until killed
//
// One process stands for controller, node daemon and supervisor. It does what is not ours to leave out: it takes
// srun's three connections and makes three to it, asks munged for the credentials of these messages and of the step,
// writes one block to the disk before it grants a step, and starts PROGRAM. It decides and keeps nothing: the real
// controller is asked once, and its answers are repeated. The task has no user, limits or streams, and nobody but srun
// hears of its end.
#include <fcntl.h>
#include <netinet/in.h>
#include <spawn.h>
#include <sys/socket.h>
#include <sys/wait.h>
#include <unistd.h>

#include <array>
#include <cerrno>
#include <csignal>
#include <cstdio>
#include <cstdlib>
#include <cstring>
#include <mutex>
#include <string>
#include <thread>
#include <utility>

#include "auth/munge.hpp"
#include "base/slurm_releases.hpp"
#include "exec/fd.hpp"
#include "rpc/frames.hpp"
#include "stepd/io_frames.hpp"
#include "wire/msg/launch_tasks.hpp"
#include "wire/msg/srun.hpp"
#include "wire/msg/step_create.hpp"

namespace flurm {
namespace {

using exec::Fd;
using wire::MsgType;

constexpr int kThreads = 8;  // one for each shell
constexpr std::size_t kSector = 512, kPage = 4096;

/// A bound that leaves something out must not be printed.
void require(bool holds, const char* what) {
  if (holds) return;
  fmt::print(stderr, "bare_steps: cannot {} (last error: {})\n", what, std::strerror(errno));
  std::_Exit(1);
}

sockaddr_in loopback(std::uint16_t port) {
  return {.sin_family = AF_INET, .sin_port = htons(port), .sin_addr = {htonl(INADDR_LOOPBACK)}};
}

Fd send_to(std::uint16_t port, std::string_view bytes) {
  Fd peer(socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0));
  const sockaddr_in address = loopback(port);
  require(peer && connect(peer.get(), reinterpret_cast<const sockaddr*>(&address), sizeof address) == 0, "connect");
  require(exec::write_all(peer.get(), bytes), "send");
  return peer;
}

/// Empty where none comes.
std::string frame_from(const Fd& peer) {
  constexpr std::uint32_t kBytesMax = 4 << 20;
  std::uint32_t length = 0;
  if (recv(peer.get(), &length, sizeof length, MSG_WAITALL) != sizeof length || ntohl(length) > kBytesMax) return {};
  std::string frame(ntohl(length), '\0');
  if (recv(peer.get(), frame.data(), frame.size(), MSG_WAITALL) != std::ssize(frame)) return {};
  return frame;
}

class BareSteps {
 public:
  BareSteps(const char* munge_socket, std::uint16_t controller_port, const char* folder, char* program)
      : munge_(munge_socket),
        controller_port_(controller_port),
        journal_(open(folder, O_TMPFILE | O_WRONLY | O_DSYNC | O_CLOEXEC, 0600)),
        program_(program) {
    require(write_block(kPage), "write in the folder");  // a file that grows costs a second write
    // Past the page cache where the disk allows it, as the controller writes.
    fcntl(journal_.get(), F_SETFL, O_DIRECT);
    if (!write_block(kSector)) fcntl(journal_.get(), F_SETFL, 0);
  }

  void serve(Fd srun) {
    const auto request = rpc::open_frame(frame_from(srun), munge_, {});
    if (!request) fmt::print(stderr, "bare_steps: refused: {}\n", request.error().error.text);
    if (!request || request->identity.uid != getuid()) return;
    if (request->is<wire::LaunchTasks>()) return launch(std::move(srun), *request);
    const bool creates = request->type() == MsgType::REQUEST_JOB_STEP_CREATE;
    require(creates || request->type() == MsgType::REQUEST_HET_JOB_ALLOC_INFO, "answer more than a step's requests");
    Repeated& repeated = creates ? step_ : allocation_;
    std::call_once(repeated.asked, [&] { repeated.answer = ask_controller(*request); });
    if (creates) {
      require(repeated.answer.is<wire::JobStepCreateResponse>(), "get a step from the controller");
      require(write_block(kSector), "write");
      const auto& cred = repeated.answer.as<wire::JobStepCreateResponse>().cred;
      require(cred && munge_.sign(*cred), "sign");
    }
    answer(std::move(srun), *request, repeated.answer.type(), repeated.answer.body());
  }

 private:
  struct Repeated {
    std::once_flag asked;
    rpc::Response answer;
  };

  bool write_block(std::size_t bytes) const {
    alignas(kPage) static constexpr std::array<char, kPage> kBlock{1};
    return pwrite(journal_.get(), kBlock.data(), bytes, 0) == static_cast<ssize_t>(bytes);
  }

  std::string sealed(MsgType type, std::string_view body, std::uint16_t version) const {
    wire::Header header;
    header.version = version;
    header.msg_type = type;
    auto frame = rpc::seal_frame(std::move(header), body, munge_, std::nullopt);
    require(frame.has_value(), "get a credential");
    return std::move(*frame);
  }

  void answer(Fd srun, const rpc::Message& request, MsgType type, std::string_view body) const {
    const std::string frame =
        request.version() < wire::v23_02
            ? sealed(type, body, request.version())
            : wire::frame_head(wire::reply_header(request.header, type), std::nullopt, body.size()).append(body);
    require(exec::write_all(srun.get(), frame), "answer");
    srun.reset();
  }

  rpc::Response ask_controller(const rpc::Message& request) const {
    const Fd controller = send_to(controller_port_, sealed(request.type(), request.body(), request.version()));
    auto response = rpc::open_frame(frame_from(controller), munge_, {.is_answer = true});
    require(response.has_value(), "read the controller's answer");
    return std::move(*response);
  }

  void launch(Fd srun, const rpc::Message& request) const {
    const auto& order = request.as<wire::LaunchTasks>();
    const std::uint16_t version = request.version();
    require(order.ntasks == 1 && !order.io_port.empty() && !order.resp_port.empty(), "start other than one plain task");
    require(munge_.decode(order.cred.signature).has_value(), "check the step's credential");
    answer(std::move(srun), request, MsgType::RESPONSE_SLURM_RC, rpc::Reply::rc(Errc::success, version).body);
    const auto tell = [&](MsgType type, const auto& message) {
      frame_from(send_to(order.resp_port.front(), sealed(type, codec::pack(message, version), version)));
    };

    const stepd::IoInit init{.version = version, .stdout_streams = 1, .stderr_streams = 1, .key = order.cred.signature};
    const Fd streams = send_to(order.io_port.front(), stepd::io_init_message(init));
    pid_t pid = 0;
    const std::array<char*, 2> words{program_, nullptr};
    require(posix_spawn(&pid, program_, nullptr, nullptr, words.data(), environ) == 0, "start the program");
    wire::LaunchTasksResponse launched;
    launched.step_id = order.step_id;
    launched.node_name = order.complete_nodelist;
    launched.local_pids = {static_cast<std::uint32_t>(pid)};
    launched.task_ids = {0};
    tell(MsgType::RESPONSE_LAUNCH_TASKS, launched);

    int status = 0;
    require(waitpid(pid, &status, 0) == pid, "wait for the program");
    std::string ends;
    for (const auto type : {stepd::IoType::stdout_data, stepd::IoType::stderr_data})
      stepd::append_io_frame(ends, type, 0, 0, {});
    require(exec::write_all(streams.get(), ends), "end the streams");
    wire::TaskExit ended;
    ended.step_id = order.step_id;
    ended.return_code = static_cast<std::uint32_t>(status);
    ended.task_id_list = {0};
    tell(MsgType::MESSAGE_TASK_EXIT, ended);
    // To close before srun has would reset the connection, since it sends the end of its input.
    std::array<char, kSector> unread{};
    (void)recv(streams.get(), unread.data(), unread.size(), MSG_WAITALL);
  }

  const auth::Munge munge_;
  const std::uint16_t controller_port_;
  const Fd journal_;
  char* const program_;
  Repeated allocation_, step_;
};

}  // namespace
}  // namespace flurm

int main(int argc, char** argv) {
  using namespace flurm;
  if (argc != 5) {
    (void)std::fputs("usage: bare_steps MUNGE_SOCKET CONTROLLER_PORT FOLDER PROGRAM\n", stderr);
    return 2;
  }
  BareSteps steps(argv[1], static_cast<std::uint16_t>(std::strtoul(argv[2], nullptr, 10)), argv[3], argv[4]);
  const Fd listener(socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0));
  sockaddr_in address = loopback(0);
  socklen_t size = sizeof address;
  auto* const any = reinterpret_cast<sockaddr*>(&address);
  require(listener && bind(listener.get(), any, size) == 0 && listen(listener.get(), SOMAXCONN) == 0 &&
              getsockname(listener.get(), any, &size) == 0,
          "listen");
  require(exec::write_all(STDOUT_FILENO, fmt::format("{}\n", ntohs(address.sin_port))), "say the port");
  sigset_t child{};  // it would cut another thread's recv() short
  sigaddset(&child, SIGCHLD);
  pthread_sigmask(SIG_BLOCK, &child, nullptr);
  const auto serve = [&] {
    while (true) steps.serve(Fd(accept4(listener.get(), nullptr, nullptr, SOCK_CLOEXEC)));
  };
  for (int i = 1; i < kThreads; ++i) std::thread(serve).detach();
  serve();
}
