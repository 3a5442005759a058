#include "sql/services/large_objects/store.h"

#include <numeric>

#include "base/work_meter.h"
#include "range/keys.h"
#include "runtime/fiber.h"
#include "sql/catalog/role.h"

namespace quorate::sql::large_objects {
namespace {

using Column = LargeObjectTables::ObjectColumn;
using runtime::Fiber;

Bytes key_of_numbers(const RowCodec& codec, std::initializer_list<int64_t> numbers) {
  std::vector<Datum> values;
  for (int64_t n : numbers) values.push_back(Datum::of_int(n));
  Bytes key;
  const Status encoded = codec.encode_prefix(0, values, &key);
  CHECK(encoded.ok());
  return key;
}

KeySpan all_rows_of(const RowCodec& codec) {
  return KeySpan::prefix(
      range::keys::index_prefix(codec.table().storage, codec.table().indexes[0].id));
}

// Its values are views of the entry.
Result<std::vector<Datum>> decode_whole_row(const RowCodec& codec, BytesView key, BytesView value) {
  std::vector<uint32_t> all(codec.row_width());
  std::iota(all.begin(), all.end(), 0u);
  std::vector<Datum> row(all.size());
  RETURN_IF_ERROR(codec.decode_primary(key, value, all, row));
  return row;
}

Status put_whole_row(txn::Transaction* txn, const RowCodec& codec, std::span<const Datum> row,
                     std::optional<Timestamp> base) {
  Bytes key, value;
  RETURN_IF_ERROR(codec.encode_primary(row, &key, &value));
  return txn->put(key, value, range::kAllColumns, base);
}

}  // namespace

Store::Store(txn::Transaction* txn, const LargeObjectTables& tables, CatalogPtr roles)
    : txn_(txn),
      objects_(RowCodec::create(tables.objects)),
      pages_(RowCodec::create(tables.pages)),
      comments_(RowCodec::create(tables.comments)),
      roles_(std::move(roles)) {}

Status Store::scan(const RowCodec& codec, KeySpan span, bool keys_only, const Visitor& visit) {
  while (!span.empty()) {
    txn::ScanOptions options;
    options.span = span;
    options.keys_only = keys_only;
    ASSIGN_OR_RETURN(const range::RowSet rows, Fiber::wait(txn_->scan(std::move(options), &span)));
    for (size_t i = 0; i < rows.size(); ++i) {
      count_work(kItemWork);
      std::vector<Datum> row;
      if (!keys_only) {
        ASSIGN_OR_RETURN(row, decode_whole_row(codec, rows.key(i), rows.value(i)));
      }
      RETURN_IF_ERROR(visit(rows.key(i), row));
    }
  }
  return {};
}

// Writes that exceed the transaction's memory go to their ranges.
Status Store::relieve() { return txn_->needs_relief() ? Fiber::wait(txn_->relieve()) : Status(); }

// --- objects ---

Header Store::header_of(std::span<const Datum> row) const {
  Header out;
  out.oid = static_cast<Oid>(row[Column::kOid].as_int());
  out.ownership = large_object_ownership(row.subspan(Column::kOwner), [this](Oid role) {
    return find_role(*roles_, role) != nullptr;
  });
  out.size = row[Column::kSize].as_int();
  out.stamp = row[Column::kStamp].as_int();
  out.exists = true;
  return out;
}

Result<Header> Store::get(Oid oid, txn::ReadOptions options) {
  std::vector<Bytes> keys(1, key_of_numbers(*objects_, {oid}));
  ASSIGN_OR_RETURN(const range::RowSet rows, Fiber::wait(txn_->get(std::move(keys), options)));
  Header out;
  out.oid = oid;
  if (rows.present(0)) {
    ASSIGN_OR_RETURN(const auto row, decode_whole_row(*objects_, rows.key(0), rows.value(0)));
    out = header_of(row);
  }
  out.version = rows.ts(0);
  return out;
}

Result<Header> Store::find(Oid oid) { return get(oid, {}); }

Result<Header> Store::lock(Oid oid) { return get(oid, {.lock = txn::LockMode::kExclusive}); }

Status Store::for_each(const std::function<Status(const Header&)>& visit) {
  return scan(*objects_, all_rows_of(*objects_), false,
              [&](BytesView, std::span<const Datum> row) { return visit(header_of(row)); });
}

Status Store::put(const Header& object) {
  std::vector<Datum> row(Column::kWidth);
  row[Column::kOid] = Datum::of_int(object.oid);
  put_large_object_ownership(object.ownership, std::span(row).subspan(Column::kOwner));
  row[Column::kSize] = Datum::of_int(object.size);
  row[Column::kStamp] = Datum::of_int(object.stamp);
  RETURN_IF_ERROR(put_whole_row(txn_, *objects_, row, object.version));
  return relieve();
}

Status Store::remove(const Header& object) {
  RETURN_IF_ERROR(txn_->remove(key_of_numbers(*objects_, {object.oid}), object.version));
  RETURN_IF_ERROR(set_comment(object.oid, ""));
  return remove_pages(object.oid, 0);
}

// --- pages ---

KeySpan Store::pages(Oid oid, int64_t first, int64_t last) const {
  return {key_of_numbers(*pages_, {oid, first}),
          prefix_successor(key_of_numbers(*pages_, {oid, last}))};
}

Result<Bytes> Store::read(Oid oid, int64_t offset, int64_t length) {
  Bytes out(static_cast<size_t>(length), '\0');
  if (length == 0) return out;
  const int64_t end = offset + length;
  const auto copy = [&](BytesView, std::span<const Datum> row) {
    const int64_t start = row[1].as_int() * kLargeObjectPageBytes;
    const BytesView data = row[2].as_bytes();
    const int64_t from = std::max(start, offset), to = std::min(start + std::ssize(data), end);
    if (from < to)
      std::copy_n(data.begin() + (from - start), to - from, out.begin() + (from - offset));
    return Status();
  };
  RETURN_IF_ERROR(
      scan(*pages_, pages(oid, offset / kLargeObjectPageBytes, (end - 1) / kLargeObjectPageBytes),
           false, copy));
  return out;
}

Result<Bytes> Store::stored_page(const Header& object, int64_t page) {
  Bytes out;
  if (page * kLargeObjectPageBytes >= object.size) return out;
  const auto keep = [&out](BytesView, std::span<const Datum> row) {
    out = row[2].as_bytes();
    return Status();
  };
  RETURN_IF_ERROR(scan(*pages_, pages(object.oid, page, page), false, keep));
  return out;
}

Status Store::put_page(Oid oid, int64_t page, BytesView data) {
  const Datum row[] = {Datum::of_int(oid), Datum::of_int(page), Datum::of_bytes(data)};
  RETURN_IF_ERROR(put_whole_row(txn_, *pages_, row, std::nullopt));
  return relieve();
}

Status Store::remove_pages(Oid oid, int64_t first) {
  return scan(*pages_, pages(oid, first, INT32_MAX), true,
              [this](BytesView key, std::span<const Datum>) {
                RETURN_IF_ERROR(txn_->remove(key, std::nullopt));
                return relieve();
              });
}

Status Store::write(Header object, int64_t offset, BytesView data) {
  if (data.empty()) return {};
  const int64_t end = offset + std::ssize(data);
  while (!data.empty()) {
    const int64_t page = offset / kLargeObjectPageBytes;
    const auto within = static_cast<size_t>(offset % kLargeObjectPageBytes);
    const BytesView part = data.substr(0, kLargeObjectPageBytes - within);
    Bytes bytes;
    if (std::ssize(part) < kLargeObjectPageBytes) {
      ASSIGN_OR_RETURN(bytes, stored_page(object, page));
    }
    bytes.resize(std::max(bytes.size(), within + part.size()));
    bytes.replace(within, part.size(), part);
    RETURN_IF_ERROR(put_page(object.oid, page, bytes));
    offset += std::ssize(part);
    data.remove_prefix(part.size());
  }
  object.size = std::max(object.size, end);
  return put(object);
}

// As in PostgreSQL, the page in which the object ends is always stored, even if it is empty.
Status Store::truncate(Header object, int64_t size) {
  const int64_t last = size / kLargeObjectPageBytes;
  ASSIGN_OR_RETURN(Bytes bytes, stored_page(object, last));
  bytes.resize(static_cast<size_t>(size % kLargeObjectPageBytes));
  if (last < INT32_MAX) RETURN_IF_ERROR(remove_pages(object.oid, last + 1));
  RETURN_IF_ERROR(put_page(object.oid, last, bytes));
  object.size = size;
  return put(object);
}

// --- comments ---

Status Store::set_comment(Oid oid, std::string_view text) {
  if (text.empty()) return txn_->remove(key_of_numbers(*comments_, {oid}), std::nullopt);
  const Datum row[] = {Datum::of_int(oid), Datum::of_bytes(text)};
  return put_whole_row(txn_, *comments_, row, std::nullopt);
}

Result<std::vector<std::pair<Oid, std::string>>> Store::comments(std::optional<Oid> oid) {
  std::vector<std::pair<Oid, std::string>> out;
  const auto add = [&out](BytesView, std::span<const Datum> row) {
    out.emplace_back(static_cast<Oid>(row[0].as_int()), row[1].as_bytes());
    return Status();
  };
  RETURN_IF_ERROR(
      scan(*comments_,
           oid ? KeySpan::prefix(key_of_numbers(*comments_, {*oid})) : all_rows_of(*comments_),
           false, add));
  return out;
}

}  // namespace quorate::sql::large_objects
