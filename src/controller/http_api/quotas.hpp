// http_api/quotas.hpp — each account's quota, its use and its loans, for `flurm balance`. Not for the loop's thread.
#pragma once
#include <functional>

#include "http_api/records.hpp"

namespace flurm::api {

/// The JSON is a list, and the text is empty if that is.
Report quota_report(const State& state, const std::function<bool(const std::string& account)>& is_shown);

}  // namespace flurm::api
