// rpc/oversized_submission.cpp — see oversized_submission.hpp.
#include "rpc/oversized_submission.hpp"

#include <optional>

#include "base/slurm_releases.hpp"
#include "codec/archive.hpp"
#include "codec/pack.hpp"
#include "codec/unpack.hpp"
#include "rpc/message.hpp"
#include "wire/header.hpp"

namespace flurm::rpc {
namespace {

/// How a frame begins in every release.
struct FrameBeginning {
  static constexpr std::size_t kBytes = 10;
  std::uint32_t length = 0;
  std::uint16_t version = 0, flags = 0;
  wire::MsgType type{};
};

void fields(codec::Archive& ar, FrameBeginning& m) {
  ar("length", m.length);
  ar("version", m.version);
  ar("flags", m.flags);
  ar("type", m.type);
}

bool is_answerable(const FrameBeginning& frame) {
  return frame.length <= wire::kFrameBytesMax && frame.version >= wire::v23_02 &&
         frame.version <= wire::kNewestVersion &&
         (frame.type == wire::MsgType::REQUEST_SUBMIT_BATCH_JOB ||
          frame.type == wire::MsgType::REQUEST_SUBMIT_BATCH_HET_JOB);
}

}  // namespace

io::Task<void> refuse_oversized_submission(io::Stream& stream, std::string& buffer, std::uint32_t bytes_max,
                                           io::Deadline deadline) {
  while (buffer.size() < FrameBeginning::kBytes) {
    auto reading = stream.read_append(buffer, deadline);
    if ((co_await reading).value_or(0) == 0) co_return;
  }
  const auto frame = codec::unpack<FrameBeginning>(buffer.substr(0, FrameBeginning::kBytes), wire::kNewestVersion);
  if (!frame || !is_answerable(*frame)) co_return;
  for (std::size_t received = buffer.size(); received < sizeof frame->length + frame->length;
       received += buffer.size()) {
    buffer.clear();
    auto reading = stream.read_append(buffer, deadline);
    if ((co_await reading).value_or(0) == 0) co_return;
  }
  const wire::ReturnCode2 refusal{
      static_cast<std::uint32_t>(Errc::pathname_too_long),
      fmt::format("the script and the environment are too long: {} bytes (limit {})", frame->length, bytes_max)};
  const wire::Header header{.version = frame->version, .msg_type = wire::MsgType::RESPONSE_SLURM_RC_MSG};
  auto writing =
      stream.write_all(wire::build_frame(header, std::nullopt, codec::pack(refusal, frame->version)), deadline);
  std::ignore = co_await writing;
}

}  // namespace flurm::rpc
