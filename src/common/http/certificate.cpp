// http/certificate.cpp — see certificate.hpp.
#include "http/certificate.hpp"

#include <openssl/err.h>
#include <openssl/ssl.h>
#include <sys/stat.h>

#include <cstring>

#include "base/health.hpp"
#include "base/log.hpp"

namespace flurm::http {
namespace {

constexpr std::uint64_t kCheckMs = 2000;

Result<TlsContext> unusable(const std::string& file) {
  const unsigned long code = ERR_get_error();
  ERR_clear_error();
  const char* reason = ERR_SYSTEM_ERROR(code) ? std::strerror(ERR_GET_REASON(code)) : ERR_reason_error_string(code);
  const int library = ERR_GET_LIB(code);
  const bool is_undecodable = !ERR_SYSTEM_ERROR(code) && library != ERR_LIB_X509 && library != ERR_LIB_SSL;
  return fail(Errc::einval, "cannot use {}: {}{}", file, reason ? reason : "invalid PEM file",
              is_undecodable ? "; expected PEM text without a passphrase, with LF or CRLF line endings" : "");
}

/// The change time also follows a chmod.
std::string file_version(const std::string& path) {
  struct stat info{};
  if (stat(path.c_str(), &info) != 0) return "missing ";
  return fmt::format("{} {} {}.{} ", info.st_ino, info.st_size, info.st_ctim.tv_sec, info.st_ctim.tv_nsec);
}

}  // namespace

Result<TlsContext> load_certificate(const std::string& chain_file, const std::string& key_file) {
  ERR_clear_error();
  TlsContext context(SSL_CTX_new(TLS_server_method()), SSL_CTX_free);
  if (!context) return unusable(chain_file);
  SSL_CTX_set_min_proto_version(context.get(), TLS1_2_VERSION);
  SSL_CTX_set_options(context.get(), SSL_OP_NO_RENEGOTIATION);
  SSL_CTX_set_default_passwd_cb(context.get(), [](char*, int, int, void*) { return 0; });  // never prompt
  if (SSL_CTX_use_certificate_chain_file(context.get(), chain_file.c_str()) != 1) return unusable(chain_file);
  if (SSL_CTX_use_PrivateKey_file(context.get(), key_file.c_str(), SSL_FILETYPE_PEM) != 1 ||
      SSL_CTX_check_private_key(context.get()) != 1)
    return unusable(key_file);
  return context;
}

struct Certificate::Files {
  std::string chain, key;
  // A worker's, while is_checking.
  std::string version;
  std::optional<Result<TlsContext>> loaded;
  // The loop's.
  bool is_checking = false;
  TlsContext context;
  health::Condition problem;

  void check() {
    const std::string current = file_version(chain) + file_version(key);
    if (std::exchange(version, current) != current) loaded = load_certificate(chain, key);
  }

  void take_result() {
    is_checking = false;
    const auto result = std::exchange(loaded, std::nullopt);
    if (result && *result) {
      context = **result;
      problem.clear();
      log(Level::info, "http.certificate_loaded", {{"file", chain}});
    } else if (result) {
      problem.set({"the HTTPS certificate cannot be loaded"});
      log(Level::error, "http.certificate_invalid", {{"error", result->error().text}});
    }
  }
};

Certificate::Certificate(io::Loop& loop, std::string chain_file, std::string key_file)
    : files_(std::make_shared<Files>()), timer_(loop, [&loop, files = files_] {
        if (!std::exchange(files->is_checking, true))
          loop.queue_slow_work([files] { files->check(); }, [files] { files->take_result(); });
      }) {
  files_->chain = std::move(chain_file);
  files_->key = std::move(key_file);
  files_->check();
  files_->take_result();
  timer_.start(kCheckMs, kCheckMs);
}

TlsContext Certificate::context() const { return files_->context; }

}  // namespace flurm::http
