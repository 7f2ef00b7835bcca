// acct/coordinators.hpp — who coordinates which account: those named in it, and those of the accounts above it.
#pragma once
#include <cstdint>
#include <map>
#include <string>
#include <string_view>

#include "acct/books.hpp"

namespace flurm::acct {

/// Names of accounts or of users, each with whether the user is named in the account itself.
using Coordinated = std::map<std::string, bool>;

/// For lists of many users or accounts: it reads all accounts once, and then an answer costs what it contains.
class Coordinators {
 public:
  /// The books must outlive it, unchanged.
  explicit Coordinators(const Books& books);
  Coordinated accounts_of(const std::string& user) const;
  Coordinated users_of(const std::string& account) const;

 private:
  const Books& books_;
  std::multimap<std::string_view, std::string_view> named_in_;  // a user, and an account that names them
  std::multimap<std::string_view, const Assoc*> by_account_;    // an account's own association on each cluster
  std::multimap<std::uint32_t, const Assoc*> by_parent_;        // the same ones
};

/// The accounts of one user.
Coordinated coordinated(const Books& books, const std::string& user);
/// Whether the account is among them by the tree of one cluster. Costs the depth of that tree.
bool coordinates(const Books& books, const std::string& cluster, const std::string& user, const std::string& account);

}  // namespace flurm::acct
