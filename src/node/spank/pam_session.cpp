// spank/pam_session.cpp — see pam_session.hpp. (slurm 22.05 slurmstepd/pam_ses.c)
#include "spank/pam_session.hpp"

#if FLURM_WITH_PAM
#include <security/pam_appl.h>
#include <security/pam_misc.h>

namespace flurm::spank {
namespace {

constexpr const char* kService = "slurm";  // a file in /etc/pam.d

}  // namespace

Result<PamSession> PamSession::open(const std::string& user, const std::string& host) {
  const pam_conv talk{misc_conv, nullptr};  // to a standard input that is empty: questions fail
  pam_handle* handle = nullptr;
  int rc = pam_start(kService, user.c_str(), &talk, &handle);
  if (rc != PAM_SUCCESS) return fail(Errc::node_execve_failed, "pam_start: {}", pam_strerror(nullptr, rc));
  const auto give_up = [&](const char* where) {
    const std::string why = pam_strerror(handle, rc);
    pam_end(handle, rc);
    return fail(Errc::node_execve_failed, "{}: {}", where, why);
  };
  if ((rc = pam_set_item(handle, PAM_RUSER, user.c_str())) != PAM_SUCCESS) return give_up("pam_set_item RUSER");
  if ((rc = pam_set_item(handle, PAM_RHOST, host.c_str())) != PAM_SUCCESS) return give_up("pam_set_item RHOST");
  if ((rc = pam_setcred(handle, PAM_ESTABLISH_CRED)) != PAM_SUCCESS) return give_up("pam_setcred");
  if ((rc = pam_open_session(handle, 0)) != PAM_SUCCESS) {
    pam_setcred(handle, PAM_DELETE_CRED);
    return give_up("pam_open_session");
  }
  return PamSession(handle);
}

void PamSession::Close::operator()(pam_handle* handle) const {
  pam_close_session(handle, 0);
  pam_end(handle, pam_setcred(handle, PAM_DELETE_CRED));
}

}  // namespace flurm::spank

#else
#include "base/build_features.hpp"

namespace flurm::spank {

Result<PamSession> PamSession::open(const std::string&, const std::string&) {
  return fail(Errc::node_execve_failed, "{}", missing_feature_message(BuildFeature::pam));
}

void PamSession::Close::operator()(pam_handle*) const {}

}  // namespace flurm::spank
#endif
