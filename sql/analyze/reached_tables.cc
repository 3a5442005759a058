#include "sql/analyze/reached_tables.h"

#include <set>

#include "sql/catalog/partition.h"
#include "sql/catalog/storage_use.h"

namespace quorate::sql {
namespace {

// What may happen to the rows of a table.
struct RowChanges {
  TablePtr table;
  bool inserts = false, deletes = false;
  std::set<std::string> updated = {};  // by name, which partitions share

  // A trigger, a generated column or a move to another partition can change any column.
  bool updates(const TableDescriptor& t, const std::vector<ColumnId>& columns) const {
    if (updated.empty()) return false;
    return !t.triggers.empty() || table->partition_key ||
           std::ranges::any_of(columns, [&](ColumnId id) {
             const ColumnDescriptor& column = *t.column(id);
             return updated.contains(column.name) || !column.generated_sql.empty();
           });
  }
};

RowChanges changes_of(const Query& q) {
  RowChanges out{q.relations[q.target].table};
  const auto add = [&out](Command command, const std::vector<Assignment>& assignments) {
    out.inserts |= command == Command::kInsert;
    out.deletes |= command == Command::kDelete;
    if (command != Command::kUpdate) return;
    for (const Assignment& a : assignments) out.updated.insert(out.table->columns[a.column].name);
  };
  add(q.command, q.assignments);
  if (q.on_conflict) add(Command::kUpdate, q.on_conflict->assignments);
  for (const MergeAction& action : q.merge_actions)
    if (action.command) add(*action.command, action.assignments);
  return out;
}

class Reach {
 public:
  Reach(const CatalogSnapshot& catalog, TableUses* used, TableUses* named)
      : catalog_(catalog), used_(used), named_(named) {}

  Status follow(RowChanges first) {
    add({first.table->oid, TableMode::kRowExclusive}, false);
    for (pending_.push_back(std::move(first)); !pending_.empty();) {
      const RowChanges changes = std::move(pending_.back());
      pending_.pop_back();
      for (const TablePtr& t : with_attached_partitions(catalog_, changes.table)) {
        RETURN_IF_ERROR(check_own_storage(catalog_, *t));
        RETURN_IF_ERROR(check_not_attached(*t));
        for (const ForeignKeyDescriptor& key : t->foreign_keys)
          if (changes.inserts || changes.updates(*t, key.columns))
            use(key.referenced_table, TableMode::kRowShare, key.deferrable != Deferrable::kNo);
        follow_children(*t, changes);
      }
      for (const TablePtr& t :
           with_ancestors(catalog_, catalog_.table(changes.table->partition_of)))
        follow_children(*t, changes);
    }
    return {};
  }

 private:
  // For a table that a foreign key reaches.
  void use(Oid oid, TableMode mode, bool names_partitions = true) {
    if (seen_.emplace(oid, mode, names_partitions).second) add({oid, mode}, names_partitions);
  }

  // A partition's bound and foreign keys rest on the tables above it.
  void add(TableUse use, bool names_partitions) {
    const auto push = [this](TableUse one, bool named) {
      used_->push_back(one);
      if (named && named_ != nullptr) named_->push_back(one);
    };
    const TablePtr table = catalog_.table(use.table);
    for (const TablePtr& t : with_ancestors(catalog_, table))
      push({t->oid, TableMode::kAccessShare}, true);
    for (const TablePtr& t : with_attached_partitions(catalog_, table))
      push({t->oid, use.mode}, names_partitions || t == table);
  }

  void follow_children(const TableDescriptor& parent, const RowChanges& changes) {
    // The triggers that may change a key are those of the table that is written.
    const bool any_column = !changes.updated.empty() && !changes.table->triggers.empty();
    for (Oid oid : parent.referenced_by) {
      const TablePtr child = catalog_.table(oid);
      if (child == nullptr) continue;
      for (const ForeignKeyDescriptor& key : child->foreign_keys) {
        if (key.referenced_table != parent.oid) continue;
        if (changes.deletes) act(child, key, key.on_delete, true);
        if (any_column || changes.updates(parent, key.referenced_columns))
          act(child, key, key.on_update, false);
      }
    }
  }

  void act(const TablePtr& child, const ForeignKeyDescriptor& key, ForeignKeyAction action,
           bool on_delete) {
    use(child->oid, TableMode::kRowShare);
    if (action == ForeignKeyAction::kNoAction || action == ForeignKeyAction::kRestrict) return;
    RowChanges changes{child};
    changes.deletes = on_delete && action == ForeignKeyAction::kCascade;
    if (!acted_.emplace(child->oid, key.oid, changes.deletes).second) return;
    if (!changes.deletes)
      for (ColumnId id : key.columns) changes.updated.insert(child->column(id)->name);
    use(child->oid, TableMode::kRowExclusive);
    pending_.push_back(std::move(changes));
  }

  const CatalogSnapshot& catalog_;
  TableUses *used_, *named_;
  std::vector<RowChanges> pending_;
  std::set<std::tuple<Oid, TableMode, bool>> seen_;
  std::set<std::tuple<Oid, Oid, bool>> acted_;
};

}  // namespace

Status add_reached_tables(const CatalogSnapshot& catalog, const Query& query, TableUses* used,
                          TableUses* named) {
  for (const auto& cte : query.writing_ctes)
    RETURN_IF_ERROR(add_reached_tables(catalog, *cte, used, named));
  if (query.command == Command::kSelect || query.command == Command::kValues ||
      query.relations[query.target].table == nullptr)
    return {};
  return Reach(catalog, used, named).follow(changes_of(query));
}

}  // namespace quorate::sql
