// A stored change record that is damaged. What could go wrong: a read past the end, or other entries where
// the record is cut into pieces.
#include "sql/catalog/change_record.h"

#include "tests/fuzz/fuzz_target.h"

namespace quorate::sql {

// Those before the first error, encoded again.
static Bytes entries_of_pieces(BytesView entries, size_t piece_bytes) {
  Bytes out;
  RecordReader reader;
  for (size_t at = 0; at < entries.size(); at += piece_bytes) {
    const Bytes piece(entries.substr(at, piece_bytes));
    for (reader.add(piece);;) {
      const Result<std::optional<RecordEntry>> entry = reader.next();
      if (!entry.ok()) return out;
      if (!*entry) break;
      append_record_entry(**entry, &out);
    }
  }
  return out;
}

FUZZ_TARGET(change_record) {
  BytesView entries = input;
  if (!take_record_head(&entries).ok()) return;
  CHECK(entries_of_pieces(entries, 7) == entries_of_pieces(entries, entries.size()));
}

FUZZ_SEEDS(change_record) {
  Bytes record;
  append_record_head({1, 2, 3, true, "origin", 4, 5, {TableId(6)}}, &record);
  append_record_entry({RecordEntry::Kind::kUpdate, 0, "old key", "old", "key", "value"}, &record);
  append_record_entry({RecordEntry::Kind::kTruncate, 3, {}, {}, {}, "oids"}, &record);
  return {record};
}

}  // namespace quorate::sql
