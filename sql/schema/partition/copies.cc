// The copies that a partition has of its parent's indexes, checks, foreign keys and row triggers.
#include <fmt/format.h>

#include "sql/analyze/normal/sameness.h"
#include "sql/catalog/index_method.h"
#include "sql/schema/partition/partition.h"

namespace quorate::sql {
namespace {

template <class Part>
bool has_part(const std::vector<Part>& parts, Oid oid) {
  return std::ranges::count(parts, oid, &Part::oid) > 0;
}

bool same_definition(CatalogWriter& w, const TableDescriptor& parent, const IndexDescriptor& a,
                     const TableDescriptor& t, const IndexDescriptor& b) {
  const auto same = [&](const std::string& x, const std::string& y) {
    return x == y || normal::same_stored(x, y, t, w.snapshot());
  };
  const auto same_key = [&](const IndexColumn& x, const IndexColumn& y) {
    return same(x.expression_sql, y.expression_sql) && x.operator_class == y.operator_class &&
           x.excluded_by == y.excluded_by && x.collation == y.collation &&
           (x.column == 0 || same_columns(parent, {x.column}, t)[0] == y.column);
  };
  return a.unique == b.unique && a.deferrable == b.deferrable &&
         a.nulls_not_distinct == b.nulls_not_distinct && same(a.predicate_sql, b.predicate_sql) &&
         std::ranges::equal(a.columns, b.columns, same_key) &&
         same_columns(parent, a.included, t) == b.included;
}

Status inherit_index(CatalogWriter& w, const TablePtr& parent, IndexDescriptor index,
                     TableDescriptor* t) {
  if (std::ranges::count(t->indexes, index.oid, &IndexDescriptor::parent) > 0) return {};
  for (const IndexColumn& key : index.columns)
    for (ColumnDescriptor& column : t->columns)
      column.not_null |= index.primary && column.name == parent->column(key.column)->name;
  for (IndexDescriptor& own : t->indexes) {
    if (own.parent != 0 || own.state != SchemaState::kPublic ||
        (index.constraint && !own.constraint) || !same_definition(w, *parent, index, *t, own))
      continue;
    own.parent = index.oid;
    return {};
  }
  index.state = SchemaState::kPublic;
  RETURN_IF_ERROR(copy_index(w, LikeSource{parent, true, false}, index, t));
  (index.primary && index.unique ? t->indexes.front() : t->indexes.back()).parent = index.oid;
  return {};
}

Status inherit_check(CatalogWriter& w, const CheckDescriptor& check, TableDescriptor* t) {
  const auto own = std::ranges::find(t->checks, check.name, &CheckDescriptor::name);
  if (own != t->checks.end() &&
      normal::same_stored(own->expression_sql, check.expression_sql, *t, w.snapshot())) {
    own->validated |= check.validated;
    return {};
  }
  CheckDefinition copy;
  copy.name = check.name;
  copy.expression_sql = check.expression_sql;
  copy.not_valid = !check.validated;
  return add_check(w, t, copy);
}

Status inherit_foreign_key(CatalogWriter& w, const TableDescriptor& parent,
                           ForeignKeyDescriptor key, TableDescriptor* t) {
  key.parent = key.oid;
  key.columns = same_columns(parent, key.columns, *t);
  key.set_on_delete = same_columns(parent, key.set_on_delete, *t);
  const auto definition = [](const ForeignKeyDescriptor& k) {
    return std::tie(k.columns, k.referenced_table, k.referenced_columns, k.referenced_index,
                    k.on_delete, k.on_update, k.deferrable, k.validated, k.match_full,
                    k.set_on_delete);
  };
  auto own = std::ranges::find(t->foreign_keys, key.parent, &ForeignKeyDescriptor::parent);
  if (own == t->foreign_keys.end())
    own = std::ranges::find_if(t->foreign_keys, [&](const ForeignKeyDescriptor& k) {
      return k.parent == 0 && definition(k) == definition(key);
    });
  if (own != t->foreign_keys.end()) {
    own->parent = key.parent;
    own->deferrable = key.deferrable;
    return {};
  }
  if (constraint_exists(*t, key.name)) {
    std::string columns;
    for (ColumnId id : key.columns) columns += (columns.empty() ? "" : "_") + t->column(id)->name;
    key.name = choose_constraint_name(*t, w.data(), columns, "fkey");
  }
  key.comment.clear();
  ASSIGN_OR_RETURN(key.oid, w.allocate_oid());
  t->foreign_keys.push_back(key);
  TableDescriptor other = *w.data().table(key.referenced_table);
  std::vector<Oid>& list = other.oid == t->oid ? t->referenced_by : other.referenced_by;
  if (!std::ranges::binary_search(list, t->oid))
    list.insert(std::ranges::lower_bound(list, t->oid), t->oid);
  return other.oid == t->oid ? Status() : w.put(std::move(other));
}

// `replace`: a trigger of the partition's own gives way to one of the same name.
Status inherit_triggers(CatalogWriter& w, const TableDescriptor& parent, bool replace,
                        TableDescriptor* t) {
  std::erase_if(t->triggers, [&](const TriggerDescriptor& own) {
    return own.parent != 0 && !has_part(parent.triggers, own.parent);
  });
  for (TriggerDescriptor copy : parent.triggers) {
    copy.parent = std::exchange(copy.oid, 0);
    copy.comment.clear();
    if (const auto old = std::ranges::find(t->triggers, copy.parent, &TriggerDescriptor::parent);
        old != t->triggers.end()) {
      copy.oid = old->oid;
      copy.mode = old->mode;
      copy.comment = old->comment;
      t->triggers.erase(old);
    }
    if (!copy.for_each_row) continue;
    if (std::erase_if(t->triggers,
                      [&](const TriggerDescriptor& own) { return own.name == copy.name; }) > 0 &&
        !replace)
      return ddl_error(
          sqlstate::kDuplicateObject,
          fmt::format("trigger \"{}\" for relation \"{}\" already exists", copy.name, t->name));
    if (copy.oid == 0) {
      ASSIGN_OR_RETURN(copy.oid, w.allocate_oid());
    }
    copy.columns = same_columns(parent, copy.columns, *t);
    copy.when_columns = same_columns(parent, copy.when_columns, *t);
    t->triggers.push_back(std::move(copy));
  }
  std::ranges::sort(t->triggers, {}, &TriggerDescriptor::name);
  return {};
}

// An index becomes valid with its last partition, and may be the last one of its own parent.
Status validate_index(CatalogWriter& w, Oid table, Oid index) {
  TableDescriptor t = *w.data().table(table);
  for (Oid oid : t.partitions)
    if (std::ranges::none_of(w.data().table(oid)->indexes, [&](const IndexDescriptor& i) {
          return i.parent == index && i.state == SchemaState::kPublic;
        }))
      return {};
  IndexDescriptor& own = *std::ranges::find(t.indexes, index, &IndexDescriptor::oid);
  own.state = SchemaState::kPublic;
  RETURN_IF_ERROR(w.put(t));
  return own.parent != 0 ? validate_index(w, t.partition_of, own.parent) : Status();
}

Result<TablePtr> require_index(const CatalogData& data, DdlContext& c, const ObjectName& name,
                               size_t* position) {
  if (TablePtr t = lookup_index(data, c, name, position)) return t;
  if (!lookup_table(data, c, name)) return no_relation(&c, name, false);
  return ddl_error(sqlstate::kWrongObjectType, "\"" + name.name + "\" is not an index");
}

}  // namespace

Status settle_partitioned(const CatalogData& data, TableDescriptor* t) {
  if (!t->partition_key) return {};
  t->hidden_rowid = true;
  for (const PartitionColumn& key : t->partition_key->columns)
    if (key.operator_class >= kFirstUserOid && !data.object(key.operator_class))
      return changed_since_analysis();
  for (const std::string& parameter : t->hints.parameters)
    if (!parameter.starts_with("toast."))
      return invalid_argument("unrecognized parameter \"" +
                              parameter.substr(0, parameter.find('=')) + "\"");
  for (const IndexDescriptor& index : t->indexes) {
    if (index.excludes())
      return ddl_error(
          sqlstate::kFeatureNotSupported,
          "cannot create exclusion constraints on partitioned table \"" + t->name + "\"");
    if (!index.declared_unique() || index.oid == 0) continue;
    const char* kind = index.primary ? "PRIMARY KEY" : "UNIQUE";
    for (const PartitionColumn& key : t->partition_key->columns) {
      if (key.operator_class >= kFirstUserOid)
        return unimplemented(
            "a unique key of a table that is partitioned by a user's operator class");
      if (key.column == 0)
        return ddl_error(
                   sqlstate::kFeatureNotSupported,
                   fmt::format("unsupported {} constraint with partition key definition", kind))
            .with_detail(fmt::format(
                "{} constraints cannot be used when partition keys include expressions.", kind));
      // Rows with equal keys must lie in one partition.
      const auto holds_key = [&key](const IndexColumn& c) {
        return c.column == key.column && (key_equality(c) == nullptr || c.order == key.order);
      };
      if (std::ranges::none_of(index.columns, holds_key))
        return ddl_error(
                   sqlstate::kFeatureNotSupported,
                   "unique constraint on partitioned table must include all partitioning columns")
            .with_detail(fmt::format("{} constraint on table \"{}\" lacks column \"{}\" which is "
                                     "part of the partition key.",
                                     kind, t->name, t->column(key.column)->name));
    }
  }
  for (ForeignKeyDescriptor& key : t->foreign_keys)
    key.validated |= !data.table(t->oid);  // a new table has no rows
  return {};
}

Status inherit_parts(CatalogWriter& w, const TableDescriptor* before, TableDescriptor* t) {
  const TablePtr parent = w.data().table(t->partition_of);
  for (const IndexDescriptor& index : parent->indexes)
    if (index.oid != 0 && (before == nullptr || !has_part(before->indexes, index.oid)))
      RETURN_IF_ERROR(inherit_index(w, parent, index, t));
  for (const CheckDescriptor& check : parent->checks) {
    // The text of an older one may differ just now, while a column changes its type.
    const auto own = std::ranges::find(t->checks, check.name, &CheckDescriptor::name);
    if (before != nullptr && has_part(before->checks, check.oid) && own != t->checks.end())
      own->expression_sql = check.expression_sql;
    RETURN_IF_ERROR(inherit_check(w, check, t));
  }
  for (const ForeignKeyDescriptor& key : parent->foreign_keys)
    RETURN_IF_ERROR(inherit_foreign_key(w, *parent, key, t));
  return settle_partitioned(w.data(), t);
}

Status attach_index(CatalogWriter& w, DdlContext& c, const ObjectName& parent,
                    const ObjectName& name) {
  size_t at = 0;
  ASSIGN_OR_RETURN(const TablePtr above, require_index(w.data(), c, parent, &at));
  const IndexDescriptor& whole = above->indexes[at];
  if (!above->partition_key)
    return ddl_error(sqlstate::kWrongObjectType,
                     "ALTER action ATTACH PARTITION cannot be performed on relation \"" +
                         whole.name + "\"")
        .with_detail("This operation is not supported for indexes.");
  ASSIGN_OR_RETURN(const TablePtr table, require_index(w.data(), c, name, &at));
  TableDescriptor t = *table;
  IndexDescriptor& index = t.indexes[at];
  if (index.parent == whole.oid) return validate_index(w, above->oid, whole.oid);
  const auto refuse = [&](SqlState state, std::string why) -> Status {
    return ddl_error(state, fmt::format("cannot attach index \"{}\" as a partition of index \"{}\"",
                                        index.name, whole.name))
        .with_detail(std::move(why));
  };
  const SqlState not_ready = sqlstate::kObjectNotInPrerequisiteState,
                 invalid = sqlstate::kInvalidObjectDefinition;
  if (std::ranges::count(t.indexes, whole.oid, &IndexDescriptor::parent) > 0)
    return refuse(not_ready, "Another index is already attached for partition \"" + t.name + "\".");
  if (index.parent != 0)
    return refuse(not_ready, "Index \"" + index.name + "\" is already attached to another index.");
  if (t.partition_of != above->oid)
    return refuse(not_ready,
                  fmt::format("Index \"{}\" is not an index on any partition of table \"{}\".",
                              index.name, above->name));
  if (!same_definition(w, *above, whole, t, index))
    return refuse(invalid, "The index definitions do not match.");
  if (whole.constraint && !index.constraint)
    return refuse(invalid, fmt::format("The index \"{}\" belongs to a constraint in table \"{}\" "
                                       "but no constraint exists for index \"{}\".",
                                       whole.name, above->name, index.name));
  index.parent = whole.oid;
  RETURN_IF_ERROR(w.put(std::move(t)));
  return validate_index(w, above->oid, whole.oid);
}

Status update_trigger_copies(CatalogWriter& w, Oid table, bool replace) {
  for (const TablePtr& old : with_partitions(w.data(), w.data().table(table))) {
    const TablePtr parent = w.data().table(old->partition_of);
    if (!parent || (parent->triggers.empty() && old->triggers.empty())) continue;
    TableDescriptor t = *old;
    RETURN_IF_ERROR(inherit_triggers(w, *parent, replace, &t));
    RETURN_IF_ERROR(w.put(std::move(t)));
  }
  return {};
}

Status may_drop_index(const CatalogData& data, const TableDescriptor& t, size_t position,
                      bool concurrently) {
  const IndexDescriptor& index = t.indexes[position];
  if (concurrently && t.partition_key)
    return ddl_error(sqlstate::kFeatureNotSupported,
                     "cannot drop partitioned index \"" + index.name + "\" concurrently");
  if (index.parent == 0) return {};
  return required_by("index " + index.name,
                     "index " + std::ranges::find(data.table(t.partition_of)->indexes, index.parent,
                                                  &IndexDescriptor::oid)
                                    ->name);
}

Status drop_foreign_key(CatalogWriter& w, Oid table, Oid key) {
  TableDescriptor t = *w.data().table(table);
  const auto own = std::ranges::find_if(t.foreign_keys, [&](const ForeignKeyDescriptor& k) {
    return k.oid == key || k.parent == key;
  });
  if (own == t.foreign_keys.end()) return {};
  const ForeignKeyDescriptor gone = *own;
  t.foreign_keys.erase(own);
  RETURN_IF_ERROR(w.put(t));
  if (std::ranges::count(t.foreign_keys, gone.referenced_table,
                         &ForeignKeyDescriptor::referenced_table) == 0) {
    TableDescriptor other = *w.data().table(gone.referenced_table);
    std::erase(other.referenced_by, table);
    RETURN_IF_ERROR(w.put(std::move(other)));
  }
  for (Oid oid : t.partitions) RETURN_IF_ERROR(drop_foreign_key(w, oid, gone.oid));
  return {};
}

Status required_by(const std::string& copy, const std::string& parent) {
  return ddl_error(sqlstate::kDependentObjectsStillExist,
                   "cannot drop " + copy + " because " + parent + " requires it")
      .with_hint("You can drop " + parent + " instead.");
}

}  // namespace quorate::sql
