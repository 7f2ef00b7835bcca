// exec/step_protocol.hpp — frames between the node daemon and a step's supervisor, and the version of what is in them.
//
// A frame is u32 length (of what follows), u16 type, body. The version is the first field of both greetings, StepLaunch
// and StepState. A supervisor may be older than the daemon, or be started by an older one, and then both speak the
// older version. What comes with a later version goes last in its structure, with since(<version>).
#pragma once
#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "base/result.hpp"
#include "codec/unpack.hpp"

namespace flurm::exec {

/// The present version, and that of the oldest release whose running steps this one takes over.
inline constexpr std::uint16_t kStepProtocol = 9, kStepProtocolOldest = 9;
/// Between daemon and supervisor go scripts, environments, the states of thousands of tasks and what all ranks have put
/// for a fence, which also goes to the PMIx server. All else is small.
inline constexpr std::size_t kLinkFrameMax = 256u << 20, kStepFrameMax = 4u << 20;

enum class StepFrame : std::uint16_t {  // NOLINT(performance-enum-size): two bytes of a frame
  launch = 1,
  signal = 2,
  terminate = 3,
  suspend = 4,
  resume = 5,
  notify = 6,
  query = 7,
  release = 8,
  attach = 9,
  told = 10,
  pmi = 11,
  parcel_sent = 12,
  relayed_answer = 13,
  limit_memory = 14,  ///< a step daemon of release 0.4.0 responds with an error
  ask_output = 15,    ///< the same
  state = 101,
  reply = 102,
  ended = 103,
  parcel = 104,
  relayed = 105,
  stays = 106,   ///< before the reply to `release`: a `launch` may follow on this socket. A daemon need not know it.
  output = 107,  ///< a StepOutput, before the reply to `ask_output` and before `ended`. A daemon need not know it.
  // Between the supervisor and its PMIx server (flurmpmix).
  pmix_setup = 201,
  pmix_ready = 202,
  pmix_parcel = 203,
  pmix_abort = 204,
  // Between the supervisor and the forwarder of its user's display (flurmx11).
  x11_setup = 205,
  x11_ready = 206,
  // Between the daemon and a job helper, which have a version of their own (job_helper_messages.hpp).
  helper_launch = 301,
  file_request = 302,
  file_response = 303,
};

/// For fields(): the first field of a greeting is the version that the rest is in.
void greeting(codec::Archive& ar, std::uint16_t& protocol);
/// That version, whether this release speaks it or not; 0 if the body is too short.
std::uint16_t greeting_version(std::string_view body);
/// The same. Errors: corrupt, also for one that this release does not speak.
Result<std::uint16_t> greeting_protocol(std::string_view body);

template <class T>
Result<T> unpack_greeting(std::string_view body) {
  FLURM_TRY(const std::uint16_t protocol, greeting_protocol(body));
  return codec::unpack<T>(body, protocol);
}

/// One frame around an encoded body.
std::string step_frame(StepFrame type, std::string_view body);

/// Cuts a byte stream into frames.
class StepFrameReader {
 public:
  explicit StepFrameReader(std::size_t frame_max) : frame_max_(frame_max) {}
  void add(std::string_view bytes) { buffer_.append(bytes); }
  struct Frame {
    StepFrame type{};
    std::string body;
  };
  /// The next whole frame; nullopt when more bytes are needed. Errors: corrupt (too long or too short).
  Result<std::optional<Frame>> next();
  /// After next() had none: so many more bytes are all of this frame.
  std::size_t lacking() const;

 private:
  std::uint32_t number_at(std::size_t at, std::size_t bytes) const;

  std::size_t frame_max_;
  std::string buffer_;
};

}  // namespace flurm::exec
