// http_api/user_names.hpp — user names for one response, which a slow name service must not delay once for each user.
#pragma once
#include <string>

#include "auth/users.hpp"
#include "io/clock.hpp"

namespace flurm::api {

class UserNames {
 public:
  explicit UserNames(auth::Users& users) : users_(users) {}

  /// The name, or else the UID. Blocks; once lookups have taken a second in all, it uses only cached names.
  std::string of(uid_t uid) {
    const std::uint64_t start_us = io::monotonic_us();
    if (waited_us_ < kWaitUs) std::ignore = users_.by_uid(uid);
    waited_us_ += io::monotonic_us() - start_us;
    const auto user = users_.cached_by_uid(uid);
    return user ? user->name : std::to_string(uid);
  }

 private:
  static constexpr std::uint64_t kWaitUs = 1'000'000;
  auth::Users& users_;
  std::uint64_t waited_us_ = 0;
};

}  // namespace flurm::api
