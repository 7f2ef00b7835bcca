// dbd/protocol_doc_test.cpp — docs/develop/protocol/flurmdbd.md matches the table of requests.
#include "base/testing/printed_page.hpp"
#include "dbd/session.hpp"

namespace flurm::dbd {
namespace {

TEST(ProtocolPage, is_what_the_table_of_requests_says) {
  expect_printed_page(FLURM_SOURCE_DIR "/docs/develop/protocol/flurmdbd.md",
                      rpc::describe_requests("flurmdbd", Session::requests()));
}

}  // namespace
}  // namespace flurm::dbd
