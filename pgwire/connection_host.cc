#include "pgwire/connection_host.h"

namespace quorate::pgwire {

using runtime::Task;

Task<Departure> ConnectionHost::run(Connection* connection) {
  const auto at = connections_.insert(connections_.end(), connection);
  if (ending_ != nullptr) (connection->*ending_)();
  co_await connection->run();
  connections_.erase(at);
  co_return connection->take_departure();
}

Task<Departure> ConnectionHost::take_in(sql::NodeServices* node, Departure moved) {
  Connection connection(env_, std::move(moved->stream), nullptr, nullptr, options);
  connection.arrive(node, *moved);
  moved.reset();
  co_return co_await run(&connection);
}

void ConnectionHost::end_all(Ending how) {
  ending_ = how;
  for (Connection* c : connections_) (c->*how)();
}

Task<void> ConnectionHost::tick() {
  for (;;) {
    Status s = co_await runtime::sleep_for(*env_.executor, Connection::kTick);
    if (!s.ok()) co_return;
    for (Connection* c : connections_) c->tick();
  }
}

}  // namespace quorate::pgwire
