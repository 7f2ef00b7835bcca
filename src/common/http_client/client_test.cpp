// http_client/client_test.cpp — what the client sends, and how it ends with a server that is silent, slow or endless.
#include "http_client/client.hpp"

#include <gtest/gtest.h>
#include <netinet/in.h>
#include <sys/socket.h>
#include <unistd.h>

#include <array>
#include <thread>

namespace flurm::http_client {
namespace {

using namespace std::chrono_literals;

constexpr std::string_view kOk = "HTTP/1.1 200 OK\r\nContent-Length: 2\r\n\r\nok";

bool write_text(int fd, std::string_view text) { return send(fd, text.data(), text.size(), MSG_NOSIGNAL) > 0; }

/// Reads until the text ends with `end`, or the connection does.
std::string read_until(int fd, std::string_view end = "\r\n\r\n") {
  std::string text;
  std::array<char, 65536> buffer{};
  while (!text.ends_with(end)) {
    const ssize_t size = read(fd, buffer.data(), buffer.size());
    if (size <= 0) break;
    text.append(buffer.data(), size);
  }
  return text;
}

class HttpClient : public testing::Test {
 protected:
  void SetUp() override {
    sockaddr_in address{.sin_family = AF_INET, .sin_addr = {htonl(INADDR_LOOPBACK)}};
    socklen_t size = sizeof address;
    ASSERT_EQ(bind(listener, reinterpret_cast<sockaddr*>(&address), size), 0);
    ASSERT_EQ(getsockname(listener, reinterpret_cast<sockaddr*>(&address), &size), 0);
    port = ntohs(address.sin_port);
    options.origin = origin_of("127.0.0.1", port);
  }
  void TearDown() override {
    shutdown(listener, SHUT_RDWR);
    if (server.joinable()) server.join();
    close(listener);
  }

  /// Gives the first connection to `talk`. Until then the port refuses connections.
  void serve(std::function<void(int)> talk) {
    ASSERT_EQ(listen(listener, 1), 0);
    server = std::thread([this, talk = std::move(talk)] {
      const int fd = accept(listener, nullptr, nullptr);
      if (fd < 0) return;
      talk(fd);
      close(fd);
    });
  }

  /// The request as the server saw it.
  std::string sent(const Request& request, std::string_view end = "\r\n\r\n") {
    std::string seen;
    serve([&](int fd) {
      seen = read_until(fd, end);
      write_text(fd, kOk);
    });
    const auto response = Client(options).send(request);
    shutdown(listener, SHUT_RDWR);
    server.join();
    EXPECT_EQ(response ? response->body : response.error().text, "ok");
    return seen;
  }

  void expect_error(Errc code, std::string_view text, const Request& request = {.target = "/"}) const {
    const auto response = Client(options).send(request);
    ASSERT_FALSE(response);
    EXPECT_EQ(response.error().code, code);
    EXPECT_TRUE(response.error().text.contains(text)) << response.error().text;
  }

  int listener = socket(AF_INET, SOCK_STREAM, 0);
  std::uint16_t port = 0;
  Options options;
  std::thread server;
};

TEST_F(HttpClient, the_target_is_sent_as_given) {
  EXPECT_TRUE(sent({.target = "/a/../b%2fc?d=[1]"}).starts_with("GET /a/../b%2fc?d=[1] HTTP/1.1\r\n"));
}

TEST_F(HttpClient, a_large_body_follows_its_headers_at_once) {
  options.user = "ann";
  options.password = "a:b";
  const std::string body = std::string(3'000'000, '\0') + "end";
  const std::string seen = sent({.method = "POST", .target = "/", .content_type = "text/x", .body = body}, "end");
  const std::string head = seen.substr(0, seen.find("\r\n\r\n") + 2);
  EXPECT_TRUE(head.contains("\r\nAuthorization: Basic YW5uOmE6Yg==\r\n")) << head;
  EXPECT_TRUE(head.contains("\r\nContent-Type: text/x\r\n")) << head;
  EXPECT_FALSE(head.contains("Expect")) << head;
  EXPECT_TRUE(seen.substr(head.size() + 2) == body);
}

TEST_F(HttpClient, the_server_name_need_not_resolve) {
  options = {
      .origin = origin_of("cluster.invalid", port), .server_name = "cluster.invalid", .server_address = "127.0.0.1"};
  EXPECT_TRUE(sent({.target = "/"}).contains("\r\nHost: cluster.invalid:"));
}

TEST_F(HttpClient, proxy_variables_are_ignored) {
  setenv("http_proxy", "http://127.0.0.1:1", 1);
  setenv("no_proxy", "none.invalid", 1);
  EXPECT_TRUE(sent({.target = "/"}).starts_with("GET / "));
}

TEST_F(HttpClient, a_credential_cannot_add_a_header) {
  expect_error(Errc::communications_connection, "control character", {.target = "/", .authorization = "a\r\nB: c"});
}

TEST_F(HttpClient, a_redirect_is_not_followed) {
  serve([](int fd) {
    read_until(fd);
    write_text(fd, "HTTP/1.1 302 Found\r\nLocation: /other\r\nContent-Length: 0\r\n\r\n");
  });
  EXPECT_EQ(Client(options).send({.target = "/"}).value().status, 302);
}

TEST_F(HttpClient, a_kept_connection_serves_the_next_request) {
  options.keep_alive = true;
  serve([](int fd) {
    while (!read_until(fd).empty()) write_text(fd, kOk);
  });
  Client client(options);
  for (int i = 0; i < 3; ++i) EXPECT_EQ(client.send({.target = "/"}).value().body, "ok");
}

TEST_F(HttpClient, a_refused_connection_means_that_nothing_was_sent) {
  expect_error(Errc::communications_connection, "cannot connect to " + options.origin);
}

TEST_F(HttpClient, a_closed_connection_may_have_delivered_the_request) {
  serve([](int fd) { read_until(fd); });
  expect_error(Errc::io, "closed the connection");
}

TEST_F(HttpClient, so_may_a_timeout) {
  options.io_timeout = 1s;
  serve([](int fd) { read_until(fd, "never"); });
  expect_error(Errc::io, "sent no HTTP response for 1 s");
}

TEST_F(HttpClient, a_response_that_keeps_arriving_does_not_time_out) {
  options.io_timeout = 2s;
  serve([](int fd) {
    read_until(fd);
    write_text(fd, "HTTP/1.1 200 OK\r\n\r\n");
    for (int i = 0; i < 25 && write_text(fd, "x"); ++i) std::this_thread::sleep_for(100ms);
  });
  EXPECT_EQ(Client(options).send({.target = "/"}).value().body, std::string(25, 'x'));
}

TEST_F(HttpClient, an_endless_body_is_cut_off) {
  options.response_bytes_max = 5000;
  serve([](int fd) {
    for (bool open = write_text(fd, "HTTP/1.1 200 OK\r\n\r\n"); open;) open = write_text(fd, "more");
  });
  expect_error(Errc::io, "exceeds 5000 bytes");
}

TEST_F(HttpClient, endless_headers_are_cut_off) {
  options.response_bytes_max = 5000;
  serve([](int fd) {
    for (bool open = write_text(fd, "HTTP/1.1 200 OK\r\n"); open;) open = write_text(fd, "A: b\r\n");
  });
  expect_error(Errc::io, "exceeds 5000 bytes");
}

TEST_F(HttpClient, an_interruption_ends_the_wait) {
  static Interruption interruption;
  options.interruption = &interruption;
  serve([](int fd) {
    read_until(fd);
    interruption.raise();
    read_until(fd);
  });
  expect_error(Errc::io, "interrupted");
}

}  // namespace
}  // namespace flurm::http_client
