// dbd/common/tree_places.hpp — the left number of each association in its cluster's tree, kept until the books change.
//
// Clients before 23.11 get it with each job. To find one, all have to be counted, and sites have tens of thousands.
#pragma once
#include <cstdint>
#include <map>
#include <memory>
#include <mutex>
#include <string>
#include <unordered_map>

#include "acct/books.hpp"

namespace flurm::dbd {

/// For any thread.
class TreePlaces {
 public:
  using Lefts = std::unordered_map<std::uint32_t, std::uint32_t>;  ///< by id
  std::shared_ptr<const Lefts> of(const std::shared_ptr<const acct::Books>& books, const std::string& cluster);

 private:
  std::mutex mutex_;
  std::weak_ptr<const acct::Books> books_;
  std::map<std::string, std::shared_ptr<const Lefts>> by_cluster_;  // of books_
};

}  // namespace flurm::dbd
