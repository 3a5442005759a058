// A large value lies under keys of its own, and its row has a reference to it in its place
// (docs/decisions/0134-large-values.md). Frozen: on disk.
//
//   reference    the value's size in 4 bytes, big-endian, then the first 16 bytes of its SHA-256
//   piece's key  the row's key under the index id kLargeValuePieces, the slot in 2 bytes, and the
//                piece's number in 4
//   piece        02 and up to kPieceBytes of the value, or 03 and one zstd frame of them. The first
//                8 bytes of the hash stand between the two.
//
// Pieces are written and removed in the transaction that writes their row (safety: large-values).
#pragma once

#include <array>
#include <list>

#include "base/feature.h"
#include "sql/catalog/descriptor.h"
#include "txn/transaction.h"

namespace quorate::sql {

inline constexpr Feature kLargeValues{Version::kFifthRelease,
                                      "a large value under keys of its own"};

// Smaller values stay in their rows.
inline constexpr size_t kLargeValueBytes = 4096;

// False for types that can hold OIDs, which a restore has to change inside the row.
bool may_be_large(Oid type);
// What the keys of all pieces of the table begin with.
Bytes large_values_prefix(const TableDescriptor& table);

struct LargeValueRef {
  static constexpr size_t kPieceBytes = 32u << 10;

  static LargeValueRef of(BytesView value);
  // False: these bytes are none.
  bool parse(BytesView stored);
  BytesView stored() const { return {bytes_.data(), bytes_.size()}; }

  size_t size() const;
  uint32_t pieces() const {
    return static_cast<uint32_t>((size() + kPieceBytes - 1) / kPieceBytes);
  }
  Bytes make_piece(BytesView value, uint32_t number) const;
  // kCorruption unless `piece` is that piece of this value.
  Status append_piece(BytesView piece, uint32_t number, Bytes* out) const;

  friend bool operator==(const LargeValueRef&, const LargeValueRef&) = default;

 private:
  BytesView stamp() const;
  std::array<char, 20> bytes_{};
};

struct PieceKey {
  static constexpr size_t kSuffixBytes = 6;

  // `key` is in the index form. None: it is too short.
  static std::optional<PieceKey> parse(BytesView key, IndexId primary);
  Bytes encode() const;

  Bytes row_key;
  uint32_t slot = 0, number = 0;
};

class LargeValueReader;  // large_value_reader.h

// What RowCodec::decode_primary() gives for a reference. Its bytes can be had only after a reader has
// adopted or loaded it. Until then it is *bare*, and RowCodec::encode_primary() writes the reference.
class LargeValue final : public Datum::Deferred {
 public:
  static Datum bare(BytesView row_key, uint32_t slot, LargeValueRef ref, bool is_jsonb);
  // Null: the Datum is an ordinary one.
  static LargeValue* in(const Datum& value) { return static_cast<LargeValue*>(value.deferred()); }
  ~LargeValue() override;

  const LargeValueRef& ref() const { return ref_; }
  bool is_bare() const { return reader_ == nullptr && !is_loaded(); }
  bool belongs_to(BytesView row_key, uint32_t slot) const {
    return row_key == row_key_ && slot == slot_;
  }
  Datum as_bare() const { return bare(row_key_, slot_, ref_, is_jsonb_); }
  Bytes key_of_piece(uint32_t number) const { return PieceKey{row_key_, slot_, number}.encode(); }
  // Whether the two are stored alike. Mostly the hash tells, and nothing is loaded.
  bool equals(const Datum& other);

  // Makes it loaded.
  Status set_content(BytesView stored);
  Datum part(size_t offset, size_t size) override;

 private:
  friend class LargeValueReader;
  LargeValue(BytesView row_key, uint32_t slot, LargeValueRef ref, bool is_jsonb)
      : row_key_(row_key), slot_(slot), ref_(ref), is_jsonb_(is_jsonb) {}
  void load() override;
  LargeValueReader& reader() const;

  const Bytes row_key_;
  const uint32_t slot_;
  const LargeValueRef ref_;
  const bool is_jsonb_;
  // While a reader has it and it is not loaded:
  LargeValueReader* reader_ = nullptr;
  std::list<LargeValue*>::iterator place_;
  uint64_t serial_ = 0;
  txn::ReadMoment moment_;
};

// The size of all values that the rows refer to.
size_t referenced_bytes(const range::RowSet& rows);

}  // namespace quorate::sql
