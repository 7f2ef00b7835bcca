// http/server_test.cpp — requests reach the loop, answers come back, and slow or ended handlers cost no thread.
#include "http/server.hpp"

#include <curl/curl.h>
#include <gtest/gtest.h>
#include <netinet/in.h>
#include <sys/socket.h>
#include <unistd.h>

#include <thread>

#include "io/event.hpp"

namespace flurm::http {
namespace {

struct Curl {
  struct Reply {
    long status = 0;
    std::string content_type, body;
  };

  /// Sends a GET, or a POST if there is a body.
  Reply ask(const std::string& target, const std::string& body = "") const {
    Reply reply;
    CURL* curl = curl_easy_init();
    curl_slist* headers = curl_slist_append(nullptr, "X-Test: yes");
    curl_easy_setopt(curl, CURLOPT_URL, ("http://127.0.0.1:" + std::to_string(port) + target).c_str());
    curl_easy_setopt(curl, CURLOPT_PROXY, "");
    curl_easy_setopt(curl, CURLOPT_HTTPHEADER, headers);
    if (!body.empty()) curl_easy_setopt(curl, CURLOPT_POSTFIELDS, body.c_str());
    curl_easy_setopt(curl, CURLOPT_WRITEFUNCTION, collect);
    curl_easy_setopt(curl, CURLOPT_WRITEDATA, &reply.body);
    EXPECT_EQ(curl_easy_perform(curl), CURLE_OK);
    const char* type = nullptr;
    curl_easy_getinfo(curl, CURLINFO_RESPONSE_CODE, &reply.status);
    curl_easy_getinfo(curl, CURLINFO_CONTENT_TYPE, &type);
    reply.content_type = type ? type : "";
    curl_easy_cleanup(curl);
    curl_slist_free_all(headers);
    return reply;
  }
  static std::size_t collect(char* data, std::size_t, std::size_t size, void* body) {
    static_cast<std::string*>(body)->append(data, size);
    return size;
  }

  std::uint16_t port;
};

class HttpTest : public testing::Test {
 protected:
  io::Task<Response> handle(Request request) {
    seen = request;
    if (request.path == "/slow") {
      auto waiting = released.wait(io::Deadline::never());
      (void)co_await waiting;
    }
    if (request.path == "/long") co_return Response{.body = std::string(5'000'001, 'x')};
    if (request.path == "/missing") co_return Response{404, "text/plain", "no such thing\n"};
    co_return Response{.body = "{\"n\":" + request.query["n"] + "}"};
  }
  /// Runs `ask` on a thread of its own while the loop turns.
  void client(std::function<void(Curl&)> ask) {
    auto made = Server::listen(loop, options, [this](Request request) { return handle(std::move(request)); });
    ASSERT_TRUE(made) << made.error().text;
    server = std::move(*made);
    std::thread thread([&] {
      Curl http{server->port()};
      ask(http);
      loop.stop();
    });
    loop.run();
    thread.join();
    server.reset();
    released.set({});
  }
  /// A connection that has sent `text`.
  int say(const std::string& text) {
    sockaddr_in address{.sin_family = AF_INET, .sin_port = htons(server->port()), .sin_addr = {htonl(INADDR_LOOPBACK)}};
    const int fd = socket(AF_INET, SOCK_STREAM, 0);
    EXPECT_EQ(connect(fd, reinterpret_cast<sockaddr*>(&address), sizeof address), 0);
    send(fd, text.data(), text.size(), MSG_NOSIGNAL);
    return fd;
  }
  /// Closes the connection; 0: it ended without an answer.
  static int status_of(int fd) {
    char line[13] = {};
    recv(fd, line, sizeof line - 1, MSG_WAITALL);
    close(fd);
    return std::atoi(line + 9);
  }
  Options options{.host = "127.0.0.1", .body_bytes_max = 1000, .answer_ms = 300};
  io::Loop loop;
  std::unique_ptr<Server> server;
  io::Event released{loop};
  Request seen;
};

TEST_F(HttpTest, a_request_arrives_whole_and_is_answered) {
  client([](Curl& http) {
    const auto got = http.ask("/a%20b?n=7", "text");
    EXPECT_EQ(got.status, 200);
    EXPECT_EQ(got.body, "{\"n\":7}");
    EXPECT_EQ(got.content_type, "application/json");
    EXPECT_EQ(http.ask("/missing").status, 404);
  });
  EXPECT_EQ(seen.path, "/missing");
  EXPECT_EQ(seen.peer, "127.0.0.1");
}

TEST_F(HttpTest, headers_and_body_are_passed_on) {
  client([](Curl& http) { http.ask("/x?n=1", "text"); });
  EXPECT_EQ(seen.method, "POST");
  EXPECT_EQ(seen.headers["x-test"], "yes");
  EXPECT_EQ(seen.body, "text");
}

TEST_F(HttpTest, a_body_over_the_bound_is_refused) {
  client([](Curl& http) { EXPECT_EQ(http.ask("/x?n=1", std::string(1001, 'x')).status, 413); });
  EXPECT_EQ(seen.path, "");
}

TEST_F(HttpTest, a_slow_handler_costs_its_own_client_a_504) {
  client([](Curl& http) {
    EXPECT_EQ(http.ask("/slow").status, 504);
    EXPECT_EQ(http.ask("/x?n=2").status, 200);
  });
}

TEST_F(HttpTest, what_nobody_began_with_can_be_asked_elsewhere) {
  auto made = Server::listen(loop, {.host = "127.0.0.1", .answer_ms = 50},
                             [this](Request request) { return handle(std::move(request)); });
  ASSERT_TRUE(made) << made.error().text;
  server = std::move(*made);
  const int fd = say("POST /x?n=1 HTTP/1.0\r\n\r\n");  // nobody turns the loop
  server.reset();
  EXPECT_EQ(status_of(fd), 421);
  loop.post([this] { loop.stop(); });
  loop.run();
  EXPECT_EQ(seen.path, "") << "and nothing came of it later";
}

TEST_F(HttpTest, a_long_answer_arrives_whole) {
  client([](Curl& http) { EXPECT_EQ(http.ask("/long").body.size(), 5'000'001u); });
}

TEST_F(HttpTest, the_deadline_is_for_the_whole_request) {
  options.request_ms = 200;
  client([this](Curl&) {
    const int fd = say("GET /x HTTP/1.1\r\n");
    int lines = 0;
    for (; lines < 1000 && send(fd, "A: b\r\n", 6, MSG_NOSIGNAL) == 6; ++lines) usleep(20'000);
    EXPECT_LT(lines, 1000);
    EXPECT_EQ(status_of(fd), 408);
  });
}

TEST_F(HttpTest, the_oldest_unfinished_request_gives_way) {
  options.connections_max = 2;
  client([this](Curl& http) {
    const int first = say("GET "), second = say("GET ");
    EXPECT_EQ(http.ask("/x?n=1").status, 200);
    EXPECT_EQ(status_of(first), 0);
    close(second);
  });
}

TEST_F(HttpTest, what_is_out_of_form_reaches_no_handler) {
  client([this](Curl&) {
    const std::string post = "POST /x HTTP/1.1\r\n";
    const std::pair<std::string, int> cases[] = {{"GET x HTTP/1.1", 400},
                                                 {"GET /x", 400},
                                                 {"BREW /x HTTP/1.1", 501},
                                                 {post + "no colon", 400},
                                                 {post + "Content-Length: -1", 400},
                                                 {post + "Content-Length: 0\r\ncontent-length: 1", 400},
                                                 {post + "Transfer-Encoding: gzip", 400},
                                                 {post + "Transfer-Encoding: chunked\r\n\r\n1\r\nab", 400},
                                                 {post + "Transfer-Encoding: chunked\r\n\r\nfff", 413},
                                                 {post + "A: " + std::string(kHeadBytesMax, 'a'), 431}};
    for (const auto& [head, status] : cases) EXPECT_EQ(status_of(say(head + "\r\n\r\n")), status) << head.substr(0, 60);
  });
  EXPECT_EQ(seen.path, "");
}

TEST_F(HttpTest, a_body_may_come_in_chunks) {
  client([this](Curl&) {
    const int fd = say("POST /x HTTP/1.1\r\nTransfer-Encoding: Chunked\r\n\r\n");
    for (const char byte : std::string("3\r\nin \r\nA;x=y\r\ntwo chunks\r\n0\r\nTrailer: x\r\n\r\n")) {
      send(fd, &byte, 1, MSG_NOSIGNAL);
      usleep(1000);
    }
    EXPECT_EQ(status_of(fd), 200);
  });
  EXPECT_EQ(seen.body, "in two chunks");
}

TEST_F(HttpTest, a_client_that_expects_it_is_told_to_continue) {
  client([this](Curl&) {
    const int fd = say("POST http://a:1?n=2 HTTP/1.1\r\nHost: b\r\nExpect: 100-continue\r\nContent-Length: 1\r\n\r\n");
    std::string interim(25, ' ');
    recv(fd, interim.data(), interim.size(), MSG_WAITALL);
    EXPECT_EQ(interim, "HTTP/1.1 100 Continue\r\n\r\n");
    send(fd, "x", 1, MSG_NOSIGNAL);
    EXPECT_EQ(status_of(fd), 200);
  });
  EXPECT_EQ(seen.headers["host"] + seen.path + seen.query["n"] + seen.body, "a:1/2x");
}

TEST_F(HttpTest, a_taken_port_is_told) {
  client([this](Curl&) {
    const auto second = Server::listen(loop, {.host = "127.0.0.1", .port = server->port()}, {});
    ASSERT_FALSE(second);
    EXPECT_EQ(second.error().code, Errc::io);
  });
}

}  // namespace
}  // namespace flurm::http
