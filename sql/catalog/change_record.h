// The change record: what a transaction has done to published tables, in the order in which it did
// it (docs/decisions/0090-change-records.md). The transaction commits it with its rows, as one or more
// pieces (range/change_record_key.h). Frozen: on disk.
//
//   record   sized head, then entries. It is cut into pieces anywhere behind the head.
//   entry    its kind in one byte, a varint, and four sized fields
//   sized    a varint, and that many bytes
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "base/ids.h"
#include "values/types/type.h"

namespace quorate::sql {

// The lock by which a change of publications waits for commits that are under way (safety:
// published-as-changed). It is the OID of pg_publication.
inline constexpr Oid kPublicationsLock = 6104;

// A table that was published after the transaction had begun to write it. The entries have only the
// later changes, and the earlier ones are not published.
struct LateTable {
  Oid oid = 0;
  TableId storage;    // at the commit
  uint32_t xmin = 0;  // of the transaction's rows
  template <class A>
  void serialize(A& a) {
    a(oid, storage, xmin);
  }
};

struct RecordHead {
  uint8_t format = 1;
  uint32_t xid = 0;  // the lower half of its pg_current_xact_id(), or else the xmin of its rows
  uint64_t entries = 0;
  bool transactional = true;  // false: one message that was committed by itself
  std::string origin;         // empty: none
  uint64_t origin_lsn = 0;
  int64_t origin_time = 0;  // in microseconds since 2000-01-01; 0: not given
  // Storage that the transaction has given to tables, and whose rows the entries account for.
  std::vector<TableId> new_storage;
  std::vector<LateTable> late = {};
  template <class A>
  void serialize(A& a) {
    a(format, xid, entries, transactional, origin, origin_lsn, origin_time, new_storage, late);
  }
};

struct RecordEntry {
  enum class Kind : char {
    // Primary entries, with keys in the index form. `old_value` is empty if the key identifies the
    // row, and an update's `old_key` is empty if the key has not changed.
    kInsert = 'I',
    kUpdate = 'U',
    kDelete = 'D',
    kTruncate = 'T',  // `value` has the OIDs, of 4 bytes each, and `number` has the options
    kMessage = 'M',   // `key` is its prefix, and `value` is its content
    // A definition that holds for the entries behind it: one of the transaction's own schema changes,
    // or one that others have replaced before the commit. `number` is an OID, and `value` is its
    // descriptor, or empty if the object was dropped.
    kDescriptor = 'S',
  };
  static constexpr uint32_t kCascade = 1, kRestartIdentity = 2;

  Kind kind = Kind::kInsert;
  uint32_t number = 0;
  BytesView old_key = {}, old_value = {}, key = {}, value = {};
};

void append_record_head(const RecordHead& head, Bytes* out);
void append_record_entry(const RecordEntry& entry, Bytes* out);

// Takes the head off a record's first piece.
Result<RecordHead> take_record_head(BytesView* piece);
// Takes an entry off `in`. None, with `in` unchanged, if it holds no whole one.
Result<std::optional<RecordEntry>> take_record_entry(BytesView* in);

// Puts the entries of a record together from its pieces.
class RecordReader {
 public:
  // The piece comes without the head, and must stay valid until next() gives none.
  void add(BytesView piece);
  // Valid until the next call. None: the next piece is needed.
  Result<std::optional<RecordEntry>> next();
  bool ends_within_entry() const { return !rest_.empty(); }

 private:
  BytesView rest_;
  Bytes joined_;  // holds `rest_` where an entry crosses the end of a piece
  bool is_joined_ = false;
};

// The home of a database's records that have no better one.
Bytes shared_record_home();

}  // namespace quorate::sql
