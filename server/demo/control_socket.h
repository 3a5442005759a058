// How other processes reach a demo: a Unix socket in the temporary directory, named by the demo's
// first port. A client sends one command and closes its side. The answer is '+' and the output, or
// '-' and an error.
#pragma once

#include <thread>

#include "runtime/real/fd.h"
#include "server/demo/dispatcher.h"

namespace quorate::server {

class ControlSocket {
 public:
  ControlSocket(DemoDispatcher& dispatcher, int port) : dispatcher_(dispatcher), port_(port) {}
  ~ControlSocket();
  Status listen();

 private:
  void serve();

  DemoDispatcher& dispatcher_;
  const int port_;
  runtime::Fd socket_;
  std::thread thread_;
};

Result<std::string> ask_demo(int port, const Words& words);

}  // namespace quorate::server
