#include "sql/schema/taken_tables.h"

#include "base/mark.h"
#include "sql/schema/publication.h"

namespace quorate::sql {

using runtime::Task;

namespace {

constexpr int64_t kOfflineMicros = 600'000'000;
// A session waits so long for another schema change, and then leaves its tables to free_abandoned().
constexpr uint64_t kGiveBackTimeoutMs = 500;
constexpr int kGiveBackAttempts = 20;

using Marks = std::map<Oid, Timestamp>;

// A table may have the mark of another change by now.
Status remove_marks(CatalogWriter& w, const Marks& marks) {
  for (const auto& [oid, until] : marks) {
    const TablePtr old = w.data().table(oid);
    if (!old || old->offline_until != until) continue;
    TableDescriptor t = *old;
    t.offline_until = Timestamp();
    t.offline_by = NodeId();
    RETURN_IF_ERROR(w.put(std::move(t)));
  }
  return {};
}

Task<Status> try_to_publish_without(CatalogManager* manager, const Marks* marks,
                                    uint64_t lock_timeout_ms) {
  const auto txn = manager->client().begin({.lock_timeout_ms = lock_timeout_ms});
  txn->begin_statement();
  CatalogWriter writer(txn.get(), *manager);
  CO_RETURN_IF_ERROR(co_await writer.begin());
  CO_RETURN_IF_ERROR(remove_marks(writer, *marks));
  CO_RETURN_IF_ERROR(writer.seal());
  CO_RETURN_IF_ERROR(co_await txn->commit());
  (void)co_await manager->announce(writer.new_version());
  co_return Status();
}

// Without cancel or fence: a client that went away leaves the tables to others all the same. The
// new version changes no definition, so it need not wait for the users of older ones.
Task<Status> publish_without(CatalogManager* manager, const Marks* marks,
                             uint64_t lock_timeout_ms) {
  for (int attempt = 1;; ++attempt) {
    const Status s = co_await try_to_publish_without(manager, marks, lock_timeout_ms);
    if (s.code() != StatusCode::kAborted || attempt == kGiveBackAttempts) co_return s;
  }
}

}  // namespace

std::vector<TablePtr> offline_tables(const CatalogSnapshot& catalog, Timestamp now) {
  std::vector<TablePtr> out;
  for (const auto& database : catalog.databases()) {
    for (TablePtr& t : catalog.tables(database->oid))
      if (t->offline_until > now) out.push_back(std::move(t));
  }
  return out;
}

TakenTables::~TakenTables() {
  for (const auto& [oid, until] : until_) manager_->owe(oid, until);
}

Timestamp TakenTables::deadline() const {
  Timestamp first = Timestamp::max();
  for (const auto& [oid, until] : until_) first = std::min(first, until);
  return first;
}

Task<Status> TakenTables::take(DdlContext* c, std::vector<Oid> tables, bool in_block) {
  for (;;) {
    if (!in_block) CO_RETURN_IF_ERROR(co_await manager_->wait_online(tables, c->cancel));
    const Timestamp until = manager_->client().now().add_micros(kOfflineMicros);
    std::vector<Oid> held;
    CatalogStep step = [this, &tables, &held, until](CatalogWriter& w) -> Status {
      for (Oid oid : tables)
        if (TablePtr t = w.data().table(oid); t && t->offline_until > w.txn()->read_timestamp())
          held.push_back(oid);
      if (!held.empty()) return failed_precondition("another schema change holds the table");
      for (Oid oid : tables) {
        const TablePtr old = w.data().table(oid);
        if (!old) continue;
        TableDescriptor t = *old;
        t.offline_until = until;
        t.offline_by = manager_->node();
        RETURN_IF_ERROR(w.put(std::move(t)));
      }
      return {};
    };
    // Until the outcome is known they are owed, also if the session ends meanwhile.
    TakenTables in_doubt(manager_);
    for (Oid oid : tables) in_doubt.until_[oid] = until;
    const auto lock = in_block ? CatalogWriter::Lock::kHeldByBlock : CatalogWriter::Lock::kTake;
    const Result<uint64_t> version = co_await publish(c, step, lock);
    if (!held.empty()) {
      MARK("sql: a schema change finds its table held");
      in_doubt.clear();
      if (!in_block) continue;
      c->held_by_others = std::move(held);
      co_return concurrent_schema_change();
    }
    MARK_IF(!version.ok(), "sql: a schema change may hold tables without knowing");
    if (!version.ok()) co_return version.status();
    until_.merge(in_doubt.until_);
    version_ = *version;
    co_return Status();
  }
}

Task<Status> TakenTables::wait_until_free(DdlContext* c) {
  if (free_version_ == version_) co_return Status();
  CO_ASSIGN_OR_RETURN(free_since_, co_await wait_for_older_versions(c, version_));
  free_version_ = version_;
  co_return Status();
}

void TakenTables::forget_freed(const CatalogSnapshot& published) {
  std::erase_if(until_, [&](const auto& mark) {
    const TablePtr t = published.table(mark.first);
    return t == nullptr || t->offline_until != mark.second;
  });
}

Status TakenTables::clear_marks(CatalogWriter& w) const { return remove_marks(w, until_); }

Task<Status> TakenTables::give_back() {
  if (empty()) co_return Status();
  TakenTables owed(manager_);
  owed.until_.swap(until_);
  const Status freed = co_await publish_without(manager_, &owed.until_, kGiveBackTimeoutMs);
  MARK_IF(!freed.ok(), "sql: a table is owed");
  if (freed.ok()) owed.clear();
  co_return freed;
}

Task<Status> free_abandoned(CatalogManager* manager) {
  std::vector<TablePtr> offline;
  if (CatalogPtr now = manager->snapshot()) offline = offline_tables(*now, manager->client().now());
  std::set<std::pair<Oid, Timestamp>>& owed = manager->owed();
  std::erase_if(owed, [&](const auto& o) { return o.second <= manager->client().now(); });
  Marks abandoned;
  for (const TablePtr& t : offline) {
    const std::pair mark{t->oid, t->offline_until};
    if (t->offline_by == manager->node()) {
      const bool earlier_incarnation =
          t->offline_until < manager->began().add_micros(kOfflineMicros);
      if (earlier_incarnation || owed.contains(mark)) abandoned.insert(mark);
      MARK_IF(earlier_incarnation, "sql: a table that an earlier life held is freed");
      continue;
    }
    CO_ASSIGN_OR_RETURN(const bool gone, co_await manager->gone(t->offline_by));
    MARK_IF(gone, "sql: a table that a dead node held is freed");
    if (gone) abandoned.insert(mark);
  }
  if (abandoned.empty()) co_return Status();
  CO_RETURN_IF_ERROR(co_await publish_without(manager, &abandoned, 0));
  for (const auto& mark : abandoned) owed.erase(mark);
  co_return Status();
}

}  // namespace quorate::sql
