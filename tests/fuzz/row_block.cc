// Any bytes are read as a block of rows. What could go wrong: a damaged block leads a read outside
// its bytes or overruns a key's buffer, or its rows do not come back from a block that is made of them.
#include "storage/lmdb/row_block.h"

#include <deque>

#include "tests/fuzz/fuzz_target.h"

namespace quorate::storage {

// The input is the size of the record's key, the key, and the value.
FUZZ_TARGET(row_block) {
  if (input.empty()) return;
  const Bytes key(input.substr(1, static_cast<unsigned char>(input[0])));
  const Bytes value(input.substr(1 + key.size()));
  if (!RowBlock::is_block({key, value})) return;
  RowBlock block({key, value});
  std::deque<Bytes> keys;
  std::vector<StoredRecord> rows;
  for (size_t i = 0; i < block.size(); ++i) {
    RowBlock::KeyBuffer buffer;
    const StoredRecord row = block.row(i, buffer);
    rows.push_back({keys.emplace_back(row.key), row.value});
    CHECK(block.lower_bound(row.key) <= block.size());
    (void)block.find(row.key);
  }
  if (block.is_damaged()) return;
  rows.resize(RowBlock::fitting_rows(rows, RowBlock::kBytesMax));
  if (rows.empty()) return;
  Bytes written;
  RowBlock::encode(rows, written);
  RowBlock again({rows.back().key, written});
  CHECK(again.size() == rows.size());
  for (size_t i = 0; i < rows.size(); ++i) {
    RowBlock::KeyBuffer buffer;
    const StoredRecord row = again.row(i, buffer);
    CHECK(!again.is_damaged() && row.key == rows[i].key && row.value == rows[i].value);
  }
}

FUZZ_SEEDS(row_block) {
  const StoredRecord rows[] = {{"dab", "one"}, {"dabc", ""}, {"dad", "three"}, {"daz", "4"}};
  Bytes whole = "\3daz";
  RowBlock::encode(rows, whole);
  std::vector<Bytes> out{whole};
  for (size_t bit = 0; bit < 8 * whole.size(); ++bit)
    out.emplace_back(whole)[bit / 8] ^= static_cast<char>(1 << bit % 8);
  return out;
}

}  // namespace quorate::storage
