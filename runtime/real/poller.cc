#include "runtime/real/poller.h"

#include <boost/asio/executor_work_guard.hpp>
#include <boost/asio/io_context.hpp>
#include <boost/asio/posix/stream_descriptor.hpp>
#include <boost/asio/post.hpp>

#include "base/check.h"

namespace quorate::runtime {
namespace {

class PortablePoller final : public Poller {
 public:
  explicit PortablePoller(boost::asio::io_context& context)
      : context_(context), work_(context.get_executor()) {}

  std::unique_ptr<IoWatch> watch(int fd, IoHandler* handler) override {
    return std::make_unique<Watch>(*this, fd, handler);
  }
  void wait(Duration timeout) override {
    if (timeout.count() > 0) context_.run_one_for(timeout);
    context_.poll();
  }
  void interrupt() override {
    boost::asio::post(context_, [] {});
  }

 private:
  using Descriptor = boost::asio::posix::stream_descriptor;

  // async_wait also ends for what was there before it began, so a hang-up needs no flag.
  class Watch final : public IoWatch {
   public:
    Watch(PortablePoller& poller, int fd, IoHandler* handler)
        : poller_(poller), descriptor_(poller.context_), handler_(handler) {
      boost::system::error_code error;
      descriptor_.assign(fd, error);
      CHECK_MSG(!error, error.message());
    }
    ~Watch() override {
      *alive_ = false;
      descriptor_.release();
      poller_.drop_events(handler_);
    }
    void expect_readable() override { expect(true); }
    void expect_writable() override { expect(false); }

   private:
    void expect(bool read) {
      if (std::exchange(waiting_[read], true)) return;
      descriptor_.async_wait(read ? Descriptor::wait_read : Descriptor::wait_write,
                             [this, read, alive = alive_](boost::system::error_code) {
                               if (!*alive) return;
                               waiting_[read] = false;
                               poller_.gather(handler_, read, !read, false);
                             });
    }

    PortablePoller& poller_;
    Descriptor descriptor_;
    IoHandler* const handler_;
    bool waiting_[2] = {};
    const std::shared_ptr<bool> alive_ = std::make_shared<bool>(true);
  };

  boost::asio::io_context& context_;
  boost::asio::executor_work_guard<boost::asio::io_context::executor_type> work_;
};

}  // namespace

void Poller::gather(IoHandler* handler, bool readable, bool writable, bool hung_up) {
  if (events_.empty() || events_.back().handler != handler) events_.push_back({handler});
  Event& event = events_.back();
  event.readable |= readable;
  event.writable |= writable;
  event.hung_up |= hung_up;
}

void Poller::drop_events(IoHandler* handler) {
  for (Event& event : events_) {
    if (event.handler == handler) event.handler = nullptr;
  }
}

void Poller::dispatch() {
  for (const Event& e : events_) {
    if (e.handler != nullptr) e.handler->on_io(e.readable, e.writable, e.hung_up);
  }
  events_.clear();
}

std::unique_ptr<Poller> make_portable_poller(boost::asio::io_context& context) {
  return std::make_unique<PortablePoller>(context);
}

}  // namespace quorate::runtime
