// exec/step_order.cpp — see step_order.hpp.
#include "exec/step_order.hpp"

#include <unistd.h>

#include <cerrno>
#include <cstdio>
#include <cstring>

#include "codec/pack.hpp"
#include "exec/job_directory.hpp"
#include "exec/shared_directory.hpp"
#include "fmt/format.h"

namespace flurm::exec {

std::string step_order_name(const StepKey& key) {
  return fmt::format("{}.{}{}", step_file_name(key.step_id), key.restart_count, kOrderSuffix);
}

Result<void> write_step_order(const std::string& directory, const StepState& ordered) {
  const std::string name = step_order_name(ordered.key), bytes = codec::pack(ordered, kStepProtocol);
  auto written = enter_shared_directory([&]() -> Result<void> {
    FLURM_TRY(const TrustedDir claimed, claim_job_directory(directory));
    auto created = claimed.write_new_file(name, bytes, 0600);
    return created || errno != EEXIST ? created : claimed.replace_file(name, bytes, 0600);
  });
  if (!written) written.error().code = Errc::node_create_batch_dir;
  return written;
}

void remove_step_order(const std::string& directory, const StepKey& key) {
  const auto opened = open_job_directory(directory);
  if (!opened) return;
  const std::string order = step_order_name(key);
  (void)opened->remove(order);
  (void)opened->remove(order.substr(0, order.size() - kOrderSuffix.size()).append(kGivenUpSuffix));
  rmdir(directory.c_str());
}

Result<void> begin_step_order(int directory_fd, const StepKey& key) {
  const std::string order = step_order_name(key), state = step_file_name(key.step_id) + ".state";
  if (renameat(directory_fd, order.c_str(), directory_fd, state.c_str()) != 0) {
    return fail(Errc::node_credential_revoked, "{}: {}", order, std::strerror(errno));
  }
  return {};
}

Result<std::string> give_up_step_order(const std::string& directory, const std::string& name) {
  if (!name.ends_with(kOrderSuffix)) return name;
  std::string given_up = name.substr(0, name.size() - kOrderSuffix.size()).append(kGivenUpSuffix);
  const auto opened = open_job_directory(directory);
  if (const auto renamed = opened ? opened->rename(name, given_up) : fail(opened.error()); !renamed)
    return fail(Errc::node_step_exists, "{}", renamed.error().text);
  return given_up;
}

}  // namespace flurm::exec
