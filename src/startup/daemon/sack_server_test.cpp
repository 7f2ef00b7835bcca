// daemon/sack_server_test.cpp — a program of a user gets a token from a daemon over a real socket, and has one checked.
#include "daemon/sack_server.hpp"

#include <gtest/gtest.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/un.h>
#include <unistd.h>

#include <filesystem>
#include <fstream>

#include "auth/sack.hpp"
#include "io/worker.hpp"

namespace flurm::daemon {
namespace {

class SackServerTest : public testing::Test {
 protected:
  SackServerTest() {
    char name[] = "/tmp/flurm-sack-XXXXXX";
    folder = mkdtemp(name);
    std::ofstream(folder + "/slurm.key") << std::string(32, 'k');
    chmod((folder + "/slurm.key").c_str(), 0600);
  }
  ~SackServerTest() override { std::filesystem::remove_all(folder); }

  auth::TokenOptions options(bool with_ids = false) const {
    return {.folder = folder,
            .cluster = "c",
            .slurm_user = getuid(),
            .use_client_ids = with_ids,
            .on_identity = {},
            .now = {}};
  }
  /// Does `work` on another thread while the server serves.
  template <class Work>
  void beside_server(Work work, bool with_ids = false) {
    io::Loop loop(2);
    const auth::Tokens tokens(options(with_ids));
    auth::Users users;
    SackServer server(loop, tokens, users, folder + "/socket");
    io::spawn(run(loop, std::move(work)));
    loop.run();
  }
  template <class Work>
  static io::Task<> run(io::Loop& loop, Work work) {
    auto working = io::on_worker(loop, std::move(work));
    co_await working;
    loop.stop();
  }
  auth::SackClient client() const { return auth::SackClient({folder + "/none", folder + "/socket"}); }

  std::string folder;
};

TEST_F(SackServerTest, makes_tokens_for_who_asks_and_checks_them) {
  beside_server([this] {
    const auto token = client().encode("payload", getuid());
    ASSERT_TRUE(token) << token.error().text;
    const auto decoded = client().decode(*token);
    ASSERT_TRUE(decoded) << decoded.error().text;
    EXPECT_EQ(decoded->uid, getuid());
    EXPECT_EQ(decoded->payload, "payload");
    const auto by_daemon = auth::Tokens(options()).decode(*token);
    ASSERT_TRUE(by_daemon) << by_daemon.error().text;
    EXPECT_EQ(by_daemon->uid, getuid());

    EXPECT_FALSE(client().decode(*client().encode("x", getuid() + 1))) << "for somebody else";
    std::string altered = *token;
    altered[altered.size() / 2] = altered[altered.size() / 2] == 'A' ? 'B' : 'A';
    EXPECT_EQ(client().decode(altered).error().code, Errc::protocol_authentication);
  });
}

TEST_F(SackServerTest, tells_the_daemons_who_the_user_is) {
  std::optional<wire::Identity> heard;
  beside_server(
      [&] {
        auth::TokenOptions others = options(true);
        others.on_identity = [&](const wire::Identity& id) { heard = id; };
        const auto token = client().encode("x");
        ASSERT_TRUE(token) << token.error().text;
        EXPECT_TRUE(auth::Tokens(others).decode(*token));
      },
      true);
  ASSERT_TRUE(heard);
  EXPECT_EQ(heard->uid, getuid());
  EXPECT_EQ(heard->pw_name, auth::this_user().name);
  EXPECT_EQ(heard->gids.size(), heard->gr_names.size());
}

TEST_F(SackServerTest, ends_connections_that_say_nothing_sensible) {
  beside_server([this] {
    for (const std::string& wrong :
         {std::string("\x2d\0\xff\xff\xff\xff\0\0\xfa\1", 10), std::string("\x2d\0\0\0\0\4\0\0\0\1", 10),
          std::string("\x2d\0\0\0\0\0\0\0\xfa\1", 10)}) {
      const int fd = socket(AF_UNIX, SOCK_STREAM, 0);
      ASSERT_GE(fd, 0);
      sockaddr_un address{};
      address.sun_family = AF_UNIX;
      (folder + "/socket").copy(address.sun_path, sizeof address.sun_path - 1);
      ASSERT_EQ(connect(fd, reinterpret_cast<const sockaddr*>(&address), sizeof address), 0);
      ASSERT_EQ(send(fd, wrong.data(), wrong.size(), MSG_NOSIGNAL), static_cast<ssize_t>(wrong.size()));
      char answer = 0;
      EXPECT_EQ(recv(fd, &answer, 1, 0), 0);
      close(fd);
    }
    EXPECT_TRUE(client().encode("x")) << "others are served";
  });
}

TEST_F(SackServerTest, without_a_daemon_the_error_names_the_sockets) {
  const auto made = client().encode("x");
  ASSERT_FALSE(made);
  EXPECT_EQ(made.error().code, Errc::auth_cred_invalid);
  EXPECT_NE(made.error().text.find(folder + "/socket"), std::string::npos) << made.error().text;
}

}  // namespace
}  // namespace flurm::daemon
