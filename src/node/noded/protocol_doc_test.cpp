// noded/protocol_doc_test.cpp — docs/develop/protocol/flurmnd.md matches the table of requests.
#include "base/testing/printed_page.hpp"
#include "noded/node_service.hpp"

namespace flurm::noded {
namespace {

TEST(ProtocolPage, is_what_the_table_of_requests_says) {
  expect_printed_page(FLURM_SOURCE_DIR "/docs/develop/protocol/flurmnd.md",
                      rpc::describe_requests("flurmnd", NodeService::requests()));
}

}  // namespace
}  // namespace flurm::noded
