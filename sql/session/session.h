// One client's session: settings, transaction block, prepared statements, portals, and the running
// of statements. It knows nothing of the wire; pgwire/connection knows nothing of SQL but this.
//
//     opened ──► run_query()                                  simple protocol
//            └─► parse() bind() execute() close() ... sync()  extended protocol
//
// Everything runs on the session's reactor, one call at a time; cancel() and abandon() may come while
// a call is suspended. A call that fails leaves the error to its caller, which tells the client;
// the session has then already failed or rolled back the transaction as PostgreSQL does, and in
// the extended protocol nothing may be called but sync() and run_query() until the client's Sync.
//
// Retries: a statement that fails with kAborted is run again from a fresh timestamp, unseen by the
// client, when it is alone in its transaction and none of its output has left (ResultSink::rewind);
// an autocommit statement's COMMIT is part of it. Never after 08007. Otherwise 40001 is told.
#pragma once

#include <functional>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "base/memory_account.h"
#include "base/status.h"
#include "runtime/cancel.h"
#include "runtime/keep_alive.h"
#include "runtime/task.h"
#include "sql/context/result_sink.h"
#include "sql/services/node_services.h"
#include "sql/services/notify/notification.h"
#include "sql/system/cluster_info.h"

namespace quorate::sql {

// How a client that has gone without a word is noticed.
struct ClientWatch {
  runtime::KeepAlive keep_alive;
  // While a statement runs for longer than that; zero: not then.
  runtime::Duration check{0};
  friend bool operator==(const ClientWatch&, const ClientWatch&) = default;
};

struct SessionOptions : ClientLogin {
  // Settings of the start-up packet, in order; unknown ones are errors.
  std::vector<std::pair<std::string, std::string>> settings;
  int32_t backend_pid = 0;
  bool replication = false;  // replication=database
  // Ends the connection after what runs (57P01): pg_terminate_backend(). Empty: it cannot be ended.
  std::function<void()> terminate;
  // Told when the session is open, and when its settings change that. Empty: nobody watches.
  std::function<void(const ClientWatch&)> watch_client;
  // Called when next_notification() may have something new.
  std::function<void()> notified;
  MemoryAccount* memory = nullptr;  // outlives the session; null: it has none
};

// What a session takes to another reactor: plain data, which any thread may hold and destroy.
struct MovedSession;

// Its destructor rolls back what is open.
class Session : public SessionHandle {
 public:
  // 3D000 where there is no such database; errors of settings. Waits until the node can serve.
  static runtime::Task<Result<std::unique_ptr<Session>>> open(NodeServices* node,
                                                              SessionOptions options);

  // --- simple protocol ---
  // Runs all statements of the text. `text` must stay until the call returns.
  virtual runtime::Task<Status> run_query(std::string_view text, ResultSink* sink) = 0;

  // --- extended protocol ---
  virtual runtime::Task<Status> parse(std::string_view name, std::string_view text,
                                      std::vector<Oid> types, ResultSink* sink) = 0;
  virtual Status bind(std::string_view portal, std::string_view statement,
                      std::span<const BoundParameter> params,
                      std::span<const int16_t> result_formats) = 0;
  struct Description {
    bool has_rows = false;
    ResultShape shape;        // where it has; valid until the next call
    std::vector<Oid> params;  // of a statement
  };
  virtual runtime::Task<Result<Description>> describe_statement(std::string_view name) = 0;
  virtual runtime::Task<Result<Description>> describe_portal(std::string_view name) = 0;
  // `rows_max` 0: all. `commits`: the client's Sync is known to follow, so that an implicit
  // transaction may be committed before its result is told.
  virtual runtime::Task<Status> execute(std::string_view portal, uint64_t rows_max, bool commits,
                                        ResultSink* sink) = 0;
  // The same messages where nothing has to be waited for, in place. False, or an error: nothing
  // has been done, call the other.
  virtual Status bind_now(std::string_view portal, std::string_view statement,
                          std::span<const BoundParameter> params,
                          std::span<const int16_t> result_formats) = 0;
  virtual bool describe_portal_now(std::string_view name, Description* out) = 0;
  virtual bool execute_now(std::string_view portal, uint64_t rows_max, bool commits,
                           ResultSink* sink) = 0;
  virtual bool sync_now(ResultSink* sink) = 0;
  virtual void close_statement(std::string_view name) = 0;
  virtual void close_portal(std::string_view name) = 0;
  // Ends an implicit transaction.
  virtual runtime::Task<Status> sync(ResultSink* sink) = 0;
  // The connection found an error of its own (a malformed message): as if a statement had failed.
  virtual runtime::Task<void> fail() = 0;

  // 'I' idle, 'T' in a transaction block, 'E' in a failed one.
  virtual char transaction_status() const = 0;
  // Null: the client's text needs no conversion. The caller converts statements and names before
  // it passes them, and the session converts parameters and the data of COPY.
  virtual const ClientEncoding* client_encoding() const = 0;

  // Whether a commit that wrote has begun whose end the client has not been told.
  virtual bool commit_untold() const = 0;

  // Call it periodically. An idle client, such as one that listens, would otherwise never learn
  // that its database is gone.
  virtual void end_if_database_dropped() = 0;

  // --- when the node is short of memory (session_memory.cc) ---
  // Between two messages. With an ok `refusal`, the session spills and frees what it can. Otherwise
  // its transaction block fails. The client learns of a failure from its next statement.
  virtual runtime::Task<void> give_up_memory(Status refusal) = 0;
  // The error to send for `error`: such a failure, if `error` only says that the block has failed.
  virtual Status first_cause(Status error) = 0;

  // --- LISTEN ---
  virtual bool is_listening() const = 0;
  // Null: none has arrived, or a transaction is open.
  virtual notify::NotificationPtr next_notification() = 0;

  // --- changing reactors (session_move.cc) ---
  // Whether it holds nothing that belongs to its reactor.
  virtual bool can_move() const = 0;
  // Afterwards it can only be destroyed.
  virtual std::shared_ptr<MovedSession> depart() = 0;
  // Of `options` only the callbacks and the account count.
  static std::unique_ptr<Session> arrive(NodeServices* node, SessionOptions options,
                                         MovedSession& moved);

  // --- from aside, as are those of SessionHandle ---
  virtual bool is_running() const = 0;
  // What cancel() cancels; a token that can't be when nothing runs.
  virtual runtime::CancelToken running_token() const = 0;
  // How long the client may stay silent now; zero: for ever. And what to tell it then (FATAL).
  virtual runtime::Duration idle_limit() const = 0;
  virtual Status idle_error() const = 0;

  // ParameterStatus at the start: every setting that is reported.
  virtual void report_settings(ResultSink* sink) const = 0;
};

}  // namespace quorate::sql
