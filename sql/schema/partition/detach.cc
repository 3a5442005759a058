// A table stops being a partition.
#include <fmt/format.h>

#include "base/mark.h"
#include "sql/analyze/partition_condition.h"
#include "sql/analyze/stored_expr.h"
#include "sql/schema/access/access.h"
#include "sql/schema/checked_values.h"
#include "sql/schema/partition/partition.h"

namespace quorate::sql {
namespace {

using DetachKind = PartitionCommand::Kind;

Status unfinished_detach(std::string message) {
  return ddl_error(sqlstate::kObjectNotInPrerequisiteState, std::move(message))
      .with_hint(
          "Use ALTER TABLE ... DETACH PARTITION ... FINALIZE to complete the pending detach "
          "operation.");
}

Status check_detachable(const CatalogData& data, const TableDescriptor& parent,
                        const TableDescriptor& t, DetachKind kind) {
  if (kind == DetachKind::kDetachConcurrently && default_partition(data, parent))
    return ddl_error(sqlstate::kObjectNotInPrerequisiteState,
                     "cannot detach partitions concurrently when a default partition exists");
  if (t.partition_of != parent.oid)
    return ddl_error(
        sqlstate::kUndefinedTable,
        fmt::format("relation \"{}\" is not a partition of relation \"{}\"", t.name, parent.name));
  if (kind == DetachKind::kDetachConcurrently && parent.detaching != 0)
    return unfinished_detach(fmt::format(
        R"(partition "{}" already pending detach in partitioned table "{}.{}")",
        data.table(parent.detaching)->name, data.schema(parent.schema)->name, parent.name));
  if (kind == DetachKind::kDetach && parent.detaching == t.oid)
    return unfinished_detach("cannot detach partition \"" + t.name + "\"")
        .with_detail("The partition is being detached concurrently or has an unfinished detach.");
  if (kind == DetachKind::kFinalize && parent.detaching != t.oid)
    return ddl_error(sqlstate::kObjectNotInPrerequisiteState,
                     "cannot complete detaching partition \"" + t.name + "\"")
        .with_detail("There's no pending concurrent detach.");
  return {};
}

// No row may be left that refers to one of the detached partition.
void prove_references(CatalogWriter& w, DdlContext& c, Oid parent, const TablePtr& detached,
                      const CatalogPtr& before, Change* all) {
  for (const TablePtr& referenced : with_ancestors(w.data(), w.data().table(parent))) {
    for (Oid oid : referenced->referenced_by) {
      const auto job = reading_job(w, c, w.data().table(oid));
      job->detached = detached;
      job->before_detach = before;
      for (const ForeignKeyDescriptor& key : job->to->foreign_keys)
        if (key.referenced_table == referenced->oid)
          job->foreign_keys.emplace_back(key, referenced);
      all->jobs.push_back(job);
    }
  }
}

Status mark_as_detaching(CatalogWriter& w, TableDescriptor parent, Oid partition) {
  parent.detaching = partition;
  return w.put(std::move(parent));
}

// As in PostgreSQL, the table keeps its bounds as a check, so it can be attached again without a scan.
Status keep_bounds_as_check(CatalogWriter& w, const TablePtr& partition) {
  const auto is_hashed = [](const TablePtr& t) { return t->bound.modulus != 0; };
  const std::vector<TablePtr> path = with_ancestors(w.data(), partition);
  if (std::ranges::any_of(path, is_hashed) ||
      CheckedValues(w.snapshot(), partition).lie_within(partition))
    return {};
  CheckDefinition check;
  check.expression_sql = partition_condition(w.data(), partition);
  ASSIGN_OR_RETURN(const ExprPtr e, bind_stored(check.expression_sql, partition, w.snapshot()));
  std::set<uint32_t> read;
  add_columns_read(*e, &read);
  for (const uint32_t at : read) check.columns.push_back(partition->columns[at].name);
  for (const TablePtr& member : with_partitions(w.data(), partition)) {
    TableDescriptor t = *member;
    RETURN_IF_ERROR(add_check(w, &t, check));
    check.name = t.checks.back().name;
    RETURN_IF_ERROR(w.put(std::move(t)));
  }
  return {};
}

Status unlink_partition(CatalogWriter& w, TableDescriptor parent, TableDescriptor t) {
  std::erase(parent.partitions, t.oid);
  if (parent.detaching == t.oid) parent.detaching = 0;
  t.partition_of = 0;
  t.bound = {};
  for (IndexDescriptor& index : t.indexes) index.parent = 0;
  for (ForeignKeyDescriptor& key : t.foreign_keys) key.parent = 0;
  std::erase_if(t.triggers, [](const TriggerDescriptor& trigger) { return trigger.parent != 0; });
  RETURN_IF_ERROR(w.put(std::move(parent)));
  RETURN_IF_ERROR(w.put(t));
  return update_trigger_copies(w, t.oid, false);
}

// The parent that the statement names, if it is of that kind and its partition is marked as detaching.
TablePtr detaching_parent(const CatalogData& data, const DdlContext& c, const Ddl& ddl,
                          DetachKind kind) {
  const auto* s = std::get_if<AlterTable>(&ddl);
  if (s == nullptr || !s->partition || s->partition->kind != kind) return nullptr;
  TablePtr parent = lookup_table(data, c, s->name);
  const TablePtr partition = lookup_table(data, c, s->partition->name);
  return parent && partition && parent->detaching == partition->oid ? parent : nullptr;
}

}  // namespace

Status detach_partition(CatalogWriter& w, DdlContext& c, const TablePtr& parent, const TablePtr& t,
                        PartitionCommand::Kind kind, Change* all) {
  RETURN_IF_ERROR(check_detachable(w.data(), *parent, *t, kind));
  if (kind == DetachKind::kFinalize) RETURN_IF_ERROR(keep_bounds_as_check(w, t));
  const CatalogPtr before = w.snapshot();
  const bool marks = kind == DetachKind::kDetachConcurrently;
  RETURN_IF_ERROR(marks ? mark_as_detaching(w, *parent, t->oid)
                        : unlink_partition(w, *parent, *w.data().table(t->oid)));
  // Since the mark, no foreign key has found a row of the partition.
  if (kind != DetachKind::kFinalize)
    prove_references(w, c, parent->oid, w.data().table(t->oid), before, all);
  return {};
}

bool detaches_in_steps(const PartitionCommand& command) {
  return command.kind == DetachKind::kFinalize || command.kind == DetachKind::kDetachConcurrently;
}

std::optional<Ddl> finalizing_step(const CatalogData& data, const DdlContext& c, const Ddl& ddl) {
  if (detaching_parent(data, c, ddl, DetachKind::kDetachConcurrently) == nullptr)
    return std::nullopt;
  AlterTable finalize = std::get<AlterTable>(ddl);
  finalize.partition->kind = DetachKind::kFinalize;
  return finalize;
}

runtime::Task<Status> wait_before_finalizing(const Ddl* ddl, CatalogWriter* w, DdlContext* c) {
  const TablePtr parent = detaching_parent(w->data(), *c, *ddl, DetachKind::kFinalize);
  if (parent == nullptr) co_return Status();
  CO_RETURN_IF_ERROR(authorize_ddl(*w, *c, *ddl));
  MARK("sql: a detach waits for the users of the parent");
  TableUses users(1, TableUse{parent->oid, TableMode::kAccessExclusive});
  co_return co_await c->wait_for_holders(std::move(users));
}

Status check_not_detaching(const CatalogData& data, const TableDescriptor& t) {
  const TablePtr parent = data.table(t.partition_of);
  if (parent == nullptr || parent->detaching != t.oid) return {};
  return unfinished_detach("cannot alter partition \"" + t.name + "\" with an incomplete detach");
}

}  // namespace quorate::sql
