// io/gate_test.cpp — whose turn it is.
#include "io/gate.hpp"

#include <string>
#include <tuple>

#include "gtest/gtest.h"

namespace flurm::io {
namespace {

Task<> work_in_turn(Loop& loop, FairGate& gate, std::uint32_t uid, std::string& order, int& left) {
  auto work = gate.on_worker(uid, [uid, &order] { return order += std::to_string(uid); });
  std::ignore = co_await work;
  if (--left == 0) loop.stop();
}

TEST(FairGate, leaves_room_for_other_users_and_other_work) {
  Loop loop(1);
  FairGate gate(loop, {.each_user = 2, .all = 3});
  std::string order;
  int left = 0;
  for (const std::uint32_t uid : {1, 1, 1, 1, 1, 1, 2, 3}) {
    ++left;
    spawn(work_in_turn(loop, gate, uid, order, left));
  }
  EXPECT_EQ(gate.count(1), 6U);
  loop.queue_work([&] { order += 'c'; }, [] {});
  loop.run();
  EXPECT_EQ(order, "112c31111");
  EXPECT_EQ(gate.count(1), 0U);
}

}  // namespace
}  // namespace flurm::io
