// Accepts clients on one address and runs a Connection for each, at first on the store reactor.
// One that moves on is still counted here, and keeps its key.
//
//   PgListener listener(env, factory);
//   listener.listen("127.0.0.1:26257");
//   ... listener.drain(limit) ... destroy
//
// Beyond limits::kConnectionsMax sessions, clients are told 53300. As many again may be logging in;
// then the oldest of these makes room. Destroying the listener ends all connections at once.
#pragma once

#include <map>

#include "pgwire/connection_host.h"

namespace quorate::pgwire {

class PgListener {
 public:
  PgListener(runtime::Env& env, SessionFactory factory, size_t connections_max);
  PgListener(runtime::Env& env, SessionFactory factory);
  ~PgListener();
  PgListener(const PgListener&) = delete;

  PlantedBugs planted;  // before listen()
  Status listen(const std::string& address);
  // With the port that was given for ":0".
  std::string local_address() const { return listener_->local_address(); }
  size_t connections() const { return connections_; }

  // For a node with session reactors.
  ConnectionHost& host() { return host_; }
  CancelRegistry& cancels() { return cancels_; }
  // Runs a connection on the reactor that it has set out for.
  std::function<runtime::Task<Departure>(Departure)> run_moved;
  std::function<void(ConnectionHost::Ending)> end_moved;  // on the other reactors' hosts

  // No new clients; idle ones are told 57P01, others after their transaction. Returns when all have
  // gone or the time is over.
  runtime::Task<void> drain(runtime::Duration limit);

 private:
  runtime::Task<void> accept_all();
  runtime::Task<void> serve(std::unique_ptr<runtime::Stream> stream);
  void end_connections(ConnectionHost::Ending how);
  runtime::Task<void> wait_for_clients(runtime::Duration limit);

  runtime::Env& env_;
  SessionFactory factory_;
  const size_t connections_max_;
  CancelRegistry cancels_;
  std::unique_ptr<runtime::Listener> listener_;
  ConnectionHost host_;
  size_t connections_ = 0, sessions_ = 0;
  uint64_t arrivals_ = 0;
  std::map<uint64_t, Connection*> logging_in_;  // by arrival
  runtime::WaitList gone_;
  Counter& accepted_;
  Counter& refused_;
  runtime::TaskScope scope_;  // last: its frames refer to the rest
};

}  // namespace quorate::pgwire
