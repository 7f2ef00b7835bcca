// rpc/request_table.cpp — see request_table.hpp.
#include "rpc/request_table.hpp"

#include <fmt/format.h>

#include <algorithm>

#include "wire/registry.hpp"

namespace flurm::rpc {
namespace {

std::string_view text(Sender sender) {
  switch (sender) {
    case Sender::anybody:
      return "anybody";
    case Sender::concerned:
      return "whom it concerns";
    case Sender::operators:
      return "operators";
    case Sender::administrators:
      return "administrators";
    case Sender::daemons:
      return "root, SlurmUser";
  }
  return "";
}

}  // namespace

std::string describe_requests(std::string_view daemon, std::vector<RequestFacts> requests) {
  std::ranges::sort(requests, {}, &RequestFacts::type);
  std::string page = fmt::format(
      "# Requests that {0} answers\n\n"
      "Written by a test of {0} from its table of requests; do not edit. The structures are in "
      "[messages](messages.md).\n"
      "Operators and administrators are users with that AdminLevel in accounting, and root and SlurmUser. \"Whom it\n"
      "concerns\": the user of the job, coordinators of its account, operators, and the like; the handler decides.\n\n"
      "| number | request | structure | who may send it | |\n|---|---|---|---|---|\n",
      daemon);
  for (const RequestFacts& each : requests) {
    const wire::MessageInfo* message = wire::find_message(each.type);
    page += fmt::format("| {} | {} | {} | {} | {} |\n", static_cast<int>(each.type), wire::msg_type_name(each.type),
                        message ? message->struct_name : "", text(each.sender), each.writes ? "changes" : "reads");
  }
  return page;
}

}  // namespace flurm::rpc
