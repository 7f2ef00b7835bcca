// http_api/asked.hpp — an admitted request, and the responses to it.
#pragma once
#include "http/server.hpp"
#include "http_api/facts.hpp"
#include "http_api/records.hpp"

namespace flurm::api {

http::Response refusal(int status, std::string_view text);
http::Response refusal(const Error& error);
http::Response done();

/// Workers read it while its coroutine waits.
struct Asked {
  http::Request request;
  Viewer viewer;
  std::string subject;  ///< {job} or {node} of the path
  ctld::Replica::Snapshot state;
  std::shared_ptr<const conf::Config> config;
  ProcessFacts process;

  /// Of the query; empty if it is missing.
  std::string parameter(const std::string& name) const;
  /// Errors: einval.
  Result<std::uint64_t> number(const std::string& name, std::uint64_t otherwise, std::uint64_t min,
                               std::uint64_t max) const;
  http::Response answer(const Result<Report>& report) const;
  http::Response answer(const Json& json) const { return answer(Report{json, ""}); }
};

}  // namespace flurm::api
