// stepd/pmi_server_test.cpp — tasks that do not follow the protocol. The test plays them, and srun.
#include "stepd/pmi_server.hpp"

#include <gtest/gtest.h>
#include <netinet/in.h>
#include <sys/socket.h>
#include <unistd.h>

#include <array>

namespace flurm::stepd {
namespace {

class PmiServerTest : public testing::Test {
 protected:
  void SetUp() override {
    sockaddr_in address{.sin_family = AF_INET, .sin_port = 0, .sin_addr = {htonl(INADDR_LOOPBACK)}, .sin_zero = {}};
    socklen_t size = sizeof address;
    ASSERT_EQ(bind(srun_.get(), reinterpret_cast<sockaddr*>(&address), size), 0);
    ASSERT_EQ(getsockname(srun_.get(), reinterpret_cast<sockaddr*>(&address), &size), 0);
    exec::StepPmi step;
    step.srun_port = ntohs(address.sin_port);
    step.task_count = 1;
    server_.emplace(step, ClientHost{"127.0.0.1", {}}, "n1", nullptr);
    task_ = server_->add_task(0).value();
  }
  /// Returns the responses.
  std::string send_as_task(const std::string& commands) {
    EXPECT_TRUE(exec::write_all(task_.get(), commands));
    for (bool is_busy = true; is_busy;) {
      std::vector<pollfd> waits;
      server_->add_waits(waits);
      is_busy = poll(waits.data(), waits.size(), 0) > 0;
      server_->handle(waits);
    }
    std::array<char, 4096> buffer{};
    const ssize_t n = recv(task_.get(), buffer.data(), buffer.size(), MSG_DONTWAIT);
    return {buffer.data(), n > 0 ? static_cast<std::size_t>(n) : 0};
  }
  int connections_to_srun() const {
    int count = 0;
    while (exec::Fd(accept(srun_.get(), nullptr, nullptr))) ++count;
    return count;
  }

  exec::Fd srun_{socket(AF_INET, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0)}, task_;
  std::optional<PmiServer> server_;
};

// The step daemon waits for each connection, for seconds if the port does not respond.
TEST_F(PmiServerTest, a_repeated_fence_is_not_sent) {
  ASSERT_EQ(listen(srun_.get(), 16), 0);
  EXPECT_EQ(send_as_task("cmd=barrier_in\ncmd=barrier_in\ncmd=barrier_in\n"), "");
  EXPECT_EQ(connections_to_srun(), 1);
}

TEST_F(PmiServerTest, no_fence_is_sent_after_one_has_failed) {
  EXPECT_EQ(send_as_task("cmd=barrier_in\n"), "cmd=barrier_out rc=-1\n");
  ASSERT_EQ(listen(srun_.get(), 16), 0);
  EXPECT_EQ(send_as_task("cmd=barrier_in\n"), "cmd=barrier_out rc=-1\n");
  EXPECT_EQ(connections_to_srun(), 0);
}

TEST_F(PmiServerTest, a_value_beyond_the_limit_is_rejected) {
  const std::string put = "cmd=put key=k value=" + std::string(60'000, 'v') + "\n";
  std::string response = "cmd=put_result rc=0\n";
  for (int i = 0; i < 5000 && response == "cmd=put_result rc=0\n"; ++i) response = send_as_task(put);
  EXPECT_TRUE(response.starts_with("cmd=put_result rc=1")) << response;
}

}  // namespace
}  // namespace flurm::stepd
