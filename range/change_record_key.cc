#include "range/change_record_key.h"

#include "base/ordered_encoding.h"
#include "range/interleaving.h"

namespace quorate::range::keys {
namespace {

// The index id, and a byte that no encoded column begins with.
constexpr BytesView kRecordKeyMark("\xff\xfe\x7f", 3);
constexpr size_t kRecordKeyTailBytes = kRecordKeyMark.size() + 4 + 1 + 8 + 8 + 4;

}  // namespace

Bytes change_records_prefix(BytesView home, uint32_t database) {
  Bytes prefix(home);
  prefix += kRecordKeyMark;
  put_ordered_u32(database, prefix);
  return prefix;
}

Bytes change_record_key(BytesView prefix, NodeId node, Timestamp now, TxnId txn, uint32_t piece) {
  Bytes key(prefix);
  put_ordered_u8(static_cast<uint8_t>(node.value), key);
  put_ordered_u64(now.packed, key);
  put_ordered_u64(txn.high, key);
  put_ordered_u32(piece, key);
  return key;
}

bool is_change_record(BytesView key) {
  if (key.size() <= kRecordKeyTailBytes) return false;
  const size_t home = key.size() - kRecordKeyTailBytes;
  if (!key.substr(home).starts_with(kRecordKeyMark)) return false;
  if (key[0] == kTablePrefix) return home == 1 + sizeof(uint32_t);
  const size_t section = key[0] == kInterleavedPrefix ? through_prefix(key).size() : 0;
  return section != 0 && home == section + sizeof(uint32_t);
}

uint32_t change_record_database(BytesView key) {
  key.remove_prefix(key.size() - kRecordKeyTailBytes + kRecordKeyMark.size());
  uint32_t database = 0;
  return take_ordered_u32(key, database) ? database : 0;
}

uint32_t change_record_piece(BytesView key) {
  key.remove_prefix(key.size() - sizeof(uint32_t));
  uint32_t piece = 0;
  return take_ordered_u32(key, piece) ? piece : 0;
}

// A run holds one index of a plain table, or any rows of interleaved ones.
bool may_precede_change_record(BytesView key) {
  return key.starts_with(kInterleavedPrefix) || is_change_record(key);
}

}  // namespace quorate::range::keys
