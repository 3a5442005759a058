#include "sql/catalog/large_value_writer.h"

#include <deque>

#include "base/mark.h"
#include "sql/catalog/row_pieces.h"

namespace quorate::sql {

bool LargeValueWriter::has_large_slot(BytesView value) {
  range::RowView row;
  if (value.size() < kLargeValueBytes || !row.parse(value)) return false;
  for (uint32_t slot = 0; slot < row.count; ++slot)
    if (BytesView bytes; row.bytes(slot, &bytes) && bytes.size() >= kLargeValueBytes) return true;
  return false;
}

bool LargeValueWriter::takes_out(BytesView key, uint32_t slot, BytesView bytes) const {
  return bytes.size() >= kLargeValueBytes &&
         key.size() + PieceKey::kSuffixBytes <= limits::kKeyBytesMax &&
         may_be_large(codec_.table().columns[codec_.stored_positions()[slot]].type.oid);
}

Result<BytesView> LargeValueWriter::store_pieces(txn::Transaction* txn, const txn::Client& client,
                                                 BytesView key, BytesView value, Row kind) {
  range::RowView row;
  CHECK(row.parse(value) && (kind == Row::kUpdated || !row.has_references));
  RowPieces slots(row.count);
  std::deque<LargeValueRef> written;
  PieceCounts counts;
  for (uint32_t slot = 0; slot < row.count; ++slot) {
    BytesView bytes;
    CHECK(row.bytes(slot, &bytes));
    if (!takes_out(key, slot, bytes) || !client.active(kLargeValues)) {
      if (LargeValueRef kept; row.is_reference(slot) && kept.parse(bytes))
        counts[slot] = kept.pieces();
      slots.add_slot(row, slot);
      continue;
    }
    MARK("sql: a large value is written in pieces");
    const LargeValueRef& ref = written.emplace_back(LargeValueRef::of(bytes));
    slots.add_reference(ref.stored());
    counts[slot] = ref.pieces();
    for (PieceKey piece{Bytes(key), slot}; piece.number < ref.pieces(); ++piece.number) {
      const Bytes content = ref.make_piece(bytes, piece.number);
      RETURN_IF_ERROR(kind == Row::kLoaded
                          ? txn->load(piece.encode(), content, false)
                          : txn->put(piece.encode(), content, range::kAllColumns, std::nullopt));
    }
  }
  if (kind == Row::kUpdated)
    RETURN_IF_ERROR(remove_pieces(txn, client, key, counts));
  else
    txn->replaced.take(key);  // of a row that has been removed, and its pieces with it
  if (written.empty()) return value;
  slots.write(stored_);
  stored_.append(behind_columns(value));
  return BytesView(stored_);
}

Status LargeValueWriter::remove_pieces(txn::Transaction* txn, const txn::Client& client,
                                       BytesView key, const PieceCounts& staying) {
  PieceCounts old;
  for (const auto& [slot, stored] : txn->replaced.take(key))
    if (LargeValueRef ref; ref.parse(stored)) old[slot] = std::max(old[slot], ref.pieces());
  for (const auto& [slot, count] : old) {
    const auto stays = staying.find(slot);
    PieceKey piece{Bytes(key), slot, stays != staying.end() ? stays->second : 0};
    if (client.planted.has<"pieces_left_behind">()) ++piece.number;
    for (; piece.number < count; ++piece.number)
      RETURN_IF_ERROR(txn->remove(piece.encode(), std::nullopt));
  }
  return {};
}

}  // namespace quorate::sql
