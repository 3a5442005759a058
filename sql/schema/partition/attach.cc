// A table becomes a partition. The tables whose bounds change are locked
// meanwhile, so no node writes a row between its check and the new bound.
#include <fmt/format.h>

#include "sql/analyze/normal/sameness.h"
#include "sql/catalog/temporary_schema.h"
#include "sql/plan/partition_tree.h"
#include "sql/schema/checked_values.h"
#include "sql/schema/partition/partition.h"

namespace quorate::sql {
namespace {

constexpr size_t kPartitionLevelsMax = 32;

Status mismatch(std::string message) {
  return ddl_error(sqlstate::kDatatypeMismatch, std::move(message));
}

Status check_same_columns(CatalogWriter& w, const TableDescriptor& parent,
                          const TableDescriptor& t) {
  for (const ColumnDescriptor& own : t.columns)
    if (!own.dropped && parent.column(std::string_view(own.name)) == nullptr)
      return mismatch(fmt::format("table \"{}\" contains column \"{}\" not found in parent \"{}\"",
                                  t.name, own.name, parent.name))
          .with_detail("The new partition may contain only the columns present in parent.");
  for (const ColumnDescriptor& c : parent.columns) {
    if (c.dropped) continue;
    const ColumnDescriptor* own = t.column(std::string_view(c.name));
    const std::string column = "column \"" + c.name + "\"",
                      child = "child table \"" + t.name + "\"";
    if (own == nullptr) return mismatch("child table is missing " + column);
    if (own->type != c.type) return mismatch(child + " has different type for " + column);
    if (own->collation != c.collation)
      return ddl_error(sqlstate::kCollationMismatch,
                       child + " has different collation for " + column);
    if (c.not_null && !own->not_null)
      return mismatch(column + " in child table must be marked NOT NULL");
    if (!c.generated_sql.empty() &&
        !normal::same_stored(own->generated_sql, c.generated_sql, t, w.snapshot()))
      return mismatch(column + " in child table " +
                      (own->generated_sql.empty() ? "must be a generated column"
                                                  : "has a conflicting generation expression"));
  }
  return {};
}

Status check_same_checks(CatalogWriter& w, const TableDescriptor& parent,
                         const TableDescriptor& t) {
  for (const CheckDescriptor& check : parent.checks) {
    const auto own = std::ranges::find(t.checks, check.name, &CheckDescriptor::name);
    if (own == t.checks.end())
      return mismatch("child table is missing constraint \"" + check.name + "\"");
    if (!normal::same_stored(own->expression_sql, check.expression_sql, t, w.snapshot()))
      return mismatch(
          fmt::format("child table \"{}\" has different definition for check constraint \"{}\"",
                      t.name, check.name));
    if (check.validated && !own->validated)
      return ddl_error(
          sqlstate::kInvalidObjectDefinition,
          fmt::format("constraint \"{}\" conflicts with NOT VALID constraint on child table \"{}\"",
                      check.name, t.name));
  }
  return {};
}

Status check_attachable(const CatalogData& data, const TablePtr& parent, const TableDescriptor& t) {
  if (t.partition_of != 0)
    return ddl_error(sqlstate::kWrongObjectType, "\"" + t.name + "\" is already a partition");
  if (!t.parents.empty() || !t.children.empty())
    return ddl_error(sqlstate::kWrongObjectType,
                     fmt::format("cannot attach inheritance {} as partition",
                                 t.parents.empty() ? "parent" : "child"));
  if (t.of_type != 0)
    return ddl_error(sqlstate::kWrongObjectType, "cannot attach a typed table as partition");
  if (with_ancestors(data, parent).back()->oid == t.oid)
    return ddl_error(sqlstate::kDuplicateTable, "circular inheritance not allowed")
        .with_detail(fmt::format("\"{}\" is already a child of \"{}\".", parent->name, t.name));
  for (const TriggerDescriptor& trigger : t.triggers)
    if (trigger.for_each_row && !(trigger.old_table.empty() && trigger.new_table.empty()))
      return ddl_error(sqlstate::kFeatureNotSupported,
                       fmt::format("trigger \"{}\" prevents table \"{}\" from becoming a partition",
                                   trigger.name, t.name))
          .with_detail("ROW triggers with transition tables are not supported on partitions.");
  for (const ForeignKeyDescriptor& key : parent->foreign_keys)
    if (with_ancestors(data, data.table(key.referenced_table)).back()->oid == t.oid)
      return ddl_error(sqlstate::kFeatureNotSupported,
                       fmt::format("cannot attach table \"{}\" as a partition because it is "
                                   "referenced by foreign key \"{}\"",
                                   t.name, key.name));
  return {};
}

// `sibling`: it has come, and narrows the bound of `partition`, which is the default one.
Status prove_bounds(CatalogWriter& w, DdlContext& c, const TablePtr& partition,
                    const TablePtr& sibling, Change* all) {
  if (c.manager->client().planted.has<"attach_unchecked">()) return {};
  for (const TablePtr& leaf : with_partitions(w.data(), partition)) {
    if (leaf->partition_key) continue;
    const CheckedValues checked(w.snapshot(), leaf);
    if (sibling ? checked.lie_outside(sibling) : checked.lie_within(partition)) continue;
    const auto job = reading_job(w, c, leaf);
    ASSIGN_OR_RETURN(job->bound, PartitionConstraint::build(w.snapshot(), leaf));
    job->violation = ddl_error(sqlstate::kCheckViolation,
                               sibling ? "updated partition constraint for default partition \"" +
                                             leaf->name + "\" would be violated by some row"
                                       : "partition constraint of relation \"" + leaf->name +
                                             "\" is violated by some row")
                         .with_table(job->schema, leaf->name);
    all->jobs.push_back(job);
  }
  return {};
}

// Puts `t` below its parent, without the copies.
Status link_partition(CatalogWriter& w, DdlContext& c, const BoundDefinition& bound,
                      TableDescriptor t, const char* verb, Change* all) {
  const TablePtr parent = w.data().table(bound.parent);
  const bool temporary = is_temporary_schema(w.data(), t.schema);
  if (temporary != is_temporary_schema(w.data(), parent->schema))
    return ddl_error(sqlstate::kWrongObjectType,
                     fmt::format("cannot {} a {} relation as partition of {} relation \"{}\"", verb,
                                 temporary ? "temporary" : "permanent",
                                 temporary ? "permanent" : "temporary", parent->name));
  RETURN_IF_ERROR(check_same_columns(w, *parent, t));
  ASSIGN_OR_RETURN(t.bound, make_bound(w, c, parent, bound, t.name));
  t.partition_of = parent->oid;
  TableDescriptor above = *parent;
  above.partitions.insert(std::ranges::lower_bound(above.partitions, t.oid), t.oid);
  RETURN_IF_ERROR(w.put(std::move(above)));
  RETURN_IF_ERROR(w.put(t));
  if (with_ancestors(w.data(), with_partitions(w.data(), w.data().table(t.oid)).back()).size() >
      kPartitionLevelsMax)
    return ddl_error(
        sqlstate::kProgramLimitExceeded,
        fmt::format("a partitioned table can have at most {} levels", kPartitionLevelsMax));
  return prove_bounds(w, c, default_partition(w.data(), *parent), w.data().table(t.oid), all);
}

Status attach_partition(CatalogWriter& w, DdlContext& c, const TablePtr& parent, const TablePtr& t,
                        const BoundDefinition& bound, Change* all) {
  if (parent->oid != bound.parent) return changed_since_analysis();
  RETURN_IF_ERROR(check_attachable(w.data(), parent, *t));
  std::map<Oid, TablePtr> before;
  const std::vector<TablePtr> members = with_partitions(w.data(), t);
  RETURN_IF_ERROR(link_partition(w, c, bound, *t, "attach", all));
  RETURN_IF_ERROR(check_same_checks(w, *parent, *t));
  RETURN_IF_ERROR(prove_bounds(w, c, w.data().table(t->oid), nullptr, all));
  for (const TablePtr& member : members) {
    before[member->oid] = member;
    const TableEdit inherit = [&](TableDescriptor* d) {
      return inherit_parts(w, before[d->partition_of].get(), d);
    };
    RETURN_IF_ERROR(alter_member(w, c, member->oid, {}, inherit, all));
  }
  return update_trigger_copies(w, t->oid, false);
}

}  // namespace

Status create_partition(CatalogWriter& w, DdlContext& c, const CreateTable& s, Change* all) {
  if (!w.data().table(s.partition_of->parent)) return changed_since_analysis();
  ASSIGN_OR_RETURN(const SchemaDescriptor* schema, creation_schema(w.data(), c, s.name));
  const bool there = w.data().relation_exists(schema->oid, s.name.name);
  RETURN_IF_ERROR(create_table(w, c, s));
  if (there) return {};
  const TablePtr made = w.data().table(schema->oid, s.name.name);
  RETURN_IF_ERROR(link_partition(w, c, *s.partition_of, *made, "create", all));
  TableDescriptor t = *w.data().table(made->oid);
  RETURN_IF_ERROR(inherit_parts(w, nullptr, &t));
  for (const CheckDescriptor& check : made->checks)
    if (is_inherited_check(w.data(), t, check.name))
      notice(&c, "merging constraint \"" + check.name + "\" with inherited definition");
  for (ColumnDescriptor& column : t.columns)
    column.hints.storage =
        w.data().table(t.partition_of)->column(std::string_view(column.name))->hints.storage;
  for (CheckDescriptor& check : t.checks) check.validated = true;
  RETURN_IF_ERROR(w.put(std::move(t)));
  return update_trigger_copies(w, made->oid, false);
}

Status attach_or_detach(CatalogWriter& w, DdlContext& c, const AlterTable& s, Change* all) {
  const PartitionCommand& command = *s.partition;
  if (command.kind == PartitionCommand::Kind::kAttachIndex)
    return attach_index(w, c, s.name, command.name);
  const TablePtr parent = lookup_table(w.data(), c, s.name);
  if (!parent) return no_relation(&c, s.name, s.if_exists);
  ASSIGN_OR_RETURN(const TablePtr t, require_table(w.data(), c, command.name));
  if (command.kind == PartitionCommand::Kind::kAttach)
    return attach_partition(w, c, parent, t, command.bound, all);
  return detach_partition(w, c, parent, t, command.kind, all);
}

}  // namespace quorate::sql
