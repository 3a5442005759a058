// The session's part of each service. This is the one class that names them all: statements and
// functions find a service here, and a transaction hears of it as a participant.
#pragma once

#include "sql/context/context.h"
#include "sql/services/advisory/session_locks.h"
#include "sql/services/node_services.h"
#include "sql/services/notify/session_channels.h"
#include "sql/services/session_sequences.h"
#include "sql/services/temporary_schema.h"

namespace quorate::sql {

class SessionServices final : public CatalogSession, public SessionLists {
 public:
  // What follows the session to another reactor, under the rules of SessionState.
  struct State {
    SessionSequences::Values sequences;
  };

  // Becomes the session of `session.eval`. `self` is ended when a service has lost what it promised.
  SessionServices(NodeServices& node, SessionContext& session, SessionHandle* self, State state);
  SessionServices(const SessionServices&) = delete;

  // Whether no service holds anything that belongs to the reactor.
  bool can_move() const;
  State depart() { return std::move(state_); }
  // DISCARD ALL, but for the temporary schema.
  runtime::Task<Status> discard();

 private:
  State state_;

 public:
  NodeServices& node;
  SessionContext& session;
  SessionSequences sequences{node.sequences, session, state_.sequences};
  TemporarySchema temporary{session};
  advisory::SessionLocks locks{node.advisory_locks};
  notify::SessionChannels channels{node.notifications};

  // --- CatalogSession ---
  int64_t clock_micros() override { return session.clock_micros(); }
  int64_t time_of(Timestamp at) const override { return session.time_of(at); }
  uint64_t random_u64() override { return session.random_u64(); }
  void set_seed(double seed) override;
  double random_double() override;
  std::string current_database() override { return session.database_name(); }
  std::string current_user() override;
  std::string session_user() override;
  std::vector<std::string> current_schemas(bool implicit) override {
    return session.current_schemas(implicit);
  }
  int32_t backend_pid() override { return session.state.about.pid; }
  Result<int64_t> identity_value(Oid sequence) override { return sequences.next_value(sequence); }
  void notice(const Status& notice) override;
  Result<std::string> setting(std::string_view name) override;
  Result<std::string> set_setting(std::string_view name, std::string_view value,
                                  bool local) override;
  Result<CatalogReader> catalog_reader() const override;

  // --- configuration.cc ---
  // SET, or RESET if there are no values. It is not for the modes of the transaction.
  Status change_setting(std::string_view name, std::span<const std::string> values, bool local);

  // --- SessionLists ---
  std::vector<PreparedRow> prepared_statements() const override {
    return session.preparer.list_prepared();
  }
  std::vector<CursorRow> cursors() const override { return session.portals.list_cursors(); }
  StatisticsPtr table_statistics(const TableDescriptor& table) const override {
    return session.table_statistics(table);
  }
  std::vector<HbaRow> hba_rules() const override;
  std::vector<SettingRow> settings() const override;
  std::vector<SystemSettingRow> system_settings() const override;
  const SessionUsage& own_usage() const override { return session.usage; }
  runtime::Task<Result<std::vector<IndexBuild>>> index_builds() const override {
    return list_index_builds(&node.client, session.cancel);
  }
  runtime::Task<Result<std::vector<StoredJob>>> stored_jobs() const override;
  std::shared_ptr<txn::Transaction> state_reader() const override;
  runtime::Task<Result<JobRequest>> job_request(uint64_t id) const override {
    return read_job_request(&node.client, id, session.cancel);
  }
  runtime::Task<Result<std::vector<ReplicationSlot>>> replication_slots() const override;
  double estimated_rows(const TableDescriptor& table) const override {
    return node.server->table_rows(table);
  }
  runtime::Task<Result<std::vector<AdvisoryLockRow>>> advisory_locks() override;
  runtime::Task<Result<Datum>> last_value(SequencePtr sequence) override;
  runtime::Task<ActivityPtr> activity(ActivityRequest request) override;
  runtime::Task<Result<ActivityPtr>> whole_activity(ActivityRequest request) override;
  runtime::Task<Result<std::vector<std::pair<Oid, std::string>>>> large_object_comments() override;
};

}  // namespace quorate::sql
