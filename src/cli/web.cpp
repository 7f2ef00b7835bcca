// cli/web.cpp — see web.hpp.
#include "cli/web.hpp"

#include <unistd.h>

#include <array>

#include "cli/control.hpp"
#include "http/tunnel.hpp"
#include "http_client/client.hpp"

namespace flurm::cli {
namespace {

using http::kFirstTunnelPort;

/// One local port for each controller. They share the browser's cookie, so the next one serves after a failure.
void print_tunnel(const Site& site, std::size_t responding, const std::string& user, const std::string& fragment) {
  std::array<char, 256> login_host{};
  gethostname(login_host.data(), login_host.size() - 1);
  std::string forwards;
  for (std::size_t i = 0; i < site.hosts.size(); ++i) {
    const std::string& host = site.hosts[(responding + i) % site.hosts.size()];
    forwards +=
        fmt::format(" -L {}:{}:{}", kFirstTunnelPort + i, host.contains(':') ? "[" + host + "]" : host, site.http_port);
  }
  fmt::print(
      "\nIf your browser cannot reach that address, run this on your own computer:\n\n  ssh -N{} {}@{}\n\n"
      "and open this link instead:\n\n  {}/{}\n",
      forwards, user, login_host.data(), http_client::origin_of("localhost", kFirstTunnelPort, site.web.uses_tls()),
      fragment);
}

}  // namespace

Result<void> run_web_command(const WebCommand& command) {
  FLURM_TRY(const Site site, find_site(command.local_dir));
  if (command.user) {
    FLURM_TRY_VOID(order(site, "/api/sign-out/user", {{"user", *command.user}}));
    fmt::print("All sign-in links and browser sessions of user {} have ended.\n", *command.user);
    return {};
  }
  if (command.signs_out) {
    FLURM_TRY_VOID(order(site, "/api/sign-out/all", {}));
    fmt::print("All your sign-in links and browser sessions have ended.\n");
    return {};
  }
  FLURM_TRY(const std::string response,
            order(site, "/api/sign-in/links", {{"valid_seconds", std::to_string(command.valid_s)}}));
  FLURM_TRY(Fields link, read_fields(response));
  const auto responding =
      static_cast<std::size_t>(std::ranges::find(site.names, link["controller"]) - site.names.begin()) %
      site.names.size();
  const std::string host = site.web.server_name.empty() ? site.hosts[responding] : site.web.server_name;
  const std::string url =
      link["url"].empty() ? http_client::origin_of(host, site.http_port, site.web.uses_tls()) + "/" : link["url"];
  const std::string fragment = "#sign-in?link=" + link["link"];
  fmt::print("Open this link within {} seconds to sign in as {}. It works once.\n\n  {}{}\n", command.valid_s,
             link["user"], url, fragment);
  print_tunnel(site, responding, link["user"], fragment);
  return {};
}

}  // namespace flurm::cli
