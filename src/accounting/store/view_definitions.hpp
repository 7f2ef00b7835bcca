// store/view_definitions.hpp — MariaDB queries that present our tables with the names and columns of slurmdbd 26.05.
#pragma once
#include <string>
#include <vector>

namespace flurm::store {

struct ViewDefinition {
  std::string name;
  std::string table;   ///< ours, which has a row for each of the view
  std::string select;  ///< up to the end of the FROM clause
  std::string where;
};

/// Of users, accounts, QOS and TRES.
std::vector<ViewDefinition> shared_views();
/// Of jobs, steps and associations. The name becomes part of the statements, so the caller must have checked it.
std::vector<ViewDefinition> views_of_cluster(const std::string& cluster);

}  // namespace flurm::store
