#include "sql/catalog/change_record.h"

#include "base/archive.h"
#include "range/keys.h"
#include "sql/catalog/reserved_tables.h"

namespace quorate::sql {
namespace {

void put_record_number(uint64_t number, Bytes* out) {
  for (; number >= 0x80; number >>= 7) out->push_back(static_cast<char>(number | 0x80));
  out->push_back(static_cast<char>(number));
}

void put_record_field(BytesView field, Bytes* out) {
  put_record_number(field.size(), out);
  out->append(field);
}

bool take_record_number(BytesView* in, uint64_t* number) {
  *number = 0;
  for (int shift = 0; shift < 64 && !in->empty(); shift += 7) {
    const auto byte = static_cast<uint8_t>(in->front());
    in->remove_prefix(1);
    *number |= uint64_t{byte & 0x7fu} << shift;
    if (byte < 0x80) return true;
  }
  return false;
}

bool take_record_field(BytesView* in, BytesView* field) {
  uint64_t size = 0;
  if (!take_record_number(in, &size) || size > in->size()) return false;
  *field = in->substr(0, size);
  in->remove_prefix(size);
  return true;
}

Status unreadable_record() { return corruption("a change record cannot be read"); }

}  // namespace

void append_record_head(const RecordHead& head, Bytes* out) { put_record_field(encode(head), out); }

void append_record_entry(const RecordEntry& entry, Bytes* out) {
  out->push_back(static_cast<char>(entry.kind));
  put_record_number(entry.number, out);
  for (const BytesView field : {entry.old_key, entry.old_value, entry.key, entry.value})
    put_record_field(field, out);
}

Result<RecordHead> take_record_head(BytesView* piece) {
  BytesView bytes;
  RecordHead head;
  if (!take_record_field(piece, &bytes) || !decode(bytes, head).ok() || head.format != 1)
    return unreadable_record();
  return head;
}

Result<std::optional<RecordEntry>> take_record_entry(BytesView* in) {
  if (in->empty()) return std::optional<RecordEntry>();
  if (BytesView("IUDTMS").find(in->front()) == BytesView::npos) return unreadable_record();
  RecordEntry entry{.kind = static_cast<RecordEntry::Kind>(in->front())};
  BytesView rest = in->substr(1);
  uint64_t number = 0;
  bool is_whole = take_record_number(&rest, &number);
  for (BytesView* field : {&entry.old_key, &entry.old_value, &entry.key, &entry.value})
    is_whole = is_whole && take_record_field(&rest, field);
  if (!is_whole) return std::optional<RecordEntry>();
  entry.number = static_cast<uint32_t>(number);
  *in = rest;
  return std::optional(entry);
}

void RecordReader::add(BytesView piece) {
  is_joined_ = !rest_.empty();
  rest_ = is_joined_ ? BytesView(joined_.append(piece)) : piece;
}

Result<std::optional<RecordEntry>> RecordReader::next() {
  ASSIGN_OR_RETURN(const std::optional<RecordEntry> entry, take_record_entry(&rest_));
  if (entry) return entry;
  if (is_joined_ && !rest_.empty())
    joined_.erase(0, joined_.size() - rest_.size());
  else
    Bytes(rest_).swap(joined_);
  rest_ = joined_;
  is_joined_ = true;
  return entry;
}

Bytes shared_record_home() { return range::keys::table_prefix(reserved_table::kChangeRecords); }

}  // namespace quorate::sql
