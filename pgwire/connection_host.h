// The connections that run on one reactor. Destroy the tasks of run() and take_in() first.
#pragma once

#include <list>

#include "pgwire/connection.h"

namespace quorate::pgwire {

class ConnectionHost {
 public:
  explicit ConnectionHost(runtime::Env& env) : env_(env), scope_(*env.executor) {}
  void start() { scope_.spawn(tick()); }

  ConnectionOptions options;  // for its connections
  // Both return when the connection has ended or left.
  runtime::Task<Departure> run(Connection* connection);
  runtime::Task<Departure> take_in(sql::NodeServices* node, Departure moved);
  // Connection::drain() or shut_down() for all that are here, or arrive later.
  using Ending = void (Connection::*)();
  void end_all(Ending how);

 private:
  runtime::Task<void> tick();

  runtime::Env& env_;
  std::list<Connection*> connections_;
  Ending ending_ = nullptr;
  runtime::TaskScope scope_;
};

}  // namespace quorate::pgwire
