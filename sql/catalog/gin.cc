#include "sql/catalog/gin.h"

#include <fmt/format.h>

#include <algorithm>

#include "range/keys.h"
#include "sql/catalog/index_keys.h"
#include "sql/catalog/key_limit.h"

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

Result<GinTerms> gin_terms(const TableDescriptor& table, size_t index,
                           std::span<const Datum> values) {
  const IndexDescriptor& d = table.indexes[index];
  GinTerms out;
  for (size_t i = 0; i < values.size(); ++i) {
    if (values[i].is_null()) continue;
    const IndexColumn& c = d.columns[i];
    if (const TermOps* ops = class_of(table, c)->terms)
      ops->add({i, indexed_type(table, c)}, values[i], &out);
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
