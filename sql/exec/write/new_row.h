// A row on its way into a table, with the entries that it will have in the table's indexes.
#pragma once

#include <optional>
#include <span>
#include <vector>

#include "base/bytes.h"
#include "sql/plan/plan.h"

namespace quorate::sql {

struct IndexEntry {
  size_t index = 0;
  Bytes key, value;
  bool probed = false;  // of a unique index, all columns given: must not exist yet
  // UniqueKeys::probe() gives the rest.
  bool present = false;
  Timestamp base;
  Bytes owner;       // the primary key of the row that has this key of a secondary index
  Bytes locked_row;  // the value of the row that has this key, if that row has been locked
  Timestamp locked_version;

  const Bytes& key_of_taker() const { return index == 0 ? key : owner; }
};

struct NewRow {
  std::vector<Datum> values;  // the codec's row: all columns, then the hidden row id
  std::vector<IndexEntry> entries;
  bool may_move = true;  // to another partition
  std::optional<size_t> conflict() const {
    for (size_t i = 0; i < entries.size(); ++i) {
      if (entries[i].present) return i;
    }
    return std::nullopt;
  }
};

struct KeyedRow {
  BytesView key;  // the primary one; empty: no row
  std::span<const Datum> values;
};

}  // namespace quorate::sql
