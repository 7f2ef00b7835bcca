// acct/same_books.hpp — whether what was derived from older books still holds.
#pragma once
#include <memory>

#include "acct/books.hpp"

namespace flurm::acct {

/// They share all that limits, priorities and the records of jobs are made of: associations, QOS and TRES. Any user's
/// job may bring a new wckey, and that is not to make the controller look at the whole queue anew.
inline bool same_for_jobs(const std::shared_ptr<const Books>& one, const std::shared_ptr<const Books>& other) {
  if (one == other) return true;
  return one && other && one->qos.rows() == other->qos.rows() && one->tres.rows() == other->tres.rows() &&
         one->assocs().rows() == other->assocs().rows();
}

}  // namespace flurm::acct
