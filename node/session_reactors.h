// Manages a node's session reactors, the threads that run connections, SQL and transaction
// coordinators (docs/dev/architecture.md, "Threads"). This object lives on the store reactor. It
// starts the session reactors, moves connections to them, and collects node-wide information from
// them.
#pragma once

#include <memory>
#include <vector>

#include "node/sql_interface.h"
#include "pgwire/listener.h"
#include "runtime/cores.h"
#include "runtime/inbox.h"

namespace quorate::node {

// The counter of completed transactions, for pgwire::ConnectionOptions::finished.
Counter* finished_counter(runtime::Env& env);
// Cancels or terminates a session of this reactor. Returns false if the session is not here.
bool stop_among(const sql::NodeServices& services, int32_t pid, bool terminates);
// Answers a request for activity statistics from the counts of one reactor.
sql::Activity answer_among(sql::NodeServices& services, const sql::ActivityRequest& request);

class SessionReactors {
 public:
  // The arguments belong to the store reactor. The constructor installs its callbacks in them.
  SessionReactors(runtime::Cores& cores, KvNode& kv, SqlInterface& server,
                  sql::NodeServices& services, pgwire::PgListener& listener);
  ~SessionReactors();
  SessionReactors(const SessionReactors&) = delete;

  // Lists the sessions of all reactors, including the store reactor, sorted by pid.
  runtime::Task<std::vector<sql::SessionRow>> sessions();
  // StatementStats::answer() of each session reactor.
  runtime::Task<std::vector<sql::Activity>> statements(const sql::ActivityRequest& request);
  // Cancels or terminates a session on whichever reactor it runs. Any reactor may call this.
  void stop_soon(int32_t pid, bool terminates);
  bool are_in_use() const { return in_use_.value() > 0; }
  // Runs a request of another node's session on one of them.
  runtime::Task<Result<Bytes>> serve_delegated(Bytes request);
  // Does PgListener::drain() on all reactors. It also waits for the work that continues after a
  // client has its response.
  runtime::Task<void> drain(runtime::Instant deadline);
  // Stops the reactors and everything that runs on them. Call it after the store's executor has
  // stopped. Afterwards, destroy the listener first and then this object.
  void stop();
  uint64_t calls_under_way() const { return store_.under_way(); }

 private:
  struct Parts;
  struct Reactor;
  runtime::Task<void> follow_spread();
  runtime::Task<Status> add_reactor();
  runtime::Task<std::vector<std::vector<uint64_t>>> blocked_claims();
  runtime::Task<std::vector<Timestamp>> oldest_snapshots(Timestamp after);
  runtime::Task<void> report_oldest_reads();
  runtime::Task<pgwire::Departure> run_moved(pgwire::Departure moved);
  runtime::Task<void> stop_session(int32_t pid, bool terminates);
  runtime::Task<void> stop_as_asked(int32_t pid, bool terminates);
  runtime::Task<std::vector<TxnId>> ended_among(std::vector<TxnId> txns);
  runtime::Task<void> await_arrivals(const pgwire::Seating::Freeze* freeze);
  runtime::ClientLoad load() const;
  // Lets the first `count` session reactors serve the reads of other nodes' session reactors.
  void serve_direct_reads_on(uint32_t count);
  // Runs `function` with the Parts of each session reactor, on that reactor.
  template <class Function>
  auto ask_all(Function function);
  void tell_all(const std::function<void(Parts&)>& function);

  runtime::Cores& cores_;
  KvNode& kv_;
  SqlInterface& server_;
  sql::NodeServices& services_;
  pgwire::PgListener& listener_;
  runtime::Executor& executor_;
  Counter &in_use_, &moves_;
  pgwire::Seating seating_;
  // Pending pg_cancel_backend() and pg_terminate_backend() calls, at most one of each per session.
  Guarded<std::set<std::pair<int32_t, bool>>> stops_due_;
  runtime::Inbox store_;
  std::vector<std::unique_ptr<Reactor>> reactors_;  // by CoreId - 1
  uint32_t ready_ = 0;                              // how many of them have their Parts
  uint64_t delegations_ = 0;
  bool draining_ = false;
  runtime::TaskScope scope_;
};

}  // namespace quorate::node
