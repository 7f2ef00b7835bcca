// store/views.hpp — keeps read-only views with slurmdbd's table names in a MariaDB or MySQL database.
#pragma once
#include <string>
#include <vector>

#include "store/session.hpp"

namespace flurm::store {

/// Creates the views that are missing or outdated, and drops ours of other clusters. A table or view that somebody else
/// created is left alone. Uses a connection of its own. Returns what could not be done, for people.
std::vector<std::string> update_views(const Place& place, const std::vector<std::string>& clusters);

}  // namespace flurm::store
