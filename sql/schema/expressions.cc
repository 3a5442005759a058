// Keeps the expressions of a table's descriptor in step with its columns.
#include "sql/analyze/normal/normal_form.h"
#include "sql/analyze/routines.h"
#include "sql/analyze/stored_expr.h"
#include "sql/catalog/collation.h"
#include "sql/catalog/extension.h"
#include "sql/catalog/extents.h"
#include "sql/catalog/gin.h"
#include "sql/schema/changes.h"
#include "sql/schema/exclusion.h"
#include "values/types/btree_classes.h"
#include "values/types/compare.h"
#include "values/types/key_encoding.h"

namespace quorate::sql {
namespace {

Status no_default_class(Oid type, const std::string& method) {
  return ddl_error(sqlstate::kUndefinedObject,
                   "data type " + format_type(type) +
                       " has no default operator class for access method \"" + method + "\"")
      .with_hint(
          "You must specify an operator class for the index or define a default operator class for "
          "the data type.");
}

Status wrong_class(std::string_view name, Oid type) {
  return ddl_error(sqlstate::kDatatypeMismatch, "operator class \"" + std::string(name) +
                                                    "\" does not accept data type " +
                                                    format_type(type));
}

Status check_key_type(Oid type) {
  if (can_be_key(type)) return {};
  if (is_user_type(type) && compare_fn(type) != nullptr)
    return unimplemented("an index key of type " + format_type(type));
  return no_default_class(type, "btree");
}

Status invalid_definition(std::string message) {
  return ddl_error(sqlstate::kInvalidObjectDefinition, std::move(message));
}

// The type's default class is not kept, so that it follows a change of the type.
Status settle_operator_class(Oid type, IndexColumn* key) {
  const BtreeClass* named = find_btree_class(key->operator_class);
  const BtreeClass* usual = btree_class_of(type);
  if (named == nullptr || named == usual) {
    key->operator_class = 0;
    return check_key_type(type);
  }
  if (usual != nullptr && usual->type == named->type) return {};
  return wrong_class(named->name, type);
}

// The key's own collation is not kept, so that the index follows a change of the column's.
Status settle_key_collation(const Collations& collations, Oid type, Oid own, IndexColumn* key) {
  if (key->collation.empty()) return {};
  if (type_info(type).collation == 0)
    return ddl_error(sqlstate::kDatatypeMismatch,
                     "collations are not supported by type " + format_type(type));
  if (collations.of_name(key->collation) == without_ascii_letters(own)) key->collation.clear();
  return {};
}

Status settle_index_class(const CatalogSnapshot& catalog, const TableDescriptor& t,
                          IndexMethod method, IndexColumn* key) {
  const Oid type = indexed_type(t, *key), database = catalog.schema(t.schema)->database;
  const std::string method_name(method_info(method).name);
  const IndexClass* c = find_index_class(key->operator_class);
  if (c == nullptr) c = default_class(catalog, database, method, type);
  if (c == nullptr) return no_default_class(type, method_name);
  if (member_schema(catalog, database, c->oid) == 0) return no_such_class(c->name, method);
  if (class_fit(*c, type) == ClassFit::kNone) return wrong_class(c->name, type);
  const bool served = c->terms != nullptr ? !c->terms->needs_key || can_be_key(type) : c->keyed;
  if (!served && extent_kind(c) == ExtentKind::kNone)
    return unimplemented("an index of method " + method_name + " on type " + format_type(type));
  key->operator_class = c->is_default && is_released_class(*c) ? kDefaultGinClass : c->oid;
  return {};
}

// No action of a foreign key may assign to a generated column.
Status check_actions(const TableDescriptor& t, ColumnId generated) {
  const auto sets = [](ForeignKeyAction a) {
    return a == ForeignKeyAction::kSetNull || a == ForeignKeyAction::kSetDefault;
  };
  for (const ForeignKeyDescriptor& key : t.foreign_keys) {
    if (std::ranges::count(key.columns, generated) == 0) continue;
    const bool update = sets(key.on_update) || key.on_update == ForeignKeyAction::kCascade;
    if (update || sets(key.on_delete))
      return ddl_error(sqlstate::kSyntaxError,
                       std::string("invalid ON ") + (update ? "UPDATE" : "DELETE") +
                           " action for foreign key constraint containing generated column");
  }
  return {};
}

}  // namespace

Status bind_index(CatalogWriter& w, const TableDescriptor& t, IndexDescriptor* index) {
  const auto shape = std::make_shared<const TableDescriptor>(t);
  if (index->partial()) {
    ASSIGN_OR_RETURN(ExprPtr e, bind_stored(index->predicate_sql, shape, w.snapshot()));
    if (e->type.oid != oid::kBool)
      return ddl_error(
          sqlstate::kDatatypeMismatch,
          "argument of WHERE must be type boolean, not type " + format_type(e->type.oid));
    if (!is_immutable(*e))
      return invalid_definition("functions in index predicate must be marked IMMUTABLE");
  }
  const Collations collations(&w.data(), t);
  for (IndexColumn& key : index->columns) {
    if (key.column == kRowidColumn) continue;
    Oid collation = 0;
    if (key.column == 0) {
      ASSIGN_OR_RETURN(ExprPtr e, bind_stored(key.expression_sql, shape, w.snapshot()));
      if (!is_immutable(*e))
        return invalid_definition("functions in index expression must be marked IMMUTABLE");
      key.type = e->type;
      collation = e->collation;
    } else {
      collation = collations.of_column(*t.column(key.column));
    }
    RETURN_IF_ERROR(settle_key_collation(collations, indexed_type(t, key), collation, &key));
    const IndexMethod method = index_method(*index);
    RETURN_IF_ERROR(method == IndexMethod::kBtree
                        ? settle_operator_class(indexed_type(t, key), &key)
                        : settle_index_class(w.data(), t, method, &key));
    RETURN_IF_ERROR(check_exclusion_operator(t, key));
  }
  return {};
}

Status check_generated_columns(CatalogWriter& w, const TableDescriptor& t) {
  const auto shape = std::make_shared<const TableDescriptor>(t);
  for (const ColumnDescriptor& c : t.columns) {
    if (c.generated_sql.empty()) continue;
    ASSIGN_OR_RETURN(ExprPtr e, bind_stored(c.generated_sql, shape, w.snapshot(), c.type));
    std::set<uint32_t> read;
    add_columns_read(*e, &read);
    for (uint32_t at : read) {
      if (t.columns[at].generated_sql.empty()) continue;
      return invalid_definition("cannot use generated column \"" + t.columns[at].name +
                                "\" in column generation expression")
          .with_detail("A generated column cannot reference another generated column.");
    }
    if (!is_immutable(*e)) return invalid_definition("generation expression is not immutable");
    RETURN_IF_ERROR(check_actions(t, c.id));
  }
  return {};
}

Status restate_expressions(CatalogWriter& w, const TablePtr& shape, TableDescriptor* t) {
  for (TriggerDescriptor& trigger : t->triggers) {
    if (trigger.when_sql.empty()) continue;
    ASSIGN_OR_RETURN(ExprPtr e, bind_trigger_condition(trigger.when_sql, shape, w.snapshot()));
    trigger.when_sql =
        normal::restated_text(trigger.when_sql, w.snapshot(), *shape, normal::trigger_of(*t),
                              trigger_condition_text(std::move(e), *t, &trigger.when_columns));
  }
  std::vector<std::pair<std::string*, normal::Subject>> texts;
  for (ColumnDescriptor& c : t->columns) texts.push_back({&c.generated_sql, {t}});
  for (CheckDescriptor& c : t->checks) texts.push_back({&c.expression_sql, {t}});
  for (IndexDescriptor& index : t->indexes) {
    texts.emplace_back(&index.predicate_sql, normal::predicate_of(*t));
    for (IndexColumn& key : index.columns)
      texts.emplace_back(&key.expression_sql, normal::key_of(*t));
  }
  if (t->partition_key)
    for (PartitionColumn& key : t->partition_key->columns)
      texts.emplace_back(&key.expression_sql, normal::key_of(*t));
  for (PublicationEntry& entry : t->publications) texts.push_back({&entry.filter_sql, {t}});
  for (StatisticsHint& s : t->hints.statistics)
    for (std::string& sql : s.expressions) texts.push_back({&sql, {t}});
  for (const auto& [sql, subject] : texts) {
    if (sql->empty()) continue;
    ASSIGN_OR_RETURN(ExprPtr e, bind_stored(*sql, shape, w.snapshot()));
    *sql = normal::restated_text(*sql, w.snapshot(), *shape, subject, stored_text(*e, *t));
  }
  return {};
}

Result<std::vector<std::string>> generated_from(CatalogWriter& w, const TableDescriptor& t,
                                                size_t column) {
  const auto shape = std::make_shared<const TableDescriptor>(t);
  std::vector<std::string> out;
  for (const ColumnDescriptor& c : t.columns) {
    if (c.generated_sql.empty()) continue;
    ASSIGN_OR_RETURN(ExprPtr e, bind_stored(c.generated_sql, shape, w.snapshot()));
    std::set<uint32_t> read;
    add_columns_read(*e, &read);
    if (read.contains(static_cast<uint32_t>(column))) out.push_back(c.name);
  }
  return out;
}

}  // namespace quorate::sql
