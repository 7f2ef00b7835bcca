// http_api/viewer.hpp — who asks, what the policy lets them see, and how much each may ask at a time.
#pragma once
#include <map>
#include <memory>
#include <string>

#include "handlers/context/controller.hpp"
#include "http/request.hpp"

namespace flurm::api {

/// How the viewer was authenticated. A browser adds the last two by itself, also to a request of another site.
enum class Proof : std::uint8_t { none, token, signature, session, proxy };

using policy::Action;

/// A value: any thread may read it.
struct Viewer {
  std::uint32_t uid;  ///< kNoVal32: came without a credential
  std::uint32_t gid;
  std::string name;  ///< of the user; without a credential, the client's address
  /// Takes all to be private in slurmdbd.conf, unless the route has asked the accounting daemon.
  policy::Actor actor;
  Proof proof;

  bool is_known() const { return uid != kNoVal32; }
  bool is_operator() const { return actor.role() >= policy::Role::operator_; }
  bool may(Action action, const policy::Target& target = {}) const { return actor.may(action, target); }
  bool may(Action action, const model::Job& job) const { return actor.may(action, job); }
  bool sees(const model::Job& job) const { return may(Action::view_job, job); }
};

std::string_view header_of(const http::Request& request, const std::string& name);
/// With a certificate, no secret that can be used again travels in clear text. Errors: access_denied.
Result<void> check_encrypted(const ctld::Controller& controller, const http::Request& request);
/// Another site's page cannot make a browser send a custom header. Errors: access_denied.
Result<void> check_same_site(const http::Request& request);

/// By a trusted proxy, a token, the credential of the `flurm` tool or a session cookie; or nobody.
/// `request` must outlive the task. `signer`: whom its signature has named before, which can be verified only once.
/// Errors: why the credential is refused.
io::Task<Result<Viewer>> identify(ctld::Controller& controller, const http::Request& request,
                                  std::optional<std::uint32_t> signer = {});

state::audit::Origin audit_origin(const Viewer& viewer, const http::Request& request);

/// A process of root or SlurmUser on this host has sent it, for itself: it is no proxy, and no browser whose page had
/// its own name resolved to this host.
bool is_from_local_daemon_user(const ctld::Controller& controller, const http::Request& request);

/// Answers that are being made or sent. Loop thread only; must outlive what take() returns.
class Places {
 public:
  Places(std::size_t each_max, std::size_t all_max) : each_max_(each_max), all_max_(all_max) {}
  /// Held as long as the pointer is. An operator may take half of all. Errors: eagain.
  Result<std::shared_ptr<void>> take(const Viewer& viewer);
  std::size_t taken() const { return all_; }

 private:
  std::size_t each_max_, all_max_, all_ = 0;
  std::map<std::string, std::size_t> by_viewer_;
};

}  // namespace flurm::api
