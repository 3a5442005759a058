// ALTER of storage hints and view options.
#include <fmt/format.h>

#include "sql/analyze/ddl/parameters.h"
#include "sql/catalog/index_method.h"
#include "sql/catalog/temporary_schema.h"
#include "sql/schema/changes.h"
#include "sql/schema/key_partners.h"
#include "sql/schema/statistics_objects.h"

namespace quorate::sql {
namespace {

Status set_unlogged(CatalogWriter& w, bool unlogged, TableDescriptor* t) {
  if (is_temporary_schema(w.data(), t->schema))
    return ddl_error(sqlstate::kInvalidTableDefinition, "cannot change logged status of table \"" +
                                                            t->name + "\" because it is temporary");
  if (t->hints.unlogged == unlogged) return {};
  if (!t->publications.empty())
    return ddl_error(sqlstate::kObjectNotInPrerequisiteState,
                     "cannot change table \"" + t->name +
                         "\" to unlogged because it is part of a publication")
        .with_detail("Unlogged relations cannot be replicated.");
  RETURN_IF_ERROR(check_logged_references(w.data(), *t, unlogged));
  t->hints.unlogged = unlogged;
  for (const SequencePtr& sequence : w.data().owned_sequences(t->oid)) {
    SequenceDescriptor changed = *sequence;
    changed.unlogged = unlogged;
    RETURN_IF_ERROR(w.put(std::move(changed)));
  }
  return {};
}

Status set_column_hint(DdlContext& c, const SetHint& s, TableDescriptor* t) {
  const auto column = std::ranges::find(t->columns, s.part, &ColumnDescriptor::name);
  if (column == t->columns.end() || column->dropped)
    return ddl_error(sqlstate::kUndefinedColumn,
                     "column \"" + s.part + "\" of relation \"" + t->name + "\" does not exist");
  if (s.kind == SetHint::Kind::kStatistics) {
    ASSIGN_OR_RETURN(column->hints.statistics, statistics_target(c, s.value));
  } else if (s.kind == SetHint::Kind::kStorage) {
    if (s.value != 'p' && type_info(column->type.oid).storage == 'p')
      return ddl_error(
          sqlstate::kFeatureNotSupported,
          "column data type " + format_type(column->type.oid) + " can only have storage PLAIN");
    column->hints.storage = static_cast<uint8_t>(s.value);
  } else {
    change_parameters(s.parameters, &column->hints.parameters);
  }
  return {};
}

Status check_replica_identity(const TableDescriptor& t, const IndexDescriptor& index) {
  const std::string name = "index \"" + index.name + "\"";
  if (!index.declared_unique())
    return ddl_error(sqlstate::kWrongObjectType,
                     "cannot use non-unique " + name + " as replica identity");
  if (!index.unique || index.has_expressions()) {
    const std::string kind = !index.unique     ? "non-immediate "
                             : index.partial() ? "partial "
                                               : "expression ";
    return ddl_error(sqlstate::kFeatureNotSupported,
                     "cannot use " + kind + name + " as replica identity");
  }
  for (const IndexColumn& key : index.columns)
    if (!t.column(key.column)->not_null)
      return ddl_error(sqlstate::kWrongObjectType,
                       name + " cannot be used as replica identity because column \"" +
                           t.column(key.column)->name + "\" is nullable");
  return {};
}

// As in pg_attribute: the keys, then the included columns.
std::vector<std::string> column_names_of(const TableDescriptor& t, const IndexDescriptor& index) {
  std::vector<std::string> out;
  for (const IndexColumn& key : index.columns)
    out.push_back(key.name.empty() ? t.column(key.column)->name : key.name);
  for (const ColumnId id : index.included) out.push_back(t.column(id)->name);
  return out;
}

Status set_index_statistics(DdlContext& c, const SetHint& s, TableDescriptor* t) {
  const auto index = std::ranges::find(t->indexes, s.part, &IndexDescriptor::name);
  if (index == t->indexes.end()) return changed_since_analysis();
  ASSIGN_OR_RETURN(const int32_t target, statistics_target(c, s.value));
  const std::vector<std::string> names = column_names_of(*t, *index);
  const size_t at = s.column.empty()
                        ? s.column_number - 1
                        : static_cast<size_t>(std::ranges::find(names, s.column) - names.begin());
  if (at >= names.size())
    return ddl_error(sqlstate::kUndefinedColumn,
                     fmt::format("column {} of relation \"{}\" does not exist",
                                 s.column.empty() ? fmt::format("number {}", s.column_number)
                                                  : "\"" + s.column + "\"",
                                 s.part));
  const auto refusal = [&](const char* kind) {
    return ddl_error(sqlstate::kFeatureNotSupported,
                     fmt::format("cannot alter statistics on {} column \"{}\" of index \"{}\"",
                                 kind, names[at], s.part));
  };
  if (at >= index->columns.size()) return refusal("included");
  if (index->columns[at].column != 0)
    return refusal("non-expression").with_hint("Alter statistics on table column instead.");
  const auto number = static_cast<uint32_t>(at + 1);
  index->hints.statistics.erase(number);
  if (target == -1) return {};
  index->hints.statistics.emplace(number, target);
  return {};
}

Status set_index_hint(const CatalogData& data, const SetHint& s, TableDescriptor* t) {
  if (!s.part.empty() && std::ranges::count(t->indexes, s.part, &IndexDescriptor::name) == 0) {
    size_t position = 0;
    if (const TablePtr of = data.table_of_index(t->schema, s.part, &position);
        of && of->oid != t->oid)
      return ddl_error(sqlstate::kWrongObjectType,
                       "\"" + s.part + "\" is not an index for table \"" + t->name + "\"");
    return ddl_error(sqlstate::kUndefinedObject,
                     "index \"" + s.part + "\" for table \"" + t->name + "\" does not exist");
  }
  for (IndexDescriptor& index : t->indexes) {
    const bool named = !s.part.empty() && index.name == s.part;
    if (s.kind == SetHint::Kind::kClustered) {
      if (named && !method_info(index_method(index)).clusters)
        return ddl_error(sqlstate::kFeatureNotSupported,
                         "cannot cluster on index \"" + s.part +
                             "\" because access method does not support clustering");
      if (named && index.partial())
        return ddl_error(sqlstate::kFeatureNotSupported,
                         "cannot cluster on partial index \"" + s.part + "\"");
      index.hints.clustered = named;
    } else if (s.kind == SetHint::Kind::kReplicaIdentity) {
      if (named) RETURN_IF_ERROR(check_replica_identity(*t, index));
      index.hints.replica_identity = named;
      t->hints.replica_identity = static_cast<uint8_t>(s.value);
    } else if (named) {
      change_parameters(s.parameters, &index.hints.parameters);
    }
  }
  return {};
}

}  // namespace

Status check_logged_references(const CatalogSnapshot& catalog, const TableDescriptor& t,
                               bool unlogged) {
  for (const KeyPartner& partner : key_partners(catalog, t)) {
    const TableDescriptor& other = *partner.table;
    if (partner.is_child != unlogged || other.oid == t.oid || other.hints.unlogged == unlogged)
      continue;
    return ddl_error(sqlstate::kInvalidTableDefinition,
                     "could not change table \"" + t.name + "\" to " +
                         (unlogged ? "unlogged because it references logged"
                                   : "logged because it references unlogged") +
                         " table \"" + other.name + "\"")
        .with_table(catalog.schema(t.schema)->name, t.name)
        .with_constraint(partner.key);
  }
  return {};
}

Status set_hint(CatalogWriter& w, DdlContext& c, const SetHint& s, TableDescriptor* t) {
  using Kind = SetHint::Kind;
  switch (s.kind) {
    case Kind::kUnlogged:
      return set_unlogged(w, s.value != 0, t);
    case Kind::kColumnParameters:
    case Kind::kStatistics:
    case Kind::kStorage:
      return set_column_hint(c, s, t);
    case Kind::kIndexStatistics:
      return set_index_statistics(c, s, t);
    case Kind::kIndexParameters:
    case Kind::kClustered:
    case Kind::kReplicaIdentity:
      return set_index_hint(w.data(), s, t);
    case Kind::kParameters:
      break;
  }
  t->hints.parameters = parameters_of(*t);
  change_parameters(s.parameters, &t->hints.parameters);
  if (t->view) change_view_options(s.parameters, &*t->view);
  return {};
}

}  // namespace quorate::sql
