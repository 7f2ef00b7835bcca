// noded/context/cluster_stamp.cpp — see cluster_stamp.hpp.
#include "noded/context/cluster_stamp.hpp"

#include "base/log.hpp"
#include "noded/context/spool_files.hpp"
#include "wire/cluster_stamp.hpp"

namespace flurm::noded {

ClusterStamp::ClusterStamp(const std::string& spool_directory) {
  if (spool_directory.empty()) return;
  path_ = spool_directory + "/cluster_stamp";
  text_ = read_spool_file(path_, wire::kClusterStampBytesMax).value_or("");
}

void ClusterStamp::replace(std::string_view text) {
  text_ = text;
  if (path_.empty()) return;
  if (const Result<void> written = replace_spool_file(path_, text_); !written)
    log(Level::error, "noded.stamp_not_saved", {{"error", written.error().text}});
}

rpc::Reply ClusterStamp::respond(const rpc::Request& request, bool has_jobs) {
  const std::string_view body = request.body();
  const std::size_t end = body.find('\n');
  if (end == std::string_view::npos || body.size() - end > wire::kClusterStampBytesMax)
    return rpc::Reply::rc(Errc::einval, request.version());
  if (const std::string_view next = body.substr(end + 1); !next.empty() && body.substr(0, end) == text_) replace(next);
  rpc::Reply reply;
  reply.type = wire::kClusterStamp;
  reply.body = (has_jobs ? '1' : '0') + text_;
  reply.credential = true;
  return reply;
}

}  // namespace flurm::noded
