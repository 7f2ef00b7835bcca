// ctld/control.hpp — what administrators ask of a running controller over HTTP: `POST /api/...`.
//
// Each request carries a MUNGE credential for itself (auth/request_credential.hpp) and is root's or SlurmUser's. Its
// body is a flat JSON object, or empty; so is the answer's, unless a command answers with a file.
#pragma once
#include <cstdint>
#include <functional>
#include <map>
#include <string>
#include <string_view>
#include <vector>

#include "auth/authenticator.hpp"
#include "handlers/audit/request_audit.hpp"
#include "http/server.hpp"
#include "http_api/arguments.hpp"
#include "io/task.hpp"

namespace flurm::ctld {

using api::Arguments;

/// The HTTP status that tells a client to try another controller.
inline constexpr int kMisdirected = 421;

/// 200 with {"message": …} for people and further members for programs.
http::Response control_done(const std::string& message, const std::map<std::string, std::string>& more = {});
/// {"error": text}. Status: 400 for einval, 403 eperm, 409 already/not_supported, 503 when the cluster could not do it
/// now, else 500.
http::Response control_failed(const Error& error);
http::Response control_failed(int status, const std::string& text, const std::map<std::string, std::string>& more = {});

/// The commands by their path. Loop thread only; what a handler uses must outlive the HTTP server.
class Control {
 public:
  using Handler = std::function<io::Task<http::Response>(std::uint32_t uid, Arguments arguments)>;
  /// For a command that changes the state: it passes `audit` to attributed().
  using AuditedHandler = std::function<io::Task<http::Response>(Audit audit, Arguments arguments)>;
  using Wrapper = std::function<io::Task<http::Response>(const AuditedHandler& handler, Audit audit, Arguments)>;

  Control(io::Loop& loop, const auth::Authenticator& authenticator, std::uint32_t slurm_user)
      : loop_(loop), authenticator_(authenticator), slurm_user_(slurm_user) {}

  /// path: "/api/drain". It runs for root and SlurmUser only.
  void on(std::string path, Handler handler);
  void on_audited(std::string path, AuditedHandler handler);
  /// Every handler runs through it.
  void wrap(Wrapper wrapper) { wrapper_ = std::move(wrapper); }
  bool knows(const std::string& path) const { return handlers_.contains(path); }
  /// 404, 405, 401 (no good credential), 403 (of another user), 400 (body), or what the handler answers.
  io::Task<http::Response> answer(http::Request request);

 private:
  io::Loop& loop_;
  const auth::Authenticator& authenticator_;
  std::uint32_t slurm_user_;
  std::map<std::string, AuditedHandler> handlers_;
  Wrapper wrapper_;
};

}  // namespace flurm::ctld
