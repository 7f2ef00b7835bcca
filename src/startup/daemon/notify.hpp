// daemon/notify.hpp — what a daemon tells systemd of itself: datagrams to $NOTIFY_SOCKET, as sd_notify(3) sends them.
// Without that variable nobody wants to know, and nothing is sent.
//
// Of our own, since it is so little: libsystemd would be one more library to install where there is no systemd.
#pragma once
#include <string>
#include <string_view>
#include <utility>
#include <vector>

namespace flurm::daemon {

/// Takes NOTIFY_SOCKET out of the environment: programs that this one starts must not speak for it. First of all.
void take_notify_socket();
/// Somebody waits for our word, so this very process has to stay.
bool has_notify_socket();
/// The variable for a successor in this process; nothing where there was none.
std::vector<std::pair<std::string, std::string>> notify_variable();

/// It serves. `status`: a line for `systemctl status`.
void notify_ready(std::string_view status);
/// It starts and has to wait: the time that the unit gives to a start is counted from now on, and begins again with
/// each call.
void notify_waiting(std::string_view status, unsigned seconds);
/// It reads its configuration again, or gives its place to a successor; notify_ready() says when that is done.
void notify_reloading();
/// It ends.
void notify_stopping();

/// Lines as sd_notify(3) describes them.
void notify(std::string_view lines);

}  // namespace flurm::daemon
