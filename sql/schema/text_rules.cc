#include "sql/schema/text_rules.h"

#include "runtime/sync.h"
#include "sql/analyze/stored_expr.h"
#include "sql/analyze/text_rules.h"
#include "sql/catalog/collation.h"
#include "sql/catalog/index_method.h"
#include "sql/schema/changes.h"
#include "values/types/btree_classes.h"

namespace quorate::sql {
namespace {

Result<const Collation*> order_of_key(CatalogWriter& w, const TableDescriptor& table,
                                      const Collations& collations, const IndexColumn& key) {
  Oid id = collations.of_name(key.collation);
  if (id == 0 && key.column != 0) id = collations.of_column(*table.column(key.column));
  if (id == 0 && key.column == 0) {
    ASSIGN_OR_RETURN(const ExprPtr e,
                     bind_stored(key.expression_sql, std::make_shared<const TableDescriptor>(table),
                                 w.snapshot()));
    id = e->collation;
  }
  return order_of_collation(collations.for_type(id, indexed_type(table, key)));
}

// Only a B-tree has the order of its collation. A key that keeps the order of bytes serves no
// comparison that differs from it, so a constraint on such a key must not need one.
Result<TextOrder> key_order(CatalogWriter& w, const TableDescriptor& table,
                            const IndexDescriptor& index, const IndexColumn& key) {
  const Oid type = indexed_type(table, key);
  if (!is_collatable(type) && !holds_rows(type)) return TextOrder();
  const Collations collations(&w.data(), table);
  if (const IndexClass* c = class_of(table, key); c != nullptr && c->name.ends_with("trgm_ops"))
    return TextOrder{.ascii_letters = collations.ascii_letters()};
  ASSIGN_OR_RETURN(const Collation* order, order_of_key(w, table, collations, key));
  if (order == nullptr) return TextOrder();
  const TextOrder& own = order->text_order();
  if (holds_rows(type)) {
    if (order->equality() == nullptr || !(index.declared_unique() || index.excludes()))
      return TextOrder();
    return unimplemented("a constraint on rows with a field whose collation decides equality");
  }
  if (index.excludes() && order->equality() != nullptr) {
    if (own.deterministic && key.excluded_by == "=") return TextOrder{.ascii_letters = true};
    return unimplemented("an exclusion constraint on text whose collation decides equality");
  }
  if (!is_btree(index)) return TextOrder();
  const BtreeClass* named = find_btree_class(key.operator_class);
  if (named == nullptr || !named->name.ends_with("pattern_ops")) return order->key_order();
  if (own.deterministic) return TextOrder{.ascii_letters = own.ascii_letters};
  return ddl_error(sqlstate::kFeatureNotSupported,
                   fmt::format("nondeterministic collations are not supported for operator class "
                               "\"{}\"",
                               named->name));
}

Status record_key_orders(CatalogWriter& w, const TableDescriptor& table, IndexDescriptor* index) {
  for (IndexColumn& key : index->columns) {
    ASSIGN_OR_RETURN(key.order, key_order(w, table, *index, key));
  }
  return {};
}

void log_warning(runtime::Env& env, const DatabaseDescriptor& database, const Status& s) {
  env.log.warning("in database {}, {}. {}", database.name, s.message(), s.fields().hint);
}

}  // namespace

Status record_text_rules(CatalogWriter& w, const TableDescriptor& table, IndexDescriptor* index) {
  RETURN_IF_ERROR(record_key_orders(w, table, index));
  // The new entries end with the primary key, which must be computed as the rows have it.
  if (const TablePtr stored = w.data().table(table.oid);
      stored && stored->storage == table.storage && has_other_text_rules(w.data(), *stored))
    RETURN_IF_ERROR(check_index_rules(w.snapshot(), stored, 0));
  index->built_with = current_text_rules(w.data(), table);
  return {};
}

Status record_text_rules(CatalogWriter& w, TableDescriptor* table) {
  const TextRules now = current_text_rules(w.data(), *table);
  for (IndexDescriptor& index : table->indexes) {
    RETURN_IF_ERROR(record_key_orders(w, *table, &index));
    index.built_with = now;
  }
  return {};
}

runtime::Task<Status> warn_of_changed_text_rules(CatalogManager* manager) {
  const CatalogPtr catalog = manager->last_known();
  runtime::Env& env = manager->client().env();
  for (const DatabaseDescriptor* database : catalog->databases()) {
    if (const std::optional<Status> mismatch = version_mismatch(*database))
      log_warning(env, *database, *mismatch);
    for (const CollationPtr& collation : collations_in(*catalog, database->oid))
      if (const std::optional<Status> mismatch = version_mismatch(*collation))
        log_warning(env, *database, *mismatch);
    for (const TablePtr& table : catalog->tables(database->oid)) {
      if (!has_other_text_rules(*catalog, *table)) continue;
      if (const Status check = check_table_rules(catalog, table); !check.ok())
        log_warning(env, *database, check);
      co_await runtime::yield(*env.executor);
    }
  }
  co_return Status();
}

}  // namespace quorate::sql
