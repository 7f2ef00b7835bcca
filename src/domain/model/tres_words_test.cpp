// model/tres_words_test.cpp — which words of --tres-bind and --tres-freq are taken.
#include "model/tres_words.hpp"

#include "gtest/gtest.h"

namespace flurm::model {
namespace {

TEST(TresWords, bindings_in_form_are_taken) {
  for (const char* good : {"", "gpu:closest", "gpu:map_gpu:0,1", "gres/gpu:closest", "gres/gpu:verbose,single:2",
                           "gres/gpu:map:", "gres/gpu:map:0*2,1", "gres/gpu:mask:abc", "gres/gpu:mask:0x3,0xc*2",
                           "gres/shard:per_task:1", "gres/gpu:map:0,1+gres/nic:closest", "gres/gpu:none"})
    EXPECT_TRUE(check_tres_binding(good)) << good;
  for (const char* bad : {"gpu", "gres/gpu:", "gres/gpu:map:z", "gres/gpu:map:0x1", "gres/gpu:mask:x000",
                          "gres/gpu:map:0*", "gres/gpu:single:", "gres/shard:closest", "cpu:closest",
                          "gres/gpu:map:0+gres/nic", "gres/gpu:map:99999999999999999999"})
    EXPECT_EQ(check_tres_binding(bad).error().code, Errc::invalid_tres) << bad;
}

TEST(TresWords, frequencies_in_form_are_taken) {
  for (const char* good : {"", "gpu:450", "gpu:medium,memory=high,verbose", "gpu:highm1"})
    EXPECT_TRUE(check_tres_frequency(good)) << good;
  for (const char* bad : {"gpu", "gpu:", "gpu:fast", "gpu:low,power=high", "cpu:low", "gpu:-1"})
    EXPECT_EQ(check_tres_frequency(bad).error().code, Errc::invalid_tres) << bad;
}

}  // namespace
}  // namespace flurm::model
