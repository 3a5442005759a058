#include "sql/catalog/large_value.h"

#include <openssl/evp.h>
#include <zstd.h>

#include "base/defect.h"
#include "base/ordered_encoding.h"
#include "base/work_meter.h"
#include "range/keys.h"
#include "range/row_view.h"
#include "sql/catalog/index_keys.h"
#include "sql/catalog/large_value_reader.h"
#include "sql/catalog/stored_names.h"
#include "values/types/json/jsonb_directory.h"
#include "values/types/user_type.h"

namespace quorate::sql {
namespace {

constexpr char kPlainPiece = 0x02, kCompressedPiece = 0x03;
constexpr size_t kValueSizeBytes = 4, kPieceStampBytes = 8;
// It finds repetitions only, so that a read costs little more than a copy.
constexpr int kPieceCompressionLevel = -1;

template <auto kFree>
struct FreeWith {
  void operator()(auto* context) const { kFree(context); }
};

ZSTD_CCtx* piece_compressor() {
  thread_local const std::unique_ptr<ZSTD_CCtx, FreeWith<ZSTD_freeCCtx>> context(ZSTD_createCCtx());
  CHECK(context != nullptr);
  return context.get();
}

ZSTD_DCtx* piece_decompressor() {
  thread_local const std::unique_ptr<ZSTD_DCtx, FreeWith<ZSTD_freeDCtx>> context(ZSTD_createDCtx());
  CHECK(context != nullptr);
  return context.get();
}

Status damaged_piece() { return corruption("a piece of a large value is missing or damaged"); }

}  // namespace

bool may_be_large(Oid type) {
  type = stored_as(type);
  return !is_user_type(type) && type_info(type).rep == Rep::kBytes && !is_row_type(type) &&
         !holds_object_ids(type);
}

Bytes large_values_prefix(const TableDescriptor& table) {
  return in_other_index(primary_prefix(table), kLargeValuePieces);
}

// --- LargeValueRef ---

LargeValueRef LargeValueRef::of(BytesView value) {
  const std::unique_ptr<EVP_MD_CTX, FreeWith<EVP_MD_CTX_free>> hash(EVP_MD_CTX_new());
  CHECK(hash != nullptr && EVP_DigestInit_ex(hash.get(), EVP_sha256(), nullptr) == 1);
  for (size_t at = 0; at < value.size(); at += kPieceBytes) {
    const BytesView piece = value.substr(at, kPieceBytes);
    CHECK(EVP_DigestUpdate(hash.get(), piece.data(), piece.size()) == 1);
    count_work(piece.size());
  }
  unsigned char digest[EVP_MAX_MD_SIZE];
  CHECK(EVP_DigestFinal_ex(hash.get(), digest, nullptr) == 1);
  Bytes size;
  put_ordered_u32(static_cast<uint32_t>(value.size()), size);
  LargeValueRef ref;
  size.copy(ref.bytes_.data(), kValueSizeBytes);
  std::memcpy(ref.bytes_.data() + kValueSizeBytes, digest, ref.bytes_.size() - kValueSizeBytes);
  return ref;
}

bool LargeValueRef::parse(BytesView stored) {
  if (stored.size() != bytes_.size()) return false;
  stored.copy(bytes_.data(), bytes_.size());
  return size() > 0 && size() <= limits::kValueBytesMax;
}

size_t LargeValueRef::size() const {
  BytesView in = stored();
  uint32_t size = 0;
  take_ordered_u32(in, size);
  return size;
}

BytesView LargeValueRef::stamp() const {
  return stored().substr(kValueSizeBytes, kPieceStampBytes);
}

// A piece is compressed only if that saves an eighth.
Bytes LargeValueRef::make_piece(BytesView value, uint32_t number) const {
  const BytesView part = value.substr(number * kPieceBytes, kPieceBytes);
  count_work(4 * part.size());
  Bytes out = kCompressedPiece + Bytes(stamp());
  const size_t head = out.size();
  out.resize(head + part.size());
  const size_t compressed =
      ZSTD_compressCCtx(piece_compressor(), out.data() + head, part.size() - part.size() / 8,
                        part.data(), part.size(), kPieceCompressionLevel);
  if (ZSTD_isError(compressed) == 0) {
    out.resize(head + compressed);
  } else {
    out.front() = kPlainPiece;
    part.copy(out.data() + head, part.size());
  }
  return out;
}

Status LargeValueRef::append_piece(BytesView piece, uint32_t number, Bytes* out) const {
  const size_t wanted = std::min(kPieceBytes, size() - number * kPieceBytes);
  count_work(wanted);
  if (piece.empty() || !piece.substr(1).starts_with(stamp())) return damaged_piece();
  const BytesView body = piece.substr(1 + kPieceStampBytes);
  if (piece.front() == kPlainPiece && body.size() == wanted) {
    out->append(body);
    return {};
  }
  if (piece.front() != kCompressedPiece) return damaged_piece();
  out->resize(out->size() + wanted);
  const size_t got = ZSTD_decompressDCtx(piece_decompressor(), out->data() + out->size() - wanted,
                                         wanted, body.data(), body.size());
  return got == wanted ? Status() : damaged_piece();
}

// --- PieceKey ---

std::optional<PieceKey> PieceKey::parse(BytesView key, IndexId primary) {
  if (key.size() < range::keys::index_prefix(TableId(), primary).size() + kSuffixBytes) return {};
  PieceKey out{in_other_index(key.substr(0, key.size() - kSuffixBytes), primary)};
  BytesView suffix = key.substr(out.row_key.size());
  out.slot = static_cast<uint8_t>(suffix[0]) * 256u + static_cast<uint8_t>(suffix[1]);
  suffix.remove_prefix(2);
  take_ordered_u32(suffix, out.number);
  return out;
}

Bytes PieceKey::encode() const {
  Bytes key = in_other_index(row_key, kLargeValuePieces);
  key.push_back(static_cast<char>(slot >> 8));
  key.push_back(static_cast<char>(slot));
  put_ordered_u32(number, key);
  return key;
}

// --- LargeValue ---

Datum LargeValue::bare(BytesView row_key, uint32_t slot, LargeValueRef ref, bool is_jsonb) {
  return Datum::of_deferred(std::unique_ptr<Deferred>(new LargeValue(row_key, slot, ref, is_jsonb)),
                            ref.size());
}

LargeValue::~LargeValue() {
  if (reader_ != nullptr) reader_->forget(this);
}

bool LargeValue::equals(const Datum& other) {
  const LargeValue* const large = in(other);
  if (large != nullptr && large->ref_ == ref_) return true;
  if (large != nullptr && !is_jsonb_) return false;
  // The hash of a jsonb value covers its directory, which only one of the two may have.
  if (is_loaded() || large != nullptr || (is_jsonb_ && other.annex().empty()))
    return bytes() == other.as_bytes();
  const BytesView stored(other.as_bytes().data(), other.as_bytes().size() + other.annex().size());
  if (stored.size() == ref_.size()) return LargeValueRef::of(stored) == ref_;
  return is_jsonb_ && other.as_bytes().size() == ref_.size() && bytes() == other.as_bytes();
}

Status LargeValue::set_content(BytesView stored) {
  Datum content = Datum::view(stored);
  if (is_jsonb_ && !decode_stored_jsonb(stored, &content)) return damaged_piece();
  value_ = content.own();
  if (reader_ != nullptr) reader_->forget(this);
  return {};
}

LargeValueReader& LargeValue::reader() const {
  if (reader_ == nullptr) throw Refusal(internal_error("a large value has no reader"));
  return *reader_;
}

void LargeValue::load() { reader().load_now(this); }

Datum LargeValue::part(size_t offset, size_t size) {
  offset = std::min(offset, ref_.size());
  size = std::min(size, ref_.size() - offset);
  if (is_loaded() || is_jsonb_ || 2 * size > ref_.size())
    return Datum::of_bytes(bytes().substr(std::min(offset, bytes().size()), size));
  return reader().read_part(this, offset, size);
}

size_t referenced_bytes(const range::RowSet& rows) {
  size_t bytes = 0;
  for (size_t i = 0; i < rows.size(); ++i) {
    if (!rows.present(i)) continue;
    range::for_each_reference(rows.value(i), [&bytes](uint32_t, BytesView stored) {
      if (LargeValueRef ref; ref.parse(stored)) bytes += ref.size();
    });
  }
  return bytes;
}

}  // namespace quorate::sql
