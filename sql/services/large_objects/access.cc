#include "sql/services/large_objects/access.h"

#include "sql/analyze/access/access_list.h"
#include "sql/catalog/privileges.h"
#include "sql/exec/routines.h"
#include "sql/schema/large_objects.h"

namespace quorate::sql::large_objects {
namespace {

using runtime::Fiber;
using Comments = std::vector<std::pair<Oid, std::string>>;

// How long the creation of the tables waits if the session's own transaction has changed the
// catalog. It may be waiting for that transaction.
constexpr uint64_t kCreationWaitMs = 10'000;

runtime::Task<Status> scan_comments(Store* store, std::optional<Oid> oid, Comments* out) {
  CO_ASSIGN_OR_RETURN(*out, store->comments(oid));
  co_return Status();
}

}  // namespace

Status no_such_object(Oid oid) {
  return not_found(fmt::format("large object {} does not exist", oid), sqlstate::kUndefinedObject);
}

Securable securable_of(const Header& object) {
  return {object.oid, AclKind::kLargeObject, "large object", std::to_string(object.oid),
          0,          object.ownership};
}

Result<bool> Access::open() {
  if (store_) return true;
  const TransactionState& t = s_.transaction;
  tables_ = large_object_tables(*t.catalog, s_.state.database);
  // The statement's catalog may be older than the tables.
  if (!tables_ && !t.modes.as_of) {
    tables_ = large_object_tables(*s_.node.catalog.newest(), s_.state.database);
    if (!tables_) RETURN_IF_ERROR(Fiber::wait(s_.node.catalog.catch_up(s_.cancel)));
    tables_ = large_object_tables(*s_.node.catalog.newest(), s_.state.database);
  }
  if (!tables_) return false;
  RETURN_IF_ERROR(lock_tables(TableMode::kAccessShare));
  store_.emplace(t.txn.get(), tables_, s_.present());
  return true;
}

// Only DROP DATABASE conflicts with these locks. Like sequences, the tables are locked in the middle
// of a statement that need not be planned again.
Status Access::lock_tables(TableMode mode) {
  if (s_.transaction.modes.as_of) return {};
  TableUses uses{
      {tables_.objects->oid, mode}, {tables_.pages->oid, mode}, {tables_.comments->oid, mode}};
  normalize(&uses);
  const auto wanted = std::make_shared<const TableUses>(std::move(uses));
  if (s_.transaction.locks.missing(*wanted).empty() || s_.tables.try_lock_sequence(wanted))
    return {};
  return Fiber::wait(s_.tables.lock_sequence(wanted));
}

Status Access::create_tables() {
  DdlContext context;
  context.manager = &s_.node.catalog;
  context.database = s_.state.database;
  context.cancel = s_.cancel;
  context.lock_timeout_ms = s_.transaction.writer != nullptr
                                ? kCreationWaitMs
                                : static_cast<uint64_t>(s_.settings.typed().lock_timeout_ms);
  RETURN_IF_ERROR(Fiber::wait(create_large_object_tables(&context)));
  ASSIGN_OR_RETURN(const bool there, open());
  return there ? Status() : concurrent_schema_change();
}

Result<Header> Access::find(Oid oid) {
  ASSIGN_OR_RETURN(const bool there, open());
  if (!there) return no_such_object(oid);
  s_.block.begin_statement();
  ASSIGN_OR_RETURN(Header object, store_->find(oid));
  if (!object.exists) return no_such_object(oid);
  return object;
}

Result<Header> Access::lock_row(Oid oid) {
  if (s_.statement.in_schema_change)
    return unimplemented("changing a large object during a schema change")
        .with_hint("Add a column, and fill it with UPDATE.");
  RETURN_IF_ERROR(lock_tables(TableMode::kRowExclusive));
  s_.block.begin_statement();
  ASSIGN_OR_RETURN(Header object, store_->lock(oid));
  s_.block.begin_statement();
  return object;
}

Result<Header> Access::lock(Oid oid) {
  ASSIGN_OR_RETURN(const bool there, open());
  if (!there) return no_such_object(oid);
  ASSIGN_OR_RETURN(Header object, lock_row(oid));
  if (!object.exists) return no_such_object(oid);
  return object;
}

// A restored dump takes long runs of numbers that the sequence has not reached. So after each number
// that is taken, the sequence skips twice as many as before.
Result<Header> Access::lock_free_row() {
  SequenceCache& numbers = services_.node.sequences;
  const SequenceDescriptor& sequence = *tables_.numbers;
  constexpr int kAttemptsMax = 100, kSkipBitsMax = 24;
  for (int attempt = 0; attempt < kAttemptsMax; ++attempt) {
    const uint64_t version = s_.node.catalog.newest()->version();
    std::optional<int64_t> number = numbers.next(sequence, version);
    if (!number) {
      ASSIGN_OR_RETURN(number, Fiber::wait(numbers.take(tables_.numbers, version, s_.cancel)));
    }
    ASSIGN_OR_RETURN(Header object, lock_row(static_cast<Oid>(*number)));
    if (!object.exists) return object;
    const int64_t skipped = *number + (sequence.cache << std::min(attempt, kSkipBitsMax));
    RETURN_IF_ERROR(Fiber::wait(numbers.set(
        tables_.numbers, skipped < sequence.max ? skipped : sequence.min, true, s_.cancel)));
  }
  return resource_exhausted("could not find a free OID for a large object",
                            sqlstate::kProgramLimitExceeded);
}

Result<Header> Access::create(Oid oid) {
  ASSIGN_OR_RETURN(const bool there, open());
  if (!there) RETURN_IF_ERROR(create_tables());
  ASSIGN_OR_RETURN(Header object, oid != 0 ? lock_row(oid) : lock_free_row());
  if (object.exists) {
    const std::string index = "pg_largeobject_metadata_oid_index";
    return invalid_argument("duplicate key value violates unique constraint \"" + index + "\"",
                            sqlstate::kUniqueViolation)
        .with_detail(fmt::format("Key (oid)=({}) already exists.", oid))
        .with_table("pg_catalog", "pg_largeobject_metadata")
        .with_constraint(index);
  }
  object.ownership.owner = s_.roles.current();
  object = restamped(std::move(object));
  RETURN_IF_ERROR(store_->put(object));
  return object;
}

Header Access::restamped(Header object) const {
  object.stamp = static_cast<int64_t>(s_.random_u64());
  return object;
}

bool Access::checks_privileges() const { return s_.settings.find("lo_compat_privileges") != "on"; }

Status Access::require(const Header& object, uint32_t privilege) const {
  const Securable securable = securable_of(object);
  const Rights rights = s_.rights();
  if (rights.superuser() || !checks_privileges()) return {};
  if ((rights.held(securable) & privilege) == 0) return denied_for(securable);
  return s_.transaction.in_past ? require_in_past(object, privilege) : Status();
}

// As for a table, the privilege is needed both then and now, and what is gone is left to its owner.
Status Access::require_in_past(const Header& then, uint32_t privilege) const {
  const CatalogSnapshot& past = *s_.transaction.catalog;
  const CatalogPtr present = s_.present();
  const Oid database = s_.state.database;
  const Securable securable = securable_of(then);
  if (s_.transaction.modes.as_of_named) {
    RETURN_IF_ERROR(
        check_role_in_past(past, *present, database, s_.roles.session(), s_.roles.outer()));
    if ((Rights(past, database, s_.roles.current()).held(securable) & privilege) == 0)
      return denied_for(securable);
  }
  Header now;
  if (const LargeObjectTables tables = large_object_tables(*present, database)) {
    const std::unique_ptr<txn::Transaction> reader = s_.node.client.begin({.read_only = true});
    reader->set_cancel(s_.cancel);
    reader->begin_statement();
    ASSIGN_OR_RETURN(now, Store(reader.get(), tables, present).find(then.oid));
  }
  const Rights rights = s_.rights();
  if (now.exists ? (rights.held(securable_of(now)) & privilege) != 0
                 : rights.acts_as(then.ownership.owner))
    return {};
  return denied_for(securable);
}

Status Access::require_owner(const Header& object) const {
  if (s_.rights().acts_as(object.ownership.owner) || !checks_privileges()) return {};
  return denied(fmt::format("must be owner of large object {}", object.oid));
}

runtime::Task<Result<Comments>> read_comments(SessionContext* session, std::optional<Oid> oid) {
  const TransactionState& t = session->transaction;
  Comments out;
  if (t.txn == nullptr || t.catalog == nullptr) co_return std::move(out);
  const LargeObjectTables tables = large_object_tables(*t.catalog, session->state.database);
  if (!tables) co_return std::move(out);
  Store store(t.txn.get(), tables, t.catalog);
  runtime::Task<Status> reading = on_fiber(scan_comments(&store, oid, &out));
  CO_RETURN_IF_ERROR(co_await reading);
  co_return std::move(out);
}

}  // namespace quorate::sql::large_objects
