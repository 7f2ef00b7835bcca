// translate/sibling_messages_test.cpp — fields of Slurm's sibling messages that clusters of one release cannot show.
#include "translate/sibling_messages.hpp"

#include "codec/pack.hpp"
#include "gtest/gtest.h"

namespace flurm::ctld {
namespace {

FromSibling received(const wire::SiblingMessage& message) {
  return decode_from_sibling({wire::MsgType::REQUEST_SIB_MSG, codec::pack(message, wire::v26_05)}, wire::v26_05)
      .value();
}

TEST(SiblingMessages, a_submission_keeps_its_clients_release) {
  wire::SiblingMessage submission;
  submission.sib_msg_type = 7;
  submission.data_version = wire::v25_05;
  submission.submit_proto_ver = wire::v24_11;
  wire::JobDesc desc;
  desc.name = "old";
  submission.data = codec::pack(desc, wire::v25_05);
  EXPECT_EQ(received(submission).desc.value_or(wire::JobDesc()).name, "old");
  EXPECT_EQ(received(submission).client_version, wire::v24_11);
}

TEST(SiblingMessages, a_completion_keeps_its_state_and_user) {
  wire::SiblingMessage completion;
  completion.sib_msg_type = 2;
  completion.job_state = static_cast<std::uint32_t>(model::JobBase::timeout);
  completion.req_uid = 1234;
  EXPECT_EQ(received(completion).message.state, completion.job_state);
  EXPECT_EQ(received(completion).message.uid, 1234U);
}

}  // namespace
}  // namespace flurm::ctld
