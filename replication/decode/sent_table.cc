#include "replication/decode/sent_table.h"

#include "sql/analyze/stored_expr.h"
#include "sql/catalog/partition.h"
#include "sql/plan/table_expressions.h"
#include "values/types/value_encoding.h"

namespace quorate::replication {
namespace {

std::vector<sql::ColumnId> listed_columns(const sql::TableDescriptor& table,
                                          const sql::PublicationEntry* entry) {
  std::vector<sql::ColumnId> out;
  for (const sql::ColumnDescriptor& c : table.columns)
    if (!c.dropped && c.generated_sql.empty() && (entry == nullptr || entry->has_column(c.id)))
      out.push_back(c.id);
  return out;
}

SentTable::Column sent_column(const SentTable& t, const sql::ColumnDescriptor& named) {
  const sql::ColumnDescriptor* stored = t.table->column(std::string_view(named.name));
  CHECK(stored != nullptr);
  return {&named, static_cast<uint32_t>(stored - t.table->columns.data()),
          sql::is_in_identity(*t.table, stored->id) || sql::is_in_identity(*t.named, named.id)};
}

Result<sql::CompiledExpr> compile_row_filter(const std::string& text, const sql::TablePtr& table,
                                             const sql::CatalogPtr& catalog) {
  ASSIGN_OR_RETURN(const sql::ExprPtr bound, sql::bind_stored(text, table, catalog));
  return sql::compile_over_row(*bound);
}

Result<bool> row_filter_holds(const Result<sql::CompiledExpr>& condition, RowValues row,
                              sql::EvalContext* context) {
  RETURN_IF_ERROR(condition.status());
  sql::Frame frame;
  frame.row = row;
  frame.context = context;
  if (condition->holds(frame)) return true;
  RETURN_IF_ERROR(frame.error);
  return false;
}

// For a row on which `filter` has failed with `error`.
Result<bool> present_filter_holds(const SentTable& t, const SentTable::Filter& filter, Status error,
                                  const sql::CatalogPtr& present, RowValues row,
                                  sql::EvalContext* context) {
  const auto p = sql::object_as<sql::PublicationDescriptor>(present->object(filter.publication));
  const sql::TablePtr named = present->table(t.named->oid);
  if (p == nullptr || sql::published_as(*present, *p, named) == nullptr) return false;
  const sql::PublicationEntry* entry = sql::limits_in(*p, *named);
  if (entry == nullptr || entry->filter_sql.empty()) return true;
  if (entry->filter_sql != filter.sql) {
    Result<bool> holds =
        row_filter_holds(compile_row_filter(entry->filter_sql, t.table, present), row, context);
    if (holds.ok()) return holds;
    error = holds.status();
  }
  // To a sender, some classes of errors would mean that it should try again.
  return Status(StatusCode::kInvalidArgument, error.sqlstate(), error.message())
      .with_detail(fmt::format("The row filter of table \"{}\" in publication \"{}\" has failed.",
                               named->name, p->name))
      .with_hint("To let the slot go on, change or remove the filter with ALTER PUBLICATION.");
}

}  // namespace

SentTable SentTable::whole(const sql::CatalogSnapshot& catalog, const sql::TablePtr& table) {
  SentTable out;
  out.table = out.named = table;
  out.schema = catalog.schema(table->schema)->name;
  out.actions = out.unfiltered = sql::publishes::kAll;
  for (const sql::ColumnDescriptor& c : table->columns)
    if (!c.dropped) out.columns.push_back(sent_column(out, c));
  return out;
}

Result<SentTable> SentTable::published(const sql::CatalogPtr& catalog, const sql::TablePtr& table,
                                       const std::vector<sql::PublicationPtr>& publications) {
  SentTable out;
  out.table = out.named = table;
  // All add their actions. Those that name the highest ancestor decide the rest.
  std::vector<sql::PublicationPtr> deciding;
  for (const sql::TablePtr& ancestor : sql::with_ancestors(*catalog, table)) {
    for (const sql::PublicationPtr& p : publications) {
      if (sql::published_as(*catalog, *p, table) != ancestor) continue;
      if (std::exchange(out.named, ancestor) != ancestor) deciding.clear();
      deciding.push_back(p);
      out.actions |= p->actions;
    }
  }
  if (deciding.empty()) return out;
  const sql::TableDescriptor& named = *out.named;
  out.schema = catalog->schema(named.schema)->name;
  const auto columns = listed_columns(named, sql::limits_in(*deciding[0], named));
  for (const sql::ColumnId id : columns) out.columns.push_back(sent_column(out, *named.column(id)));

  uint8_t filtered = 0;
  for (const sql::PublicationPtr& p : deciding) {
    const sql::PublicationEntry* entry = sql::limits_in(*p, named);
    if (listed_columns(named, entry) != columns)
      return invalid_argument(
          fmt::format(
              "cannot use different column lists for table \"{}.{}\" in different publications",
              out.schema, named.name),
          sqlstate::kFeatureNotSupported);
    if (entry == nullptr || entry->filter_sql.empty()) {
      out.unfiltered |= p->actions;
      continue;
    }
    out.filters.push_back({p->actions, p->oid, entry->filter_sql,
                           compile_row_filter(entry->filter_sql, table, catalog)});
    filtered |= p->actions;
  }
  out.unfiltered |= static_cast<uint8_t>(out.actions & ~filtered);
  return out;
}

Result<bool> SentTable::passes(uint8_t action, RowValues row, sql::EvalContext* context,
                               const std::function<sql::CatalogPtr()>& present) const {
  if ((unfiltered & action) != 0) return true;
  for (const Filter& filter : filters) {
    if ((filter.actions & action) == 0) continue;
    Result<bool> holds = row_filter_holds(filter.condition, row, context);
    if (!holds.ok())
      holds = present_filter_holds(*this, filter, holds.status(), present(), row, context);
    if (!holds.ok() || *holds) return holds;
  }
  return false;
}

bool value_differs(const sql::TableDescriptor& table, uint32_t position, RowValues a, RowValues b) {
  const sql::Datum &x = a[position], &y = b[position];
  if (x.is_null() || y.is_null()) return x.is_null() != y.is_null();
  Bytes of_x, of_y;
  sql::encode_value(table.columns[position].type.oid, x, of_x);
  sql::encode_value(table.columns[position].type.oid, y, of_y);
  return of_x != of_y;
}

}  // namespace quorate::replication
