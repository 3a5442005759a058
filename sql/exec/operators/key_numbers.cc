#include "sql/exec/operators/key_numbers.h"

namespace quorate::sql {
namespace {

constexpr char kNotNullTag = 1;

// Other keys of this form are told apart by the same bytes.
std::optional<int64_t> key_as_integer(BytesView key) {
  int64_t number = 0;
  if (key.size() != 1 + sizeof number || key[0] != kNotNullTag) return std::nullopt;
  std::memcpy(&number, key.data() + 1, sizeof number);
  return number;
}

}  // namespace

std::optional<uint32_t> KeyNumbers::integer_slot(const std::vector<CompiledExpr>& keys,
                                                 std::span<const Type> types) {
  if (keys.size() != 1) return std::nullopt;
  const Oid type = types[0].oid;
  if (type != oid::kInt2 && type != oid::kInt4 && type != oid::kInt8) return std::nullopt;
  return keys[0].plain_slot();
}

size_t KeyNumbers::bytes_of(BytesView key) { return key_as_integer(key) ? 32 : key.size() + 48; }

std::pair<uint32_t, bool> KeyNumbers::add(const Bytes& key) {
  const auto next = static_cast<uint32_t>(integers_.size() + others_.size());
  const std::optional<int64_t> integer = key_as_integer(key);
  const uint32_t number = integer ? integers_.try_emplace(*integer, next).first->second
                                  : others_.try_emplace(key, next).first->second;
  return {number, number == next};
}

uint32_t KeyNumbers::find(const Bytes& key) const {
  if (const std::optional<int64_t> integer = key_as_integer(key)) {
    const auto found = integers_.find(*integer);
    return found == integers_.end() ? kNone : found->second;
  }
  const auto found = others_.find(key);
  return found == others_.end() ? kNone : found->second;
}

void KeyNumbers::prefetch(const RowBatch& rows, uint32_t slot) const {
  constexpr size_t kCachedKeys = 8192;
  if (integers_.size() <= kCachedKeys) return;
  for (size_t r = 0; r < rows.rows(); ++r)
    if (const Datum& v = rows.row(r)[slot]; !v.is_null()) integers_.prefetch(v.as_int());
}

void KeyNumbers::find_all(const RowBatch& rows, uint32_t slot, std::vector<uint32_t>* out) const {
  prefetch(rows, slot);
  out->resize(rows.rows());
  for (size_t r = 0; r < rows.rows(); ++r) {
    const Datum& v = rows.row(r)[slot];
    const auto found = v.is_null() ? integers_.end() : integers_.find(v.as_int());
    (*out)[r] = found == integers_.end() ? kNone : found->second;
  }
}

std::vector<Bytes> KeyNumbers::take_keys() {
  std::vector<Bytes> keys(integers_.size() + others_.size());
  for (const auto& [integer, number] : integers_)
    keys[number]
        .assign(1, kNotNullTag)
        .append(reinterpret_cast<const char*>(&integer), sizeof integer);
  for (auto at = others_.begin(); at != others_.end();) {
    auto entry = others_.extract(at++);
    keys[entry.mapped()] = std::move(entry.key());
  }
  clear();
  return keys;
}

void KeyNumbers::clear() {
  integers_.clear();
  others_.clear();
}

}  // namespace quorate::sql
