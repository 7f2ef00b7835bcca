// flurmcred — prints a packed credential of its user, or an error message. flurmstepd links no authentication library,
// and starts this for a PMI spawn request, which srun takes only with a credential.
#include <unistd.h>

#include <cstdlib>

#include "auth/munge.hpp"
#include "auth/sack.hpp"
#include "codec/pack.hpp"
#include "exec/fd.hpp"

namespace {

using namespace flurm;

int print_credential(const auth::Authenticator& authenticator) {
  const auto credential = authenticator.encode("", getuid());
  const std::string output =
      credential ? codec::pack(wire::AuthSection{.plugin_id = authenticator.plugin(), .credential = *credential}, 0)
                 : credential.error().text;
  return exec::write_all(STDOUT_FILENO, output) && credential ? 0 : 1;
}

}  // namespace

int main() {
  const char *munge = std::getenv("MUNGE_SOCKET"), *sack = std::getenv("SACK_SOCKET");
  if (!munge || !sack) {
    (void)exec::write_all(STDERR_FILENO, "flurmcred is an internal helper that is started by flurmstepd\n");
    return 1;
  }
  if (*sack != '\0') return print_credential(auth::SackClient(std::vector<std::string>{sack}));
  return print_credential(auth::Munge(munge));
}
