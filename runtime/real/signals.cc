#include "runtime/real/signals.h"

#include <pthread.h>

#include <boost/asio/io_context.hpp>
#include <boost/asio/signal_set.hpp>
#include <csignal>
#include <thread>

namespace quorate::runtime {
namespace {

constexpr int kWatchedSignals[] = {SIGINT, SIGTERM};

void mask_signals(int how) {
  sigset_t set;
  sigemptyset(&set);
  for (int signal : kWatchedSignals) sigaddset(&set, signal);
  sigaddset(&set, SIGHUP);
  pthread_sigmask(how, &set, nullptr);
}

}  // namespace

struct Signals::Parts {
  void wait() {
    set.async_wait([this](boost::system::error_code error, int signal) {
      if (error) return;
      if (signal == SIGHUP)
        on_reload();
      else
        on_signal(++count);
      wait();
    });
  }
  boost::asio::io_context context{1};
  boost::asio::signal_set set{context};
  std::function<void(int)> on_signal;
  std::function<void()> on_reload;
  int count = 0;
  std::thread thread;
};

Signals::Signals(std::function<void(int)> on_signal, std::function<void()> on_reload)
    : parts_(std::make_unique<Parts>()) {
  std::signal(SIGPIPE, SIG_IGN);
  // Only our thread takes them, so that no other has a system call interrupted.
  mask_signals(SIG_BLOCK);
  for (int signal : kWatchedSignals) parts_->set.add(signal);
  if (on_reload) parts_->set.add(SIGHUP);
  parts_->on_reload = std::move(on_reload);
  parts_->on_signal = std::move(on_signal);
  parts_->wait();
  parts_->thread = std::thread([this] {
    ::pthread_setname_np(::pthread_self(), "signals");
    mask_signals(SIG_UNBLOCK);
    parts_->context.run();
  });
}

Signals::~Signals() {
  parts_->context.stop();
  parts_->thread.join();
}

void Signals::restore_for_child() {
  for (int signal : kWatchedSignals) std::signal(signal, SIG_DFL);
  std::signal(SIGPIPE, SIG_DFL);
  mask_signals(SIG_UNBLOCK);
}

}  // namespace quorate::runtime
