// io/process.cpp — signals and children.
#include "io/process.hpp"

#include <sys/wait.h>

#include <csignal>
#include <vector>

#include "io/uv_internal.hpp"

namespace flurm::io {
namespace {

/// False when it is not watched, or lives.
bool reap_one(std::map<pid_t, ChildWatch::OnExit>& children, pid_t pid) {
  const auto child = children.find(pid);
  int status = 0;
  rusage usage{};
  if (child == children.end() || wait4(pid, &status, WNOHANG, &usage) == 0) return false;
  ChildWatch::OnExit fn = std::move(child->second);
  children.erase(child);
  fn(status, usage);
  return true;
}

}  // namespace

struct SignalWatch::Impl {
  uv_signal_t handle;
  Callback fn;
};

SignalWatch::SignalWatch(Loop& loop, int signum, Callback fn) : impl_(new Impl) {
  impl_->fn = std::move(fn);
  check_uv(uv_signal_init(loop.raw(), &impl_->handle), "uv_signal_init");
  impl_->handle.data = impl_;
  check_uv(uv_signal_start(
               &impl_->handle, [](uv_signal_t* h, int) { static_cast<Impl*>(h->data)->fn(); }, signum),
           "uv_signal_start");
}

SignalWatch::~SignalWatch() {
  uv_signal_stop(&impl_->handle);
  uv_close(reinterpret_cast<uv_handle_t*>(&impl_->handle), [](uv_handle_t* h) { delete static_cast<Impl*>(h->data); });
}

ChildWatch::ChildWatch(Loop& loop)
    : loop_(loop), alive_(std::make_shared<bool>(true)), signal_(loop, SIGCHLD, [this] { reap(); }) {}

ChildWatch::~ChildWatch() { *alive_ = false; }

void ChildWatch::watch(pid_t pid, OnExit fn) {
  children_[pid] = std::move(fn);
  // It may have died before it was watched; its signal is past then.
  loop_.defer([this, pid, alive = alive_] {
    if (*alive) (void)reap_one(children_, pid);
  });
}

void ChildWatch::forget(pid_t pid) { children_.erase(pid); }

/// The kernel says who has ended: a node has hundreds of children, and asking each would be paid at the end of each.
void ChildWatch::reap() {
  const std::shared_ptr<bool> alive = alive_;  // who is told of an end may put an end to us
  siginfo_t ended{};
  do {
    ended.si_pid = 0;
    if (!*alive || (waitid(P_ALL, 0, &ended, WEXITED | WNOHANG | WNOWAIT) == 0 && ended.si_pid == 0)) return;
  } while (reap_one(children_, ended.si_pid));
  // A child that is somebody else's to reap hides those behind it.
  std::vector<pid_t> watched;
  for (const auto& [pid, fn] : children_) watched.push_back(pid);
  for (const pid_t pid : watched)
    if (*alive) (void)reap_one(children_, pid);
}

void ignore_sigpipe() { signal(SIGPIPE, SIG_IGN); }

}  // namespace flurm::io
