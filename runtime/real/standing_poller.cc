// The only file that uses Asio's internals, and only those of Boost 1.81.
//
// A standing operation stays in a descriptor's queue and is told of every edge, as the one with
// which Asio's signal_set reads its pipe. So a request needs no re-arming, no speculative read and
// no allocation.
#include <boost/asio/io_context.hpp>
#include <boost/version.hpp>

#include "base/check.h"
#include "runtime/real/poller.h"

#if BOOST_VERSION / 100 == 1081 && defined(BOOST_ASIO_HAS_EPOLL)

#include <sys/epoll.h>

#include <boost/asio/detail/epoll_reactor.hpp>

namespace quorate::runtime {
namespace asio_internal {

using Epoll = boost::asio::detail::epoll_reactor;
using Scheduler = boost::asio::detail::scheduler;
using Operation = boost::asio::detail::scheduler_operation;

// Whether the scheduler has handlers to run before it asks epoll again.
bool has_handlers(Scheduler& scheduler);
uint32_t& wanted_events(Epoll::descriptor_state& state);
uint32_t ready_events(Epoll::descriptor_state& state);

// These read private members, which an explicit instantiation may name.
template <auto kMutex, auto kQueue, auto kTask, auto kWanted, auto kReady>
struct Members {
  friend bool has_handlers(Scheduler& scheduler) {
    boost::asio::detail::conditionally_enabled_mutex::scoped_lock lock(scheduler.*kMutex);
    return (scheduler.*kQueue).front() != &(scheduler.*kTask);
  }
  friend uint32_t& wanted_events(Epoll::descriptor_state& state) { return state.*kWanted; }
  friend uint32_t ready_events(Epoll::descriptor_state& state) {
    return ((Operation&)state).*kReady;  // only this cast reaches a private base
  }
};
template struct Members<&Scheduler::mutex_, &Scheduler::op_queue_, &Scheduler::task_operation_,
                        &Epoll::descriptor_state::registered_events_, &Operation::task_result_>;

class StandingPoller final : public Poller {
 public:
  explicit StandingPoller(boost::asio::io_context& context)
      : scheduler_(boost::asio::use_service<Scheduler>(context)),
        epoll_(boost::asio::use_service<Epoll>(context)) {
    epoll_.init_task();
    scheduler_.work_started();
  }

  std::unique_ptr<IoWatch> watch(int fd, IoHandler* handler) override {
    return std::make_unique<Watch>(*this, fd, handler);
  }
  // One epoll_wait and all that it brought. io_context::poll() would ask epoll a second time.
  void wait(Duration timeout) override {
    boost::system::error_code error;
    const auto micros = std::chrono::ceil<std::chrono::microseconds>(timeout).count();
    if (scheduler_.wait_one(micros, error) == 0) return;
    while (has_handlers(scheduler_)) scheduler_.poll_one(error);
  }
  void interrupt() override { epoll_.interrupt(); }

 private:
  class Watch final : public IoWatch {
   public:
    Watch(StandingPoller& poller, int fd, IoHandler* handler)
        : poller_(poller), fd_(fd), handler_(handler) {
      CHECK(poller_.epoll_.register_internal_descriptor(Epoll::read_op, fd, state_, &read_) == 0);
      // Without it a short read could hide an end that came with the same edge.
      wanted_events(*state_) |= EPOLLRDHUP;
      poller_.epoll_.start_op(Epoll::write_op, fd, state_, &write_, false, false);
    }
    ~Watch() override {
      poller_.epoll_.deregister_internal_descriptor(fd_, state_);
      poller_.epoll_.cleanup_descriptor_data(state_);
      poller_.scheduler_.work_finished();  // of start_op()
      poller_.drop_events(handler_);
    }

   private:
    struct Standing : boost::asio::detail::reactor_op {
      explicit Standing(Watch& w) : reactor_op({}, &on_edge, &on_end), watch(w) {}
      static status on_edge(reactor_op* op) {
        Watch& w = static_cast<Standing*>(op)->watch;
        const bool hung_up = (ready_events(*w.state_) & (EPOLLRDHUP | EPOLLHUP | EPOLLERR)) != 0;
        w.poller_.gather(w.handler_, op == &w.read_, op == &w.write_ || hung_up, hung_up);
        return not_done;
      }
      static void on_end(void*, Operation*, const boost::system::error_code&, size_t) {}
      Watch& watch;
    };

    StandingPoller& poller_;
    const int fd_;
    IoHandler* const handler_;
    Epoll::per_descriptor_data state_ = nullptr;
    Standing read_{*this}, write_{*this};
  };

  Scheduler& scheduler_;
  Epoll& epoll_;
};

}  // namespace asio_internal

std::unique_ptr<Poller> make_standing_poller(boost::asio::io_context& context) {
  return std::make_unique<asio_internal::StandingPoller>(context);
}

}  // namespace quorate::runtime

#else

namespace quorate::runtime {

std::unique_ptr<Poller> make_standing_poller(boost::asio::io_context& context) {
  return make_portable_poller(context);
}

}  // namespace quorate::runtime

#endif
