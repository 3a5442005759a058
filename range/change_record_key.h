// The keys of change records. Frozen: on disk.
//
//   home  ff fe  7f  database  node  time  transaction  piece
//
// A home is a table's prefix, or its section of an interleaved group, and ff fe takes the place of an
// index id. The database and the piece have 4 bytes, the node has 1, and the others have 8.
//
// A range deletes such a row at the timestamp after the one at which it writes it
// (safety: record-expires). So the row is there for change reads, and garbage collection removes it
// as soon as no protection needs that time. sql/catalog/change_record.h describes the values.
#pragma once

#include "range/keys.h"

namespace quorate::range::keys {

inline constexpr IndexId kChangeRecordIndex{0xfffe};

// What all keys of a database's records begin with. `home` is in the stored form, without the index.
Bytes change_records_prefix(BytesView home, uint32_t database);
// The pieces of a record follow each other, and so do the records that one node writes. Those can
// then get a range of their own, whose lease goes to that node.
Bytes change_record_key(BytesView prefix, NodeId node, Timestamp now, TxnId txn, uint32_t piece);

// These take a key in the stored form.
bool is_change_record(BytesView key);
uint32_t change_record_database(BytesView key);
uint32_t change_record_piece(BytesView key);
// Whether a sorted run that begins with this key can hold a change record.
bool may_precede_change_record(BytesView key);

}  // namespace quorate::range::keys
