// Writes the value of a primary entry. The bytes are drawn in row_codec.cc.
#pragma once

#include <array>
#include <vector>

#include "base/work_meter.h"
#include "range/row_view.h"
#include "sql/catalog/xmin.h"
#include "values/types/value_encoding.h"

namespace quorate::sql {

// The slots of a value, gathered first so that each is copied once.
class RowPieces {
 public:
  explicit RowPieces(size_t count) {
    if (count > small_.size()) large_.resize(count);
    next_ = first_ = large_.empty() ? small_.data() : large_.data();
  }
  RowPieces(const RowPieces&) = delete;

  // What is added must stay where it is until write().
  void add_null() { add({}, true); }
  void add(BytesView bytes) { add(bytes, false); }
  void add_number(Rep rep, Oid type, const Datum& v) {
    add({next_->number, encode_number(rep, type, v, next_->number)});
  }
  void add_reference(BytesView reference) {
    has_references_ = true;
    add(reference, true);
  }
  // Of another row. False if that is damaged.
  bool add_slot(const range::RowView& row, uint32_t slot) {
    BytesView bytes;
    if (!row.bytes(slot, &bytes)) return false;
    if (row.is_reference(slot))
      add_reference(bytes);
    else if (row.is_null(slot))
      add_null();
    else
      add(bytes);
    return true;
  }

  void write(Bytes& out) const {
    const auto n = static_cast<size_t>(next_ - first_);
    const uint8_t code = bytes_ <= 0xff ? 0 : bytes_ <= 0xffff ? 1 : 2;
    const size_t width = size_t{1} << code;
    out.clear();
    out.push_back(static_cast<char>(range::kRowFormat + code +
                                    (has_references_ ? range::kRowWithReferences : 0)));
    put_varint(n, out);
    const size_t nulls_at = out.size(), offsets_at = nulls_at + (n + 7) / 8;
    const size_t data_at = offsets_at + n * width;
    // The statement can pause while a large row is copied.
    const bool large = bytes_ > kCopyStepBytes;
    out.reserve(data_at + bytes_ + kXminBytes + sizeof(RowNote));
    out.resize(large ? data_at : data_at + bytes_);
    if (!large) count_work(bytes_);
    size_t end = 0;
    for (size_t slot = 0; slot < n; ++slot) {
      const Piece& piece = first_[slot];
      if (piece.has_null_bit)
        out[nulls_at + slot / 8] = static_cast<char>(out[nulls_at + slot / 8] | 1 << (slot % 8));
      if (large)
        append_counted({piece.data, piece.size}, &out);
      else if (piece.size > 0)
        std::memcpy(out.data() + data_at + end, piece.data, piece.size);
      end += piece.size;
      for (size_t i = 0; i < width; ++i)
        out[offsets_at + slot * width + i] = static_cast<char>(end >> (8 * i));
    }
  }

 private:
  struct Piece {
    const char* data;
    size_t size;
    char number[kNumberBytesMax];
    bool has_null_bit;
  };
  void add(BytesView bytes, bool has_null_bit) {
    next_->data = bytes.data();
    next_->has_null_bit = has_null_bit;
    next_++->size = bytes.size();
    bytes_ += bytes.size();
  }

  std::array<Piece, 32> small_;
  std::vector<Piece> large_;
  Piece *first_, *next_;
  size_t bytes_ = 0;
  bool has_references_ = false;
};

}  // namespace quorate::sql
