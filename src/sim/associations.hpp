// sim/associations.hpp — the accounting database's users and associations, which an administrator changes.
#pragma once
#include <map>
#include <string>
#include <vector>

#include "acct/books.hpp"
#include "wire/msg/accounting_update.hpp"

namespace flurm::sim {

/// Root is always there, and runs all jobs.
class Associations {
 public:
  /// Adds, modifies or deletes a user. Returns the update for the controllers.
  wire::AccountingUpdate change();
  std::vector<wire::UserRec> users() const;
  std::vector<wire::AssocRec> all() const;
  /// How a controller's copy differs; empty if it does not.
  std::string difference(const acct::Books& copy) const;

 private:
  std::map<std::string, wire::AssocRec> of_user_;
  std::uint32_t last_id_ = 2;
};

}  // namespace flurm::sim
