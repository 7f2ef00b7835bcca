// cli/local_federation.cpp — see local_federation.hpp.
#include "cli/local_federation.hpp"

#include <unistd.h>

#include <algorithm>
#include <chrono>
#include <string>

#include "cli/processes.hpp"
#include "conf/lines.hpp"
#include "conf/values.hpp"

namespace flurm::cli {
namespace {

constexpr std::chrono::seconds kFederationTimeout{60};

/// Repeats a client's query until its output satisfies `done`.
template <class Done>
Result<void> await_output(const Layout& layout, const std::vector<std::string>& argv, std::string_view what,
                          Done done) {
  const auto deadline = std::chrono::steady_clock::now() + kFederationTimeout;
  for (;; pause_briefly()) {
    const std::string output = run_client(layout, argv, kFederationTimeout);
    if (done(output)) return {};
    if (std::chrono::steady_clock::now() > deadline)
      return fail(Errc::io, "the cluster in {} did not {} within {} s; see its log directory. Output of {}:\n{}",
                  layout.dir, what, kFederationTimeout.count(), argv[0], output);
  }
}

Result<void> join_federation(const Layout& layout, const std::string& name) {
  auto registered = await_output(layout, {"sacctmgr", "-nP", "list", "cluster", name, "format=controlhost"},
                                 "register with flurmdbd", [](const std::string& host) { return host.size() > 1; });
  if (!registered) return registered;
  // These fail if there is nothing to change, so the controller's view decides whether they worked.
  run_client(layout, {"sacctmgr", "-i", "add", "federation", "local"}, kFederationTimeout);
  run_client(layout, {"sacctmgr", "-i", "modify", "cluster", name, "set", "federation=local"}, kFederationTimeout);
  return await_output(layout, {"scontrol", "show", "federation"}, "join the federation",
                      [](const std::string& shown) { return shown.find("Self:") != std::string::npos; });
}

Result<void> await_siblings(const Layout& layout) {
  return await_output(layout, {"scontrol", "show", "federation"}, "connect to its siblings",
                      [](const std::string& shown) {
                        return std::ranges::all_of(conf::split_list(shown, "\n"), [](std::string_view line) {
                          return !line.starts_with("Sibling:") || line.ends_with("Yes/Yes Synced:Yes");
                        });
                      });
}

}  // namespace

Layout sibling_layout(const Layout& first, int number) { return {first.dir + "/" + local_cluster_name(number)}; }

std::vector<Layout> existing_siblings(const Layout& first, const Settings& settings) {
  std::vector<Layout> out;
  for (int number = 2; number <= settings.clusters; ++number)
    if (Layout sibling = sibling_layout(first, number); access(sibling.settings().c_str(), F_OK) == 0)
      out.push_back(std::move(sibling));
  return out;
}

Result<void> federate(const Layout& first, Settings settings) {
  const auto member = [&](int number) { return number == 1 ? first : sibling_layout(first, number); };
  while (settings.joined < settings.clusters) {
    const int number = ++settings.joined;
    if (auto done = join_federation(member(number), local_cluster_name(number)); !done) return done;
    if (auto done = save_settings(first, settings); !done) return done;
  }
  // The newest member is the first to know all the others.
  for (int number = settings.clusters; number >= 1; --number)
    if (auto done = await_siblings(member(number)); !done) return done;
  return {};
}

}  // namespace flurm::cli
