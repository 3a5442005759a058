// ALTER TABLE and CREATE INDEX on a tree of partitions: first the named table, then level by level.
#include <fmt/format.h>

#include "sql/catalog/types.h"
#include "sql/schema/access/access.h"
#include "sql/schema/inheritance/inheritance.h"
#include "sql/schema/partition/partition.h"
#include "sql/schema/temporary.h"

namespace quorate::sql {
namespace {

bool in_a_tree(const TablePtr& t) { return t && (t->partition_key || t->partition_of != 0); }

Status invalid_table(std::string message) {
  return ddl_error(sqlstate::kInvalidTableDefinition, std::move(message));
}

Status only_refused(std::string message) {
  return invalid_table(std::move(message)).with_hint("Do not specify the ONLY keyword.");
}

// What an action may not do to the table that the statement names.
class TreeRules {
 public:
  TreeRules(CatalogWriter& w, TablePtr table, bool only)
      : w_(w),
        t_(std::move(table)),
        parent_(w.data().table(t_->partition_of)),
        only_(only),
        leaves_out_(only && !t_->partitions.empty()) {}

  template <class Action>
  Status operator()(const Action&) const {
    return {};
  }

  Status operator()(const AddColumn& a) const {
    if (parent_) return ddl_error(sqlstate::kWrongObjectType, "cannot add column to a partition");
    if (has(a.column.name)) return {};
    if (leaves_out_) return invalid_table("column must be added to child tables too");
    if (a.column.identity != Identity::kNone && !t_->partitions.empty())
      return invalid_table("cannot recursively add identity column to table that has child tables");
    if (a.column.serial && !t_->partitions.empty())
      return unimplemented("adding a serial column to a table that has partitions");
    return {};
  }
  Status operator()(const DropColumn& a) const {
    RETURN_IF_ERROR(may_change("drop", a.name));
    return leaves_out_ && has(a.name)
               ? only_refused(
                     "cannot drop column from only the partitioned table when partitions exist")
               : Status();
  }
  Status operator()(const SetColumnType& a) const {
    RETURN_IF_ERROR(may_change("alter", a.column));
    return leaves_out_ ? invalid_table("type of inherited column \"" + a.column +
                                       "\" must be changed in child tables too")
                       : Status();
  }
  Status operator()(const DropExpression&) const {
    if (leaves_out_)
      return ddl_error(sqlstate::kFeatureNotSupported,
                       "ALTER TABLE / DROP EXPRESSION must be applied to child tables too");
    return parent_ ? invalid_table("cannot drop generation expression from inherited column")
                   : Status();
  }
  Status operator()(const SetNotNull& a) const {
    if (a.not_null) return may_set_not_null(a.column);
    RETURN_IF_ERROR(may_remove_constraint());
    if (parent_ && has(a.column) && parent_->column(std::string_view(a.column))->not_null)
      return invalid_table("column \"" + a.column + "\" is marked NOT NULL in parent table");
    return {};
  }
  Status operator()(const AddConstraint& a) const { return std::visit(*this, a.constraint); }
  Status operator()(const CheckDefinition&) const {
    return leaves_out_ ? invalid_table("constraint must be added to child tables too") : Status();
  }
  Status operator()(const KeyDefinition& k) const {
    if (t_->partition_key && !k.using_index.empty())
      return ddl_error(
          sqlstate::kFeatureNotSupported,
          "ALTER TABLE / ADD CONSTRAINT USING INDEX is not supported on partitioned tables");
    for (const IndexDescriptor& index : t_->indexes)
      if (k.primary && index.parent != 0 && index.name == k.using_index)
        return unimplemented("PRIMARY KEY USING INDEX of an attached index");
    for (const std::string& column : k.columns)
      if (k.primary) RETURN_IF_ERROR(may_set_not_null(column));
    return {};
  }
  Status operator()(const ForeignKeyDefinition& k) const {
    if (!only_ || !t_->partition_key) return {};
    return ddl_error(sqlstate::kWrongObjectType,
                     fmt::format("cannot use ONLY for foreign key on partitioned table \"{}\" "
                                 "referencing relation \"{}\"",
                                 t_->name, k.referenced.name));
  }
  Status operator()(const DropConstraint& a) const {
    const auto copied = [&](const auto& part) { return part.name == a.name && part.parent != 0; };
    if (!constraint_exists(*t_, a.name)) return {};
    if (is_inherited_check(w_.data(), *t_, a.name) || std::ranges::any_of(t_->indexes, copied) ||
        std::ranges::any_of(t_->foreign_keys, copied))
      return invalid_table(fmt::format("cannot drop inherited constraint \"{}\" of relation \"{}\"",
                                       a.name, t_->name));
    return std::ranges::count(t_->checks, a.name, &CheckDescriptor::name) > 0
               ? may_remove_constraint()
               : Status();
  }
  Status operator()(const ValidateConstraint& a) const {
    for (const CheckDescriptor& check : t_->checks)
      if (leaves_out_ && check.name == a.name && !check.validated)
        return invalid_table("constraint must be validated on child tables too");
    return {};
  }
  Status operator()(const AlterConstraint& a) const {
    auto key = std::ranges::find(t_->foreign_keys, a.name, &ForeignKeyDescriptor::name);
    if (key == t_->foreign_keys.end() || key->parent == 0) return {};
    TablePtr above = t_;
    while (key->parent != 0) {
      above = w_.data().table(above->partition_of);
      key = std::ranges::find(above->foreign_keys, key->parent, &ForeignKeyDescriptor::oid);
    }
    return ddl_error(
               sqlstate::kObjectNotInPrerequisiteState,
               fmt::format("cannot alter constraint \"{}\" on relation \"{}\"", a.name, t_->name))
        .with_detail(
            fmt::format("Constraint \"{}\" is derived from constraint \"{}\" of relation \"{}\".",
                        a.name, key->name, above->name))
        .with_hint("You may alter the constraint it derives from, instead.");
  }

 private:
  bool has(std::string_view column) const { return t_->column(column) != nullptr; }

  Status may_remove_constraint() const {
    return leaves_out_ ? only_refused(
                             "cannot remove constraint from only the partitioned table when "
                             "partitions exist")
                       : Status();
  }

  Status may_set_not_null(std::string_view column) const {
    if (!leaves_out_ || !has(column)) return {};
    for (const TablePtr& t : with_partitions(w_.data(), t_))
      if (t != t_ && !t->column(column)->not_null)
        return only_refused("constraint must be added to child tables too")
            .with_detail(fmt::format("Column \"{}\" of relation \"{}\" is not already NOT NULL.",
                                     column, t->name));
    return {};
  }

  Status may_change(const char* verb, const std::string& column) const {
    if (parent_ && has(column))
      return invalid_table(fmt::format("cannot {} inherited column \"{}\"", verb, column));
    for (const TablePtr& t : with_partitions(w_.data(), t_)) {
      if (!t->partition_key) continue;
      for (const PartitionColumn& key : t->partition_key->columns)
        for (ColumnId id : key.columns_read)
          if (t->column(id)->name == column)
            return invalid_table(
                fmt::format("cannot {} column \"{}\" because it is part of the partition key of "
                            "relation \"{}\"",
                            verb, column, t->name));
    }
    return {};
  }

  CatalogWriter& w_;
  const TablePtr t_, parent_;
  const bool only_, leaves_out_;
};

// The drops of the copies of what the parent has lost.
std::vector<AlterAction> lost_constraints(const TableDescriptor& before,
                                          const TableDescriptor& parent, const TableDescriptor& t,
                                          bool cascade) {
  std::vector<AlterAction> out;
  for (const ForeignKeyDescriptor& key : t.foreign_keys)
    if (key.parent != 0 &&
        std::ranges::count(parent.foreign_keys, key.parent, &ForeignKeyDescriptor::oid) == 0)
      out.push_back(DropConstraint{key.name, true, cascade});
  for (const IndexDescriptor& index : t.indexes)
    if (index.parent != 0 && index.constraint &&
        std::ranges::count(parent.indexes, index.parent, &IndexDescriptor::oid) == 0)
      out.push_back(DropConstraint{index.name, true, cascade});
  for (const CheckDescriptor& check : before.checks)
    if (std::ranges::count(parent.checks, check.oid, &CheckDescriptor::oid) == 0)
      out.push_back(DropConstraint{check.name, true, cascade});
  return out;
}

// Whether the index is attached, directly or through others, to the one that `top` has under `name`.
bool is_attached_to(const CatalogData& data, const IndexDescriptor& index, const ObjectName& top,
                    const std::string& name) {
  const TablePtr above = data.table_of_part(index.parent);
  if (above == nullptr) return false;
  const auto parent = std::ranges::find(above->indexes, index.parent, &IndexDescriptor::oid);
  if (above->name == top.name && data.schema(above->schema)->name == top.schema)
    return parent->name == name;
  return is_attached_to(data, *parent, top, name);
}

// Actions on columns are repeated in each partition. Constraints are copied instead.
std::vector<AlterAction> actions_for_partition(const CatalogData& data, const AlterTable& s,
                                               const TableDescriptor& before,
                                               const TableDescriptor& parent,
                                               const TableDescriptor& t) {
  const bool cascade = std::ranges::any_of(s.actions, [](const AlterAction& a) {
    const auto* constraint = std::get_if<DropConstraint>(&a);
    const auto* column = std::get_if<DropColumn>(&a);
    return (constraint != nullptr && constraint->cascade) || (column != nullptr && column->cascade);
  });
  std::vector<AlterAction> out = lost_constraints(before, parent, t, cascade);
  if (s.only) return out;
  for (const AlterAction& a : s.actions) {
    if (const auto* add = std::get_if<AddColumn>(&a)) {
      AddColumn bare;
      bare.column = add->column;
      bare.if_not_exists = add->if_not_exists;
      out.push_back(std::move(bare));
    } else if (const auto* mode = std::get_if<SetTriggerMode>(&a)) {
      for (const TriggerDescriptor& trigger : t.triggers)
        if (trigger.parent != 0 && (mode->name.empty() || mode->name == trigger.name))
          out.push_back(SetTriggerMode{trigger.name, mode->mode, false});
    } else if (const auto* hint = std::get_if<SetHint>(&a)) {
      if (hint->kind == SetHint::Kind::kStatistics || hint->kind == SetHint::Kind::kStorage)
        out.push_back(a);
      for (const IndexDescriptor& index : t.indexes)
        if (hint->kind == SetHint::Kind::kIndexStatistics &&
            is_attached_to(data, index, s.name, hint->part))
          std::get<SetHint>(out.emplace_back(a)).part = index.name;
    } else if (std::holds_alternative<DropColumn>(a) || std::holds_alternative<SetDefault>(a) ||
               std::holds_alternative<SetNotNull>(a) || std::holds_alternative<SetColumnType>(a) ||
               std::holds_alternative<DropExpression>(a) ||
               std::holds_alternative<RebuildTable>(a)) {
      out.push_back(a);
    }
  }
  return out;
}

// `index`: one to add besides the actions, or null.
Status alter_tree(CatalogWriter& w, DdlContext& c, const AlterTable& s, const CreateIndex* index,
                  Change* all) {
  const TablePtr top = lookup_table(w.data(), c, s.name);
  const auto rebuilds = [](const AlterAction& a) {
    return std::holds_alternative<RebuildTable>(a);
  };
  if (!std::ranges::all_of(s.actions, rebuilds))
    RETURN_IF_ERROR(check_not_detaching(w.data(), *top));
  const TreeRules rules(w, top, s.only);
  for (const AlterAction& action : s.actions) RETURN_IF_ERROR(std::visit(rules, action));
  const std::vector<TablePtr> members = with_partitions(w.data(), top);
  const TableEdit of_top = [&](TableDescriptor* t) -> Status {
    size_t position = 0;
    if (index != nullptr)
      RETURN_IF_ERROR(add_plain_index(w, c, t, *index, SchemaState::kPublic, &position));
    for (IndexDescriptor& i : t->indexes)
      if (s.only && members.size() > 1 && i.oid != 0 &&
          std::ranges::count(top->indexes, i.oid, &IndexDescriptor::oid) == 0)
        i.state = SchemaState::kWriteOnly;
    return settle_partitioned(w.data(), t);
  };
  RETURN_IF_ERROR(alter_member(w, c, top->oid, s.actions, of_top, all));

  const size_t notices = c.notices.size();
  std::map<Oid, TablePtr> before;
  for (const TablePtr& member : members) {
    before[member->oid] = member;
    if (member == top) continue;
    const TablePtr old = before[member->partition_of], parent = w.data().table(old->oid);
    const TableEdit inherit = [&](TableDescriptor* t) {
      if (!s.only && parent->foreign_keys_disabled != old->foreign_keys_disabled)
        t->foreign_keys_disabled = parent->foreign_keys_disabled;
      return inherit_parts(w, s.only ? parent.get() : old.get(), t);
    };
    const std::vector<AlterAction> actions =
        actions_for_partition(w.data(), s, *old, *parent, *w.data().table(member->oid));
    // As in PostgreSQL, a new index or foreign key needs only the owner of the named table.
    if (!actions.empty() || (!s.only && inherited_outline(*old) != inherited_outline(*parent)))
      RETURN_IF_ERROR(rights_in(w.data(), c).require_owner(w.data(), member->oid));
    RETURN_IF_ERROR(alter_member(w, c, member->oid, actions, inherit, all));
  }
  // The named table has said so already.
  c.notices.erase(
      std::remove_if(c.notices.begin() + static_cast<ptrdiff_t>(notices), c.notices.end(),
                     [](const Status& n) { return n.message().ends_with("skipping"); }),
      c.notices.end());
  return {};
}

Status index_tree(CatalogWriter& w, DdlContext& c, const CreateIndex& s, Change* all) {
  const TablePtr t = lookup_table(w.data(), c, s.table);
  if (!t) return no_relation(&c, s.table, false);
  if (s.concurrently)
    return ddl_error(sqlstate::kFeatureNotSupported,
                     "cannot create index on partitioned table \"" + t->name + "\" concurrently");
  if (s.if_not_exists && w.data().relation_exists(t->schema, s.name)) {
    notice(&c, "relation \"" + s.name + "\" already exists, skipping", sqlstate::kDuplicateTable);
    return {};
  }
  AlterTable alter;
  alter.name = s.table;
  alter.only = s.only;
  return alter_tree(w, c, alter, &s, all);
}

// Foreign keys are proved last, between the tables as they have become.
void order_jobs(CatalogWriter& w, Change* all) {
  std::erase_if(all->jobs, [](const auto& job) { return job->from->partition_key.has_value(); });
  for (auto& job : std::ranges::stable_partition(
           all->jobs, [](const auto& j) { return j->foreign_keys.empty(); })) {
    auto fresh = std::make_shared<BackfillJob>(*job);
    fresh->catalog = w.snapshot();
    fresh->from = fresh->to = w.data().table(job->to->oid);
    for (auto& key : fresh->foreign_keys) key.second = w.data().table(key.second->oid);
    job = std::move(fresh);
  }
}

// Statements on these check foreign keys in the tree of `t`, or act on it.
void add_key_neighbours(const CatalogData& data, const TablePtr& t, std::vector<Oid>* tables) {
  if (!t) return;
  for (const ForeignKeyDescriptor& key : t->foreign_keys) tables->push_back(key.referenced_table);
  const std::vector<Oid> referencing = referencing_tables(data, t);
  for (Oid oid : referencing)
    if (const TablePtr other = data.table(oid);
        other && std::ranges::count(referencing, other->partition_of) == 0)
      tables->push_back(oid);
}

// A new index of `t` may have taken the name of one that a partition is about to lose. The catalog
// needs distinct names at every step, so the partition's index gets another name until then.
Status free_index_names(CatalogWriter& w, const TableDescriptor& t) {
  for (const IndexDescriptor& index : t.indexes) {
    size_t position = 0;
    const TablePtr owner = w.data().table_of_index(t.schema, index.name, &position);
    if (!owner || owner->oid == t.oid) continue;
    TableDescriptor renamed = *owner;
    renamed.indexes[position].name =
        choose_relation_name(w.data(), t.schema, index.name, "", "dropped");
    RETURN_IF_ERROR(w.put(std::move(renamed)));
  }
  return {};
}

}  // namespace

std::shared_ptr<BackfillJob> reading_job(CatalogWriter& w, DdlContext& c, const TablePtr& table) {
  auto job = std::make_shared<BackfillJob>();
  job->from = job->to = table;
  job->schema = w.data().schema(table->schema)->name;
  job->eval = c.eval;
  return job;
}

Status alter_member(CatalogWriter& w, DdlContext& c, Oid table,
                    const std::vector<AlterAction>& actions, const TableEdit& edit, Change* all) {
  ASSIGN_OR_RETURN(Change change, alter_table(w, c, w.data().table(table), actions, edit));
  for (TableDescriptor& t : change.tables) {
    RETURN_IF_ERROR(free_index_names(w, t));
    RETURN_IF_ERROR(w.put(std::move(t)));
  }
  all->jobs.insert(all->jobs.end(), change.jobs.begin(), change.jobs.end());
  all->garbage.insert(all->garbage.end(), change.garbage.begin(), change.garbage.end());
  return {};
}

bool changes_partitions(const CatalogData& data, const DdlContext& c, const Ddl& ddl) {
  if (const auto* s = std::get_if<CreateTable>(&ddl)) return s->partition_of.has_value();
  if (const auto* s = std::get_if<AlterTable>(&ddl))
    return s->partition || in_a_tree(lookup_table(data, c, s->name)) ||
           in_a_hierarchy(lookup_table(data, c, s->name));
  const auto* s = std::get_if<CreateIndex>(&ddl);
  const TablePtr t = s != nullptr ? lookup_table(data, c, s->table) : nullptr;
  return t && t->partition_key;
}

Result<Change> change_partitions(CatalogWriter& w, DdlContext& c, const Ddl& ddl) {
  const CatalogTypeScope types(&w.data(), c.database, c.search_path);
  if (creates_temporary_relation(ddl)) RETURN_IF_ERROR(ensure_temporary_schema(w, c));
  Change all;
  if (const auto* s = std::get_if<CreateTable>(&ddl))
    RETURN_IF_ERROR(create_partition(w, c, *s, &all));
  if (const auto* s = std::get_if<CreateIndex>(&ddl)) RETURN_IF_ERROR(index_tree(w, c, *s, &all));
  if (const auto* s = std::get_if<AlterTable>(&ddl))
    RETURN_IF_ERROR(s->partition ? attach_or_detach(w, c, *s, &all)
                    : in_a_hierarchy(lookup_table(w.data(), c, s->name))
                        ? alter_hierarchy(w, c, *s, &all)
                        : alter_tree(w, c, *s, nullptr, &all));
  order_jobs(w, &all);
  return all;
}

void add_partition_tables(const CatalogData& data, const DdlContext& c, const Ddl& ddl,
                          std::vector<Oid>* tables) {
  const auto add = [&](const TablePtr& t) {
    if (t) tables->push_back(t->oid);
    add_key_neighbours(data, t, tables);
  };
  const auto add_below = [&](const TablePtr& top) {
    for (const TablePtr& t : with_partitions(data, top)) tables->push_back(t->oid);
  };
  const auto* alter = std::get_if<AlterTable>(&ddl);
  const auto* drop = std::get_if<DropObjects>(&ddl);
  size_t position = 0;
  if (const auto* s = std::get_if<CreateTable>(&ddl); s != nullptr && s->partition_of)
    add(data.table(s->partition_of->parent));
  if (alter != nullptr && changes_partitions(data, c, ddl)) {
    add(lookup_table(data, c, alter->name));
    const ObjectName& changed = alter->partition ? alter->partition->name : alter->name;
    for (const TablePtr& t : with_partitions(data, family_of(data, lookup_table(data, c, changed))))
      add(t);
    for (const TablePtr& t : with_ancestors(data, lookup_index(data, c, changed, &position)))
      tables->push_back(t->oid);
  }
  if (const auto* s = std::get_if<CreateIndex>(&ddl);
      s != nullptr && changes_partitions(data, c, ddl))
    add_below(lookup_table(data, c, s->table));
  if (const auto* s = std::get_if<Rename>(&ddl); s != nullptr && !s->old_part.empty())
    if (const TablePtr t = lookup_table(data, c, s->name); in_a_tree(t)) add_below(t);
  if (drop != nullptr && drop->kind == DropKind::kTable)
    for (const ObjectName& name : drop->names)
      if (const TablePtr t = lookup_table(data, c, name)) add(data.table(t->partition_of));
  if ((drop != nullptr && drop->kind == DropKind::kIndex) ||
      std::holds_alternative<RoutineChange>(ddl))
    for (Oid oid : std::vector<Oid>(*tables)) add_below(data.table(oid));
}

Result<std::vector<TablePtr>> tables_to_rename_in(const CatalogData& data, const Rename& s,
                                                  const TablePtr& table) {
  if (in_a_hierarchy(table)) return heirs_to_rename_in(data, s, table);
  const bool column = s.kind == Rename::Kind::kColumn;
  const bool shared =
      column ? table->column(std::string_view(s.old_part)) != nullptr
             : std::ranges::count(table->checks, s.old_part, &CheckDescriptor::name) > 0;
  if (!shared) return std::vector<TablePtr>{table};
  const std::string part =
      fmt::format("inherited {} \"{}\"", column ? "column" : "constraint", s.old_part);
  if (s.only && !table->partitions.empty())
    return invalid_table(part + " must be renamed in child tables too");
  if (column ? table->partition_of != 0 : is_inherited_check(data, *table, s.old_part))
    return invalid_table("cannot rename " + part);
  return with_partitions(data, table);
}

}  // namespace quorate::sql
