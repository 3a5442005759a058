#include "sql/catalog/gin.h"

#include <fmt/format.h>

#include <algorithm>

#include "range/keys.h"
#include "sql/catalog/index_keys.h"
#include "sql/catalog/key_limit.h"
#include "values/types/text/collation.h"

namespace quorate::sql {
namespace {

constexpr size_t kRowTermsMax = 200'000;

}  // namespace

bool has_inverted_class(const IndexDescriptor& index) {
  const IndexMethod method = index_method(index);
  if (method == IndexMethod::kBtree) return false;
  // Each column of a BRIN index can be searched without the others.
  if (method == IndexMethod::kBrin && index.columns.size() > 1) return true;
  return std::ranges::any_of(index.columns, [](const IndexColumn& key) {
    const IndexClass* c = find_index_class(key.operator_class);
    return c == nullptr || !c->keyed;
  });
}

// PostgreSQL's index has no room for more elements than this. The limit holds here too, so that a
// dump can be restored there.
static Status check_range_count(const IndexColumn& column, std::span<const uint64_t> elements) {
  size_t ranges = 100;
  for (const std::string& option : column.class_options)
    ranges = std::strtoul(option.substr(option.find('=') + 1).c_str(), nullptr, 10);
  if (elements.size() < 2 * ranges) return {};
  Terms distinct(elements.begin(), elements.end());
  sort_terms(&distinct);
  if (distinct.size() < 2 * ranges) return {};
  return resource_exhausted(
      fmt::format("input array is too big ({} maximum allowed, {} current), use gist__intbig_ops "
                  "opclass instead",
                  2 * ranges - 1, distinct.size()));
}

Result<GinTerms> gin_terms(const TableDescriptor& table, size_t index,
                           std::span<const Datum> values) {
  const IndexDescriptor& d = table.indexes[index];
  GinTerms out;
  for (size_t i = 0; i < values.size(); ++i) {
    if (values[i].is_null()) continue;
    const IndexColumn& c = d.columns[i];
    const IndexClass& of_column = *class_of(table, c);
    const size_t before = out.size();
    if (of_column.terms != nullptr)
      of_column.terms->add({i, indexed_type(table, c), collation_of_order(c.order)}, values[i],
                           &out);
    if (of_column.options == ClassOptions::kRangeCount)
      RETURN_IF_ERROR(check_range_count(c, std::span(out).subspan(before)));
  }
  sort_terms(&out);
  if (out.size() > kRowTermsMax)
    return resource_exhausted(fmt::format("row has {} entries in index \"{}\", maximum is {}",
                                          out.size(), d.name, kRowTermsMax));
  return out;
}

Bytes gin_prefix(const TableDescriptor& table, size_t index, uint64_t term) {
  Bytes key = range::keys::index_prefix(table.storage, table.indexes[index].id);
  for (int shift = 56; shift >= 0; shift -= 8) key.push_back(static_cast<char>(term >> shift));
  return key;
}

Result<Bytes> gin_key(const TableDescriptor& table, size_t index, uint64_t term,
                      BytesView primary_key) {
  Bytes key = gin_prefix(table, index, term);
  key += primary_key.substr(primary_prefix(table).size());
  RETURN_IF_ERROR(check_key_size(key));
  return key;
}

}  // namespace quorate::sql
