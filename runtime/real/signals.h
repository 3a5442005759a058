// SIGINT and SIGTERM as calls. Made before any other thread, so that all threads inherit the
// blocked mask. It has a context of its own, so that a signal is heard while a reactor is stuck.
#pragma once

#include <functional>
#include <memory>

namespace quorate::runtime {

class Signals {
 public:
  // `on_signal` runs on a thread of its own: 1 at the first signal, 2 at the second, ...
  // `on_reload` runs there at SIGHUP; without it, SIGHUP is left alone.
  explicit Signals(std::function<void(int count)> on_signal, std::function<void()> on_reload = {});
  ~Signals();
  Signals(const Signals&) = delete;
  // What a child process must restore before it runs another program.
  static void restore_for_child();

 private:
  struct Parts;
  const std::unique_ptr<Parts> parts_;
};

}  // namespace quorate::runtime
