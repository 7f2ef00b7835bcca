// io/timer.cpp — timers over libuv.
#include "io/timer.hpp"

#include "io/uv_internal.hpp"

namespace flurm::io {

struct Timer::Impl {
  uv_timer_t handle;
  Callback fn;
  // Newer releases of libuv deactivate all timers that are due before they call the first.
  bool is_running = false;
};

Timer::Timer(Loop& loop, Callback fn) : impl_(new Impl) {
  impl_->fn = std::move(fn);
  uv_timer_init(loop.raw(), &impl_->handle);
  impl_->handle.data = impl_;
}

Timer::~Timer() {
  // Libuv calls this at the end of an iteration, so a timer may be destroyed by its own callback.
  uv_close(reinterpret_cast<uv_handle_t*>(&impl_->handle), [](uv_handle_t* h) { delete static_cast<Impl*>(h->data); });
}

void Timer::start(std::uint64_t ms, std::uint64_t repeat_ms) {
  // The loop's idea of "now" is as old as the current iteration; a long callback must not shorten the wait.
  uv_update_time(impl_->handle.loop);
  const auto fire = [](uv_timer_t* handle) {
    auto* self = static_cast<Impl*>(handle->data);
    self->is_running = uv_timer_get_repeat(handle) != 0;
    self->fn();
  };
  uv_timer_start(&impl_->handle, fire, ms, repeat_ms);
  impl_->is_running = true;
}

void Timer::stop() {
  uv_timer_stop(&impl_->handle);
  impl_->is_running = false;
}

bool Timer::running() const { return impl_->is_running; }

}  // namespace flurm::io
