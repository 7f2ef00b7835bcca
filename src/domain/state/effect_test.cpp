// state/effect_test.cpp — each kind of effect is stored as releases 0.1.0 and 0.2.0 store it.
#include "state/effect.hpp"

#include "codec/pack.hpp"
#include "codec/unpack.hpp"
#include "gtest/gtest.h"
#include "state/format.hpp"

namespace flurm::state::effect {
namespace {

struct Released {
  std::uint64_t id = 7;
  std::uint8_t kind = 0;
  std::uint32_t job = 8, restart_count = 2;
  std::uint8_t end = 0;
  std::uint16_t signal = 0, flags = 0, op = 0, mail_event = 0;
  TimeS created{1000};
  std::uint32_t step = kNoVal32, node = kNoVal32;
  std::uint8_t news = 0;
  std::string host, text;
  std::uint16_t port = 0;
  std::uint32_t user_id = 0, group_id = 0;
  std::optional<model::Job> ended;
};

void fields(codec::Archive& ar, Released& r) {
  const auto all = [&](auto&... each) { (ar.item(each), ...); };
  all(r.id, r.kind, r.job, r.restart_count, r.end, r.signal, r.flags, r.op, r.mail_event, r.created, r.step, r.node,
      r.news, r.host, r.text, r.port, r.user_id, r.group_id);
  if (r.kind == 15) ar("ended", codec::present_bool(r.ended));
}

TEST(StoredEffect, has_the_released_layout) {
  model::Job job;
  job.id = JobId{9};
  job.request = std::make_shared<const model::JobRequest>();
  job.payload = std::make_shared<const model::JobPayload>();
  const std::pair<Action, Released> cases[] = {
      {LaunchBatch{}, {.kind = 1}},
      {EndJob{End::preempted}, {.kind = 2, .end = 2}},
      {SignalJob{.signal = 15, .flags = 4}, {.kind = 3, .signal = 15, .flags = 4}},
      {SuspendJob{.resume = true}, {.kind = 4, .op = 1}},
      {Mail{.event = 8}, {.kind = 5, .mail_event = 8}},
      {SignalStep{.signal = 9, .terminate = true, .step = 3, .node = 4},
       {.kind = 6, .signal = 9, .flags = 1, .step = 3, .node = 4}},
      {TimeOutStep{.step = 3}, {.kind = 7, .step = 3}},
      {NotifyClient{.op = 1, .step = 3, .news = News::message, .host = "h", .text = "t", .port = 80},
       {.kind = 8, .op = 1, .step = 3, .news = 6, .host = "h", .text = "t", .port = 80}},
      {LaunchPrologs{}, {.kind = 9}},
      {ControllerProlog{}, {.kind = 10}},
      {ControllerEpilog{}, {.kind = 11}},
      {RebootNode{.node = 4, .power_action = "a", .features = "f"}, {.kind = 12, .node = 4, .host = "a", .text = "f"}},
      {RunTrigger{.argument = "a", .program = "p", .user_id = 5, .group_id = 6},
       {.kind = 13, .host = "a", .text = "p", .user_id = 5, .group_id = 6}},
      {LeaveNode{.end = End::abort, .node = 4}, {.kind = 14, .end = 3, .node = 4}},
      {LogCompletion{std::make_shared<const model::Job>(job)}, {.kind = 15, .ended = job}},
      {ResumeNodes{{.power_action = "a", .nodes = "n"}}, {.kind = 16, .host = "a", .text = "n"}},
      {SuspendNodes{{.power_action = "a", .nodes = "n"}}, {.kind = 17, .host = "a", .text = "n"}},
      {ResumeFailed{{.nodes = "n"}}, {.kind = 18, .text = "n"}},
  };
  for (const auto& [action, released] : cases) {
    SCOPED_TRACE(int{released.kind});
    const std::string bytes = codec::pack(released, 14);
    const Effect effect{.id = 7, .created = TimeS{1000}, .job = JobId{8}, .restart_count = 2, .action = action};
    EXPECT_EQ(codec::pack(effect, 14), bytes);
    EXPECT_EQ(codec::pack(codec::unpack<Effect>(bytes, 14).value_or(Effect{}), 14), bytes);
  }
}

TEST(StoredEffect, of_an_unknown_kind_is_an_error) {
  EXPECT_FALSE(codec::unpack<Effect>(codec::pack(Released{.kind = 0}, 14), 14));
  EXPECT_FALSE(codec::unpack<Effect>(codec::pack(Released{.kind = 200}, 14), 14));
}

}  // namespace
}  // namespace flurm::state::effect
