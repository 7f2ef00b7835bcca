// http/certificate.hpp — a server's TLS certificate and key, reloaded when their files change.
#pragma once
#include <memory>
#include <string>

#include "base/result.hpp"
#include "io/timer.hpp"

struct ssl_ctx_st;

namespace flurm::http {

using TlsContext = std::shared_ptr<ssl_ctx_st>;

/// Reads PEM files. Blocks. Errors: einval.
Result<TlsContext> load_certificate(const std::string& chain_file, const std::string& key_file);

/// Loop thread only.
class Certificate {
 public:
  /// Blocks for the first load.
  Certificate(io::Loop& loop, std::string chain_file, std::string key_file);
  /// The last pair that could be loaded, or null.
  TlsContext context() const;

 private:
  struct Files;
  std::shared_ptr<Files> files_;
  io::Timer timer_;
};

}  // namespace flurm::http
