// How a reactor waits on its io_context, and how an established connection learns that it can be
// read or written. There are two implementations (docs/decisions/0005-asio.md).
#pragma once

#include <memory>
#include <vector>

#include "runtime/executor.h"

namespace boost::asio {
class io_context;
}

namespace quorate::runtime {

// Told once when a descriptor becomes readable or writable: read or write until EAGAIN or a short
// count. After `hung_up` a short count does not mean that there is nothing more to read.
class IoHandler {
 public:
  virtual void on_io(bool readable, bool writable, bool hung_up) = 0;

 protected:
  ~IoHandler() = default;
};

// A watched descriptor. Destroy it before closing the descriptor; the handler hears nothing more.
class IoWatch {
 public:
  virtual ~IoWatch() = default;
  // Call before relying on the next on_io() of that direction.
  virtual void expect_readable() {}
  virtual void expect_writable() {}
};

class Poller {
 public:
  virtual ~Poller() = default;
  virtual std::unique_ptr<IoWatch> watch(int fd, IoHandler* handler) = 0;
  // Waits at most `timeout`, runs Asio's handlers and gathers the events of watched descriptors.
  virtual void wait(Duration timeout) = 0;
  // Ends the present or the next wait(). From any thread.
  virtual void interrupt() = 0;

  bool has_events() const { return !events_.empty(); }
  // Tells the handlers what wait() gathered.
  void dispatch();

 protected:
  void gather(IoHandler* handler, bool readable, bool writable, bool hung_up);
  void drop_events(IoHandler* handler);

 private:
  struct Event {
    IoHandler* handler;  // null: no longer watched
    bool readable, writable, hung_up;
  };
  std::vector<Event> events_;
};

// On Asio's public interface. Costs two more system calls a request.
std::unique_ptr<Poller> make_portable_poller(boost::asio::io_context& context);
// On Asio's internals; the portable one where those are not the known ones.
std::unique_ptr<Poller> make_standing_poller(boost::asio::io_context& context);

}  // namespace quorate::runtime
