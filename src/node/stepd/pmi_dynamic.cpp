// stepd/pmi_dynamic.cpp — spawning and published names, which srun serves. (slurm 26.05 plugins/mpi/pmi2/tree.c)
#include <algorithm>

#include "codec/pack.hpp"
#include "codec/unpack.hpp"
#include "stepd/pmi_server.hpp"

namespace flurm::stepd {
namespace {

constexpr std::uint16_t kTreeSpawn = 2;

PmiWords pmi_failure(int version, const std::string& response, std::string reason) {
  if (version != 1) return {{"cmd", response}, {"rc", "1"}, {"errmsg", reason}};
  std::ranges::replace_if(reason, [](char c) { return c == ' ' || c == '\n'; }, '_');
  return {{"cmd", response}, {"info", "fail"}, {"rc", "1"}, {"msg", reason}};
}

}  // namespace

void PmiServer::call_srun(Task& task, SrunCalls::Call call) {
  if (task.calls_srun || task.spawn_sequence) return call.done(fail(Errc::einval, "another request is in progress"));
  task.calls_srun = true;
  call.done = [&task, done = std::move(call.done)](const Result<std::string>& response) {
    task.calls_srun = false;
    done(response);
  };
  calls_.add(std::move(call));
}

void PmiServer::request_name(Task& task, NameRequest request, const PmiCommand& command) {
  const int version = task.reader.version();
  std::string body = codec::pack(std::string(command.value(version == 1 ? "service" : "name")), 0);
  if (request == NameRequest::publish) body += codec::pack(std::string(command.value("port")), 0);
  std::string name =
      version == 1 ? command.name.substr(0, command.name.find('_')) + "_result" : command.name + "-response";
  auto done = [this, &task, request, version, name = std::move(name)](const Result<std::string>& response) {
    if (!response) return answer(task, pmi_failure(version, name, response.error().text));
    PmiWords words{{"cmd", name}, {"rc", "0"}};
    if (version == 1) words.emplace_back("info", "ok");
    if (request == NameRequest::lookup) {
      const std::string port = codec::unpack<std::string>(*response, 0).value_or("");
      if (port.empty()) return answer(task, pmi_failure(version, name, "the name is not published"));
      words.emplace_back(version == 1 ? "port" : "value", port);
    } else if (codec::unpack<std::uint32_t>(*response, 0).value_or(1) != 0) {
      return answer(task, pmi_failure(version, name, "srun rejected the request"));
    }
    answer(task, std::move(words));
  };
  call_srun(task, {.type = static_cast<std::uint16_t>(request), .body = std::move(body), .done = std::move(done)});
}

void PmiServer::spawn(Task& task, const PmiCommand& command) {
  auto added = task.spawn.add(command, task.reader.version(), node_name_);
  if (!added) return answer_spawn(task, fail(added.error()));
  std::optional<std::string>& request = *added;
  if (!request) return;
  const auto done = [this, &task](const Result<std::string>& response) {
    const auto accepted = response ? unpack_spawn_response(*response) : fail(response.error());
    if (!accepted || accepted->rc != 0) return answer_spawn(task, accepted);
    if (early_spawn_ && early_spawn_->sequence == accepted->sequence) return answer_spawn(task, *early_spawn_);
    task.spawn_sequence = accepted->sequence;
  };
  call_srun(task, {.type = kTreeSpawn, .needs_credential = true, .body = std::move(*request), .done = done});
}

Result<void> PmiServer::take_spawn_result(std::string_view data) {
  FLURM_TRY(SpawnResponse result, unpack_spawn_response(data));
  const auto task = std::ranges::find(tasks_, std::optional(result.sequence), &Task::spawn_sequence);
  if (task == tasks_.end()) {
    early_spawn_ = std::move(result);
  } else {
    task->spawn_sequence.reset();
    answer_spawn(*task, result);
  }
  return {};
}

void PmiServer::answer_spawn(Task& task, const Result<SpawnResponse>& response) {
  const int version = task.reader.version();
  const std::string name = version == 1 ? "spawn_result" : "spawn-response";
  if (!response) return answer(task, pmi_failure(version, name, response.error().text));
  PmiWords words{{"cmd", name}, {"rc", std::to_string(response->rc)}, {"jobid", response->job}};
  if (!response->error_codes.empty()) words.emplace_back("errcodes", response->error_codes);
  answer(task, std::move(words));
}

}  // namespace flurm::stepd
