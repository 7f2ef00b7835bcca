// rpc/web.cpp — see the header.
#include "rpc/web.hpp"

#include <algorithm>
#include <cstddef>

#include "fmt/format.h"

namespace flurm::rpc {
namespace {

constexpr std::size_t kRequestMax = 8192;
constexpr std::string_view kMethods[] = {"GET ", "HEAD"};

std::string_view reason(int status) {
  switch (status) {
    case 200:
      return "OK";
    case 204:
      return "No Content";
    case 403:
      return "Forbidden";
    case 404:
      return "Not Found";
    default:
      return "Refused";
  }
}

}  // namespace

bool is_web_request(std::string_view begin) {
  return std::ranges::any_of(kMethods, [&](std::string_view method) { return begin.starts_with(method); });
}

io::Task<Result<std::string>> read_web_request(io::Stream& stream, std::string& buffer, io::Deadline deadline) {
  while (buffer.find("\r\n\r\n") == buffer.npos) {
    if (buffer.size() > kRequestMax) co_return fail(Errc::parse, "a request of more than {} bytes", kRequestMax);
    auto reading = stream.read_append(buffer, deadline);
    const Result<std::size_t> read = co_await reading;
    if (!read) co_return fail(read.error());
    if (*read == 0) co_return fail(Errc::closed, "the client ended within its request");
  }
  const std::string_view line = std::string_view(buffer).substr(0, buffer.find("\r\n"));
  const std::size_t from = line.find(' ') + 1, to = line.find_first_of(" ?", from);
  if (to == line.npos || line[from] != '/') co_return fail(Errc::parse, "no request: {}", line.substr(0, 80));
  co_return std::string(line.substr(from, to - from));
}

std::string web_answer(const WebPage& page) {
  return fmt::format("HTTP/1.1 {} {}\r\nContent-Type: {}\r\nContent-Length: {}\r\nConnection: close\r\n\r\n{}",
                     page.status, reason(page.status), page.type, page.text.size(), page.text);
}

}  // namespace flurm::rpc
