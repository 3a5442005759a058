// What functions and reg* types ask of a session.
#pragma once

#include "runtime/random.h"
#include "sql/analyze/statement.h"
#include "sql/auth/session_roles.h"
#include "sql/catalog/catalog_writer.h"
#include "sql/monitor/wait_event.h"
#include "sql/services/advisory/session_locks.h"
#include "sql/services/notify/session_channels.h"
#include "sql/session/awaited_calls.h"
#include "sql/session/node_services.h"
#include "sql/session/session_types.h"
#include "sql/settings/settings.h"
#include "sql/system/catalog_functions.h"
#include "sql/system/session_lists.h"

namespace quorate::sql {

class SessionWorld final : public SessionFunctions,
                           public SessionLists,
                           public CatalogNames,
                           public RightsSource,
                           public RoleCatalog {
 public:
  SessionWorld(NodeServices& node, Settings& settings)
      : types(*this, node.catalog),
        locks(node.advisory_locks),
        channels(node.notifications),
        roles(*this, settings),
        node_(node),
        settings_(settings) {}

  SessionTypes types;

  // --- set by the session ---
  std::string user, database_name;
  std::string temporary_schema;  // empty: none yet
  Oid database = 0;
  int32_t pid = 0;
  CatalogPtr catalog;  // of the running transaction; null: none
  // Sequences that the open transaction has made or restarted are used inside it.
  CatalogWriter* writer = nullptr;
  // The session's open transaction, where it has one.
  const std::unique_ptr<txn::Transaction>* txn = nullptr;
  TransactionModes* modes = nullptr;
  bool is_read_only() const {
    return modes->read_only.value_or(false) || (*txn != nullptr && (*txn)->read_only());
  }
  std::string client_addr;
  int32_t client_port = 0;
  std::function<std::vector<PreparedRow>()> list_prepared;
  std::function<std::vector<CursorRow>()> list_cursors;
  // What functions have warned of, until the session tells it.
  std::vector<Status> warnings;

  // The search path with "$user" replaced and the temporary schema in its place, for the analyzer.
  std::vector<std::string> search_path() const;
  // What pg_sleep() waits by.
  runtime::CancelToken cancel;
  const WaitEvent* waiting = nullptr;
  ActivityPtr seen_activity;  // the cluster's sessions as the running statement last read them

  advisory::SessionLocks locks;
  std::function<void()> before_lock_wait;
  // What the running statement has done with advisory locks.
  bool lock_taken = false;
  // Counts calls that no rollback undoes, such as those for session locks: their statement is not
  // run again.
  uint64_t irreversible_calls = 0;
  notify::SessionChannels channels;

  SessionRoles roles;
  std::vector<StatisticsPtr> analyzed;  // by the open transaction, the latest last
  bool in_past = false;                 // `catalog` is that of AS OF SYSTEM TIME
  CatalogPtr present() const override;
  Oid database_oid() const override { return database; }
  Rights rights() const override { return roles.rights(); }
  bool may_read(const TableDescriptor& table, ColumnId column) const override;
  // 42501 unless the current role holds one of the privileges.
  Status require(Oid object, uint32_t privileges) const;

  // Before COMMIT: of a transaction that has asked for its number.
  Status record_commit();
  // Gets what the last kUnavailable was about.
  runtime::Task<Status> await_missing();
  // Before ALTER SEQUENCE: gives unused values back, and tells the last one.
  runtime::Task<Result<int64_t>> settle_sequence(SequencePtr s);
  // currval() and lastval() of the sequences from that id on.
  void discard_sequences(Oid first = 0) {
    current_.erase(current_.lower_bound(first), current_.end());
    if (last_ && last_->first >= first) last_.reset();
  }

  // --- SessionFunctions ---
  int64_t clock_micros() override;
  uint64_t random_u64() override;
  void set_seed(double seed) override;
  double random_double() override;
  std::string current_database() override { return database_name; }
  std::string current_user() override { return role_name(*present(), roles.current()); }
  std::string session_user() override { return role_name(*present(), roles.session()); }
  std::vector<std::string> current_schemas(bool implicit) override;
  int32_t backend_pid() override { return pid; }
  Result<int64_t> nextval(Oid sequence) override;
  Result<int64_t> currval(Oid sequence) override;
  Result<int64_t> lastval() override;
  Result<int64_t> setval(Oid sequence, int64_t value, bool is_called) override;
  Status transfer_lease(int64_t range, int64_t node) override;
  Status sleep(double seconds) override;
  void settled() override {
    slept_ = sleeps_seen_ = 0;
    awaited_.clear();
    activity_wanted_ = false;
  }
  Result<std::string> setting(std::string_view name) override;
  Result<std::string> set_setting(std::string_view name, std::string_view value,
                                  bool local) override;
  std::vector<SettingRow> all_settings() override;
  Result<Datum> catalog_function(Oid oid, std::string_view name,
                                 std::span<const Datum> args) override;

  // --- SessionLists ---
  std::vector<PreparedRow> prepared_statements() const override { return list_prepared(); }
  std::vector<CursorRow> cursors() const override { return list_cursors(); }
  StatisticsPtr table_statistics(const TableDescriptor& table) const override;
  std::vector<HbaRow> hba_rules() const override;
  runtime::Task<Result<std::vector<IndexBuild>>> index_builds() const override {
    return list_index_builds(&node_.client, cancel);
  }
  double estimated_rows(const TableDescriptor& table) const override {
    return node_.table_rows(table);
  }
  runtime::Task<Result<std::vector<AdvisoryLockRow>>> advisory_locks() override;
  runtime::Task<ActivityPtr> activity(ActivityRequest request) override;

  // --- CatalogNames ---
  Result<Oid> resolve(Oid type, std::string_view name) const override;
  std::string name_of(Oid type, Oid object) const override;

 private:
  friend struct MovedSession;
  struct Wanted {
    SequencePtr sequence;
    bool set = false, is_called = false;
    int64_t value = 0;
    bool done = false;
  };
  struct LeaseMove {
    int64_t range = 0, node = 0;
    bool done = false;
  };
  struct Number {
    TxnId owner;
    uint64_t xid = 0;
  };
  struct StatusWanted {
    uint64_t xid = 0;
    std::optional<std::string> found;
  };
  const Number* own_number() const;
  Result<Datum> txn_number();
  Result<Datum> export_snapshot();  // session_past.cc
  Result<Datum> txn_status_of(uint64_t xid);
  Status may_signal(Oid role, bool terminates) const;
  Result<int64_t> next_value(Oid sequence);
  Result<Datum> stop_backend(int64_t pid, bool terminates);
  // These five: other_sessions.cc.
  Result<const SessionRow*> find_session(int64_t pid);  // null: there is none
  Result<Datum> stop_remote_backend(int64_t pid, bool terminates);
  Result<Datum> blocking_pids(int64_t pid);
  runtime::Task<Result<Datum>> reset_statements(AwaitedCalls::Call call);
  runtime::Task<Result<advisory::Queues>> advisory_queues(runtime::Duration patience) const;
  Datum not_locked(std::string_view mode);
  Result<Datum> demo_function(std::string_view name, std::span<const Datum> args);
  runtime::Task<Result<Datum>> demo_call(AwaitedCalls::Call call);
  Result<Datum> consensus_function(std::string_view name, std::span<const Datum> args);
  runtime::Task<Result<Datum>> consensus_call(AwaitedCalls::Call call);
  Result<Datum> channel_function(std::string_view name, std::span<const Datum> args);
  runtime::Task<Result<Datum>> advisory_call(AwaitedCalls::Call call);
  runtime::Task<Result<Datum>> sequence_call(AwaitedCalls::Call call);
  Result<SequencePtr> sequence(Oid oid) const;
  SequenceState* own_sequence(Oid oid) const {
    return writer != nullptr ? writer->own_sequence(oid) : nullptr;
  }
  runtime::Task<Result<SequenceState>> sequence_state(SequencePtr s);
  void note(Oid sequence, int64_t value);
  CatalogReader reader() const;

  NodeServices& node_;
  Settings& settings_;
  std::optional<runtime::Random> seeded_;
  AwaitedCalls awaited_;
  std::optional<Wanted> wanted_;
  std::optional<LeaseMove> lease_move_;
  std::optional<Number> number_;  // of the last transaction that asked
  bool number_wanted_ = false, activity_wanted_ = false;
  std::optional<StatusWanted> status_wanted_;
  // pg_sleep() in an expression that is evaluated again: how many calls of it have slept, and how
  // many have been made since it began. What the next await_missing() waits for.
  int slept_ = 0, sleeps_seen_ = 0;
  std::optional<double> sleep_wanted_;
  std::map<Oid, int64_t> current_;  // by nextval or setval of this session
  std::optional<std::pair<Oid, int64_t>> last_;
};

}  // namespace quorate::sql
