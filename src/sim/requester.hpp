// sim/requester.hpp — sends Slurm's requests to any of the controllers.
#pragma once
#include <memory>
#include <string>
#include <vector>
#include "auth/munge.hpp"
#include "rpc/client.hpp"
#include "rpc/server.hpp"
#include "sim/world.hpp"
#include "wire/msg/job_desc.hpp"

namespace flurm::sim {

template <class T>
T one_of(std::initializer_list<T> choices) {
  return choices.begin()[World::the().random().between(0, choices.size() - 1)];
}
inline std::uint32_t number_between(std::uint32_t low, std::uint32_t high) {
  return static_cast<std::uint32_t>(World::the().random().between(low, high));
}
inline bool chance(double probability) { return World::the().random().chance(probability); }

/// A batch job for a random part of one node.
wire::JobDesc batch_job(const std::string& name);
bool has_code(const Result<rpc::Response>& response, Errc code);
bool succeeded(const Result<rpc::Response>& response);

class Requester {
 public:
  using Call = io::Task<Result<rpc::Response>>;

  Requester(Machine& machine, std::vector<std::string> controllers, std::uint16_t version)
      : machine_(machine), controllers_(std::move(controllers)), version_(version) {}
  /// Starts a process that runs `main`.
  void start(const std::function<io::Task<>()>& main);

  /// From now on it tries the controllers in order, as Slurm's clients do, instead of a random one.
  void try_in_order() { tries_in_order_ = true; }
  bool tries_in_order() const { return tries_in_order_; }

  Call call(wire::MsgType type, std::string body = {}) { return call_as(version_, type, std::move(body)); }
  template <class Message>
  Call request(wire::MsgType type, const Message& message) {
    return request_as(version_, type, message);
  }
  /// As a client of another release.
  template <class Message>
  Call request_as(std::uint16_t version, wire::MsgType type, const Message& message) {
    return call_as(version, type, codec::pack(message, version));
  }
  /// For requests whose response does not matter.
  template <class Message>
  void send(wire::MsgType type, const Message& message) {
    io::spawn(discard(request(type, message)));
  }
  static io::Task<> discard(Call call);
  io::Task<> pause(std::uint64_t ms_min, std::uint64_t ms_max);
  std::unique_ptr<rpc::Server> listen(std::uint16_t port, rpc::Handler handler);
  const Machine& machine() const { return machine_; }
  /// After start().
  Process& process() const { return *process_; }

 private:
  Call call_as(std::uint16_t version, wire::MsgType type, std::string body);
  Call call_in_order(std::uint16_t version, wire::MsgType type, std::string body);

  Machine& machine_;
  std::vector<std::string> controllers_;
  std::uint16_t version_;
  bool tries_in_order_ = false;
  Process* process_ = nullptr;
  auth::Munge munge_;
  std::unique_ptr<io::Loop> loop_;
  std::unique_ptr<rpc::Client> client_;
};

}  // namespace flurm::sim
