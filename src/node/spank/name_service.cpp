// spank/name_service.cpp — see name_service.hpp.
#include "spank/name_service.hpp"

#include <nss.h>

#include <fstream>
#include <sstream>
#include <string>

namespace flurm::spank {

void leave_out_nss_slurm() {
  std::ifstream file("/etc/nsswitch.conf");
  for (std::string line; std::getline(file, line);) {
    std::string spaced;
    for (const char c : line.substr(0, line.find('#')))
      spaced += c == '[' ? " [" : c == ']' ? "] " : c == ':' ? " " : std::string(1, c);
    std::istringstream words(spaced);
    std::string database, others;
    words >> database;
    bool named = false, left_out = false, in_actions = false;
    for (std::string word; words >> word;) {
      // "[NOTFOUND=return]" belongs to the source before it.
      if (!in_actions && !word.starts_with('[')) left_out = word == "slurm";
      in_actions = (in_actions || word.starts_with('[')) && !word.ends_with(']');
      named = named || left_out;
      if (!left_out) others += word + ' ';
    }
    if (named) __nss_configure_lookup(database.c_str(), others.empty() ? "files" : others.c_str());
  }
}

}  // namespace flurm::spank
