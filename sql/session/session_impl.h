// The session behind sql/session/session.h: the client's messages, turned into statements that
// sql/commands runs in a SessionContext.
//
//   session.cc           opening, simple queries, cancelling, timeouts
//   session_extended.cc  the extended protocol's messages
//   session_now.cc       those of them that need not wait
//   session_move.cc      changing reactors
//   session_memory.cc    giving up memory
//   routine_host.cc      statements inside routines
#pragma once

#include "runtime/cancel.h"
#include "sql/exec/straight_run.h"
#include "sql/plan/nodes/scan.h"
#include "sql/services/services.h"
#include "sql/session/delegator.h"
#include "sql/session/routine_host.h"
#include "sql/session/session.h"

namespace quorate::sql {

struct MovedSession {
  SessionState state;
  SessionServices::State services;
  std::optional<ClientWatch> client_watch;
};

class SessionImpl final : public Session {
 public:
  SessionImpl(NodeServices* node, SessionOptions options, MovedSession moved);
  ~SessionImpl() override;
  runtime::Task<Status> start(SessionOptions options, Oid role);
  // For a job's own session: runs `work` in the place of a statement.
  using Work = std::function<runtime::Task<Status>(SessionContext*)>;
  runtime::Task<Status> run_work(const Work* work, ResultSink* sink);

  runtime::Task<Status> run_query(std::string_view text, ResultSink* sink) override;
  runtime::Task<Status> parse(std::string_view name, std::string_view text, std::vector<Oid> types,
                              ResultSink* sink) override;
  Status bind(std::string_view portal, std::string_view statement,
              std::span<const BoundParameter> params,
              std::span<const int16_t> result_formats) override;
  runtime::Task<Result<Description>> describe_statement(std::string_view name) override;
  runtime::Task<Result<Description>> describe_portal(std::string_view name) override;
  runtime::Task<Status> execute(std::string_view portal, uint64_t rows_max, bool commits,
                                ResultSink* sink) override;
  Status bind_now(std::string_view portal, std::string_view statement,
                  std::span<const BoundParameter> params,
                  std::span<const int16_t> result_formats) override;
  bool describe_portal_now(std::string_view name, Description* out) override;
  bool execute_now(std::string_view portal, uint64_t rows_max, bool commits,
                   ResultSink* sink) override;
  bool sync_now(ResultSink* sink) override;
  void close_statement(std::string_view name) override;
  void close_portal(std::string_view name) override;
  runtime::Task<Status> sync(ResultSink* sink) override;
  runtime::Task<void> fail() override;
  char transaction_status() const override;
  const ClientEncoding* client_encoding() const override {
    return s_.state.settings.typed().io.client_encoding;
  }
  bool commit_untold() const override { return s_.statement.commit_untold; }
  bool is_listening() const override { return !services_.channels.channels().empty(); }
  notify::NotificationPtr next_notification() override;
  runtime::Task<void> give_up_memory(Status refusal) override;
  Status first_cause(Status error) override;
  bool can_move() const override;
  std::shared_ptr<MovedSession> depart() override;
  void cancel(Status reason) override;
  bool is_running() const override { return running_; }
  runtime::CancelToken running_token() const override;
  bool terminate() override;
  void end_if_database_dropped() override;
  SessionRow activity() const override;
  runtime::Duration idle_limit() const override;
  Status idle_error() const override;
  void report_settings(ResultSink* sink) const override;

 private:
  // Holds what is true while a statement runs: cancellable, under its timeout.
  class Running;

  runtime::Task<Status> run(Invocation r);
  bool needs_clock(const CachedStatement& statement) const;
  runtime::Task<Status> wait_for_clock();
  runtime::Task<Status> run_after_clock(Invocation r);

  // --- session.cc ---
  // CONNECT and the limits on connections; then the session takes its role.
  Status admit();
  runtime::Task<Status> run_query_inner(std::string_view text, ResultSink* sink, Running& running);
  runtime::Task<Status> run_many(std::vector<ParsedStatement> list, ResultSink* sink,
                                 Running& running);
  // A session whose last transaction was large begins its next one only when it is its turn.
  bool must_wait_for_memory() const {
    return memory_ != nullptr && s_.transaction.block == Block::kNone &&
           memory_->must_wait_to_begin();
  }
  runtime::Task<Status> wait_for_memory();
  void tell_settings(ResultSink* sink);
  void watch_client();
  void describe_names(SessionRow* row) const;
  void describe_work(SessionRow* row) const;

  // --- session_extended.cc ---
  // Of described_.
  runtime::Task<Result<Description>> describe();
  runtime::Task<Status> execute_portal(std::string name, uint64_t rows_max, bool commits,
                                       ResultSink* sink);
  void keep_as_spare(Portals::Map::node_type node);

  // --- session_now.cc ---
  bool may_run_now(const StraightPlan& plan, bool commits) const;
  bool query_now(const CachedStatement& statement, const Portal& portal, bool commits,
                 ResultSink* sink);
  bool control_now(const CachedStatement& statement, std::string_view text, ResultSink* sink);

  // What a session must not lose belongs into the states of these two. The rest of this class stays
  // behind when it changes reactors.
  SessionContext s_;
  SessionServices services_;
  RoutineHost routines_{s_, services_};
  Delegator delegator_{s_, services_};

  MemoryAccount* const memory_;
  bool running_ = false;
  runtime::CancelSource cancel_;
  std::function<void(const ClientWatch&)> watch_client_;
  std::optional<ClientWatch> client_watch_;  // as it was told last

  Portals::Map::node_type spare_portal_;     // the last nameless one, for the next Bind
  StatementRef described_;                   // keeps a Description's columns alive
  std::vector<PlanColumn> command_columns_;  // the same for statements without a plan
  std::vector<int16_t> described_formats_;

  StraightRun straight_;
  Status failed_now_;  // of a write in place that can't be repeated; execute() tells it
};

}  // namespace quorate::sql
