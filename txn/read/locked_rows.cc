#include "txn/read/locked_rows.h"

#include <array>

namespace quorate::txn {

void LockedRows::add(const range::RowSet& rows, Timestamp read_ts, range::LockMode held) {
  const auto fits = [&] {
    return rows_.size() + rows.size() <= kRowsMax && rows_.bytes() + rows.bytes() <= kBytesMax;
  };
  if (read_ts != read_ts_ || !fits()) clear();
  if (!fits()) return;
  read_ts_ = read_ts;
  for (size_t i = 0; i < rows.size(); ++i) {
    if (!rows.present(i) || rows.ts(i) > read_ts) continue;
    if (rows_.size() == 0) rows_.reserve(rows.size(), rows.bytes());
    exclusive_[rows_.size()] = held == range::LockMode::kExclusive;
    rows_.add(rows.key(i), rows.value(i), rows.ts(i));
  }
}

bool LockedRows::get(std::span<const Bytes> keys, Timestamp read_ts, range::LockMode wanted,
                     range::RowSet* out) const {
  if (read_ts != read_ts_ || keys.size() > rows_.size()) return false;
  std::array<uint8_t, kRowsMax> found{};
  size_t at = 0;  // they are mostly asked for in the same order
  for (size_t k = 0; k < keys.size(); ++k) {
    for (size_t tried = 1; rows_.key(at) != keys[k]; ++tried) {
      if (tried == rows_.size()) return false;
      if (++at == rows_.size()) at = 0;
    }
    if (wanted == range::LockMode::kExclusive && !exclusive_[at]) return false;
    found[k] = static_cast<uint8_t>(at);
  }
  out->clear();
  out->reserve(keys.size(), rows_.bytes());
  for (size_t k = 0; k < keys.size(); ++k)
    out->add(keys[k], rows_.value(found[k]), rows_.ts(found[k]));
  return true;
}

}  // namespace quorate::txn
