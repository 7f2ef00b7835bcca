// http_api/viewer.hpp — who asks, what PrivateData lets them see, and how much each may ask at a time.
#pragma once
#include <map>
#include <memory>
#include <string>

#include "handlers/access/privacy.hpp"
#include "http/request.hpp"

namespace flurm::api {

/// How the viewer was authenticated. A browser adds the last two by itself, also to a request of another site.
enum class Proof : std::uint8_t { none, token, signature, session, proxy };

/// A value: any thread may read it.
struct Viewer {
  std::uint32_t uid;  ///< kNoVal32: came without a credential
  std::uint32_t gid;
  std::string name;  ///< of the user; without a credential, the client's address
  bool is_operator;
  std::uint32_t hidden;  ///< conf::kPrivate… that apply to this viewer
  ctld::JobPrivacy jobs;
  Proof proof;

  bool is_known() const { return uid != kNoVal32; }
  bool manages(const model::Job& job) const { return is_operator || job.request->user_id == uid; }
  bool sees(std::uint32_t what) const { return (hidden & what) == 0; }
};

std::string_view header_of(const http::Request& request, const std::string& name);
/// Another site's page cannot make a browser send a custom header. Errors: access_denied.
Result<void> check_same_site(const http::Request& request);

/// By a trusted proxy, a token, the credential of the `flurm` tool or a session cookie; or nobody.
/// `request` must outlive the task. `signer`: whom its signature has named before, which can be verified only once.
/// Errors: why the credential is refused.
io::Task<Result<Viewer>> identify(ctld::Controller& controller, const http::Request& request,
                                  std::optional<std::uint32_t> signer = {});

state::audit::Origin audit_origin(const Viewer& viewer, const http::Request& request);

/// It comes from this machine, through no proxy, and not from a web page that had its own name resolved to this
/// machine.
bool comes_from_here(const ctld::Controller& controller, const http::Request& request);

/// Answers that are being made or sent. Loop thread only; must outlive what take() returns.
class Places {
 public:
  Places(std::size_t each_max, std::size_t all_max) : each_max_(each_max), all_max_(all_max) {}
  /// Held as long as the pointer is. Operators have no limit of their own. Errors: eagain.
  Result<std::shared_ptr<void>> take(const Viewer& viewer);
  std::size_t taken() const { return all_; }

 private:
  std::size_t each_max_, all_max_, all_ = 0;
  std::map<std::string, std::size_t> by_viewer_;
};

}  // namespace flurm::api
