// quorate.verify(): which tables the role may verify, and at which snapshot (sql/verify does it).
//
// A transaction that has written reads through itself, and sees its writes. Any other one lends its
// timestamp to a read of the past, which remembers nothing and can't conflict. The definitions are
// those at that timestamp, so a table that a schema change holds is not waited for.
#include "sql/services/verify_tables.h"

#include "absl/cleanup/cleanup.h"
#include "sql/catalog/catalog_store.h"
#include "sql/catalog/partition.h"
#include "sql/catalog/storage_use.h"
#include "sql/catalog/temporary_schema.h"
#include "sql/context/context.h"
#include "sql/verify/verify.h"

namespace quorate::sql {
namespace {

class Verifier final : public verify::Host {
 public:
  explicit Verifier(SessionContext& session) : s_(session) {
    s_.runner.fill_exec(&exec_, {});
    exec_.system.catalog = nullptr;
  }

  // `relation`: null for all tables of the database.
  Result<verify::Request> begin(const Datum* relation) {
    RETURN_IF_ERROR(take_snapshot());
    verify::Request request;
    request.catalog = catalog_;
    // Never through a transaction that writes: the removal of garbage would be a conflict.
    ASSIGN_OR_RETURN(request.garbage, runtime::Fiber::wait(list_garbage(past_.get())));
    request.names_other_databases = rights_.superuser();
    if (relation == nullptr)
      choose_all(&request);
    else
      RETURN_IF_ERROR(choose(static_cast<Oid>(relation->as_int()), &request));
    return request;
  }

  txn::Transaction& reader() override { return own_writes_ ? *s_.transaction.txn : *past_; }
  ExecContext& exec() override { return exec_; }
  Status breathe() override { return s_.routines->host.breathe(); }
  void show(const std::shared_ptr<const VerifyProgress>& progress) override {
    s_.statement.verifying = progress;
  }
  uint64_t estimated_rows(const TableDescriptor& table) override {
    return static_cast<uint64_t>(s_.node.server->table_rows(table));
  }

  Status as_owner(Oid role, const std::function<Status()>& work) override {
    const SessionRoles::Restriction restriction(s_.roles, role);
    const CatalogPtr before = s_.transaction.catalog;
    const std::optional<bool> read_only = std::exchange(s_.transaction.modes.read_only, true);
    const size_t settings = s_.settings.mark();
    const Participants::Marks marks = s_.transaction.participants.mark();
    s_.transaction.visible = s_.transaction.catalog = catalog_;
    const bool fixed = std::exchange(s_.statement.catalog_fixed, true);
    const absl::Cleanup restore = [&] {
      s_.transaction.visible = s_.transaction.catalog = before;
      s_.statement.catalog_fixed = fixed;
      s_.transaction.modes.read_only = read_only;
      s_.transaction.participants.undo_statement(marks);
      s_.undo_settings(settings);
    };
    return work();
  }

 private:
  Status take_snapshot() {
    own_writes_ = s_.transaction.has_writes();
    txn::TxnOptions options;
    options.as_of = s_.transaction.txn->read_timestamp();
    past_ = s_.node.client.begin(options);
    past_->begin_statement();
    past_->set_cancel(s_.cancel);
    ASSIGN_OR_RETURN(CatalogData definitions, read_definitions());
    // A function that is called for a finding may change schemas, and would wait for the lease.
    definitions.set_lease(nullptr);
    catalog_ = std::make_shared<const CatalogData>(std::move(definitions));
    return {};
  }

  Result<CatalogData> read_definitions() {
    const auto& known = static_cast<const CatalogData&>(*s_.transaction.catalog);
    if (s_.transaction.writer != nullptr) return known;
    ASSIGN_OR_RETURN(const auto row, runtime::Fiber::wait(catalog_store::read_head(
                                         past_.get(), txn::LockMode::kNone)));
    // A read of the past has a cached catalog too, but it is the stored one that is checked.
    if (!s_.transaction.modes.as_of && row.head.version == known.version()) return known;
    return runtime::Fiber::wait(catalog_store::load(past_.get(), row));
  }

  // Who owns it today, if it still exists.
  bool owns(const TableDescriptor& table) const {
    const TablePtr today = s_.present()->table(table.oid);
    return rights_.acts_as((today != nullptr ? *today : table).ownership.owner);
  }
  bool of_other_session(const TableDescriptor& table) const {
    const std::string& schema = catalog_->schema(table.schema)->name;
    return is_temporary_schema(schema) && schema != s_.state.temporary_schema;
  }

  void choose_all(verify::Request* request) {
    size_t skipped = 0;
    for (const TablePtr& table : catalog_->tables(s_.state.database)) {
      if (!has_storage(*table)) continue;
      if (owns(*table))
        (of_other_session(*table) ? request->temporary : request->tables).push_back(table);
      else if (!of_other_session(*table))
        ++skipped;
    }
    if (skipped == 0) return;
    (void)s_.routines->host.notice(
        "WARNING", failed_precondition(fmt::format("skipping {} {} that you do not own", skipped,
                                                   skipped == 1 ? "table" : "tables"),
                                       sqlstate::kWarning));
  }

  Status choose(Oid relation, verify::Request* request) const {
    const TablePtr table = catalog_->table(relation);
    const bool here =
        table != nullptr && catalog_->schema(table->schema)->database == s_.state.database;
    if (!here || table->view || table->composite) {
      const std::string name = s_.name_of(oid::kRegclass, relation);
      if (name.empty() || (!here && s_.transaction.catalog->table(relation) != nullptr))
        return not_found(fmt::format("relation with OID {} does not exist", relation),
                         sqlstate::kUndefinedTable);
      return invalid_argument("\"" + name + "\" is not a table or materialized view",
                              sqlstate::kWrongObjectType);
    }
    if (is_attached(*table))
      return unimplemented("verifying a table of an attached backup")
          .with_hint("Use CHECK BACKUP.");
    if (of_other_session(*table))
      return invalid_argument("cannot access temporary tables of other sessions",
                              sqlstate::kFeatureNotSupported);
    for (const TablePtr& part : with_partitions(*catalog_, table)) {
      if (!owns(*part))
        return denied(fmt::format("must be owner of {} {}", part->noun(), part->name));
      if (has_storage(*part)) request->tables.push_back(part);
    }
    return {};
  }

  SessionContext& s_;
  const Rights rights_ = s_.rights();
  ExecContext exec_;
  std::unique_ptr<txn::Transaction> past_;
  bool own_writes_ = false;
  CatalogPtr catalog_;
};

}  // namespace

Result<std::unique_ptr<RowGenerator>> verify_tables(SessionContext& session,
                                                    const Datum* relation) {
  if (!session.may_wait() || session.transaction.txn == nullptr ||
      session.statement.in_schema_change)
    return unimplemented("quorate.verify() in this place");
  auto verifier = std::make_unique<Verifier>(session);
  Result<verify::Request> request = verifier->begin(relation);
  if (!request.ok()) return request.status();
  return verify::findings(std::move(verifier), std::move(*request));
}

}  // namespace quorate::sql
