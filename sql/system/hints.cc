#include "sql/system/hints.h"

#include "sql/analyze/ddl/parameters.h"
#include "sql/catalog/temporary_schema.h"
#include "sql/system/rows.h"
#include "values/functions/text/quote.h"

namespace quorate::sql::system {

Datum parameter_array(const Parameters& parameters) {
  if (parameters.empty()) return null();
  std::vector<Datum> values;
  for (const std::string& entry : parameters) values.push_back(text(entry));
  return Array::of(oid::kText, std::move(values)).to_datum();
}

Datum relation_options(const Relation& r) {
  if (r.index != nullptr) return parameter_array(r.index->hints.parameters);
  return r.table ? parameter_array(parameters_of(*r.table)) : null();
}

char persistence_of(const CatalogSnapshot& catalog, const Relation& r) {
  if (is_temporary_schema(catalog, r.schema)) return 't';
  return (r.table && r.table->hints.unlogged) || (r.sequence && r.sequence->unlogged) ? 'u' : 'p';
}

std::string parameter_clause(const Parameters& parameters) {
  std::string out;
  for (const std::string& entry : parameters) {
    const size_t at = entry.find('=') + 1;
    const std::string value = entry.substr(at);
    out += (out.empty() ? " WITH (" : ", ") + entry.substr(0, at) +
           (quoted_identifier(value) == value ? value : quoted_literal(value));
  }
  return out.empty() ? out : out + ")";
}

}  // namespace quorate::sql::system
