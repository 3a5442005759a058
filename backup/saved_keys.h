// Which keys an image holds. Frozen: in backups.
//
// Keys and values are as the store has them, so those of interleaved tables are in the stored form
// (11 ..., range/interleaving.h). An image has each key of these spans that has a row at its time:
//
//   catalog_store::head_key(), next_oid_key()   the second may be absent, or behind the descriptors
//   settings_copy_key()                         may be absent
//   catalog_store::descriptors_span()
//   saved_sequences()                           SequenceState only, and ahead of the image's time
//   saved_statistics()
//   saved_tables()                              also rows that the catalog does not name, but no
//                                               change record (range/change_record_key.h), and not all
//                                               dropped tables (dropped_tables.h)
//
// A sequence's row has the furthest value that it had between the image's time and the end of the
// scan (safety: sequence-ahead). A restore takes it as it is.
#pragma once

#include "range/keys.h"
#include "sql/catalog/catalog_store.h"
#include "sql/catalog/reserved_tables.h"
#include "sql/settings/server_defaults.h"

namespace quorate::backup {

inline KeySpan saved_sequences() {
  return KeySpan::prefix(range::keys::index_prefix(sql::reserved_table::kSequences, IndexId(1)));
}
inline KeySpan saved_statistics() {
  return KeySpan::prefix(range::keys::table_prefix(sql::reserved_table::kStatistics));
}
// All but the tables, ascending.
inline std::vector<KeySpan> saved_catalog() {
  return {KeySpan::point(sql::catalog_store::head_key()),
          KeySpan::point(sql::catalog_store::next_oid_key()),
          KeySpan::point(sql::settings_copy_key()),
          sql::catalog_store::descriptors_span(),
          saved_sequences(),
          saved_statistics()};
}
// Plain tables, then interleaved ones.
inline KeySpan saved_tables() {
  return {range::keys::table_prefix(range::keys::kFirstUserTable),
          Bytes(1, range::keys::kIndexFormPrefix)};
}

}  // namespace quorate::backup
