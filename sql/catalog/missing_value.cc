#include "sql/catalog/missing_value.h"

#include "sql/catalog/stored_names.h"
#include "sql/catalog/temporary_schema.h"
#include "sql/catalog/types.h"
#include "values/types/text_io.h"

namespace quorate::sql {
namespace {

bool missing_value_names_user_type(const ColumnDescriptor& c) {
  if (c.type.oid != oid::kRegtype && c.type.oid != oid::kRegtypeArray) return false;
  const TypeScope none(nullptr);
  return !read_missing_value(c).ok();
}

}  // namespace

Result<Datum> read_missing_value(const ColumnDescriptor& column) {
  const std::string& quoted = column.missing_sql;
  if (quoted.empty()) return Datum::null();
  CHECK(quoted.size() >= 2 && quoted.front() == '\'' && quoted.back() == '\'');
  std::string text;
  for (size_t i = 1; i + 1 < quoted.size(); ++i) {
    text += quoted[i];
    if (quoted[i] == '\'') ++i;
  }
  return is_user_type(column.type.oid) ? read_stored_constant(column.type.oid, text)
                                       : input_text(column.type, text, IoContext{});
}

void number_missing_types(Oid object, CatalogData* catalog) {
  const TablePtr stored = catalog->table(object);
  if (!stored || std::ranges::none_of(stored->columns, missing_value_names_user_type)) return;
  const SchemaDescriptor* own = catalog->schema(stored->schema);
  if (own == nullptr) return;
  std::vector<std::string> path{own->name, "public"};
  for (const SchemaDescriptor* other : catalog->schemas(own->database))
    if (!is_temporary_schema(other->name) && other->attachment.empty()) path.push_back(other->name);
  const CatalogTypeScope types(catalog, own->database, path);
  TableDescriptor table = *stored;
  for (ColumnDescriptor& c : table.columns) {
    if (!missing_value_names_user_type(c)) continue;
    if (const Result<Datum> value = read_missing_value(c); value.ok())
      c.missing_sql = fmt::format("'{}'", stored_literal(c.type, *value));
  }
  catalog->put(std::move(table));
}

}  // namespace quorate::sql
