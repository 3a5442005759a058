#include "sql/catalog/column_sequences.h"

#include <fmt/format.h>

#include <algorithm>
#include <set>

#include "sql/catalog/stored_names.h"
#include "sql/catalog/types.h"

namespace quorate::sql {
namespace {

// Casts between integer types change no value.
bool is_only_nextval(std::string_view sql, Oid sequence) {
  const std::string call = fmt::format("nextval('{}'::regclass)", sequence);
  const size_t at = sql.find(call);
  if (at == sql.npos || sql.find_first_not_of('(') != at) return false;
  const std::string_view rest = sql.substr(at + call.size());
  return rest.find_first_of(" (") == rest.npos;
}

}  // namespace

std::vector<ColumnSequence> sequences_of_column(const CatalogSnapshot& catalog,
                                                const ColumnDescriptor& column) {
  const std::string sql = effective_default(catalog, column);
  const std::vector<Oid> named = stored_references(sql);
  std::set<Oid> objects(named.begin(), named.end());
  objects.insert(column.owned_sequence);
  const Oid type = base_type(catalog, column.type).oid;
  const bool is_integer = type == oid::kInt2 || type == oid::kInt4 || type == oid::kInt8;
  std::vector<ColumnSequence> out;
  for (const Oid object : objects) {
    SequencePtr sequence = catalog.sequence(object);
    if (sequence == nullptr || sequence->cycle) continue;
    const bool is_plain =
        is_integer && (std::ranges::count(named, object) == 0 || is_only_nextval(sql, object));
    out.push_back({std::move(sequence), is_plain});
  }
  return out;
}

}  // namespace quorate::sql
