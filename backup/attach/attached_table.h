// Translates between the keys and values of an attached table and those of its backup.
//
// Both sort alike. The backup's keys are in the index form here (range/interleaving.h).
#pragma once

#include "backup/attach/source.h"
#include "backup/restore/renumbered_rows.h"
#include "sql/catalog/catalog_data.h"

namespace quorate::backup {

class AttachedTable {
 public:
  // `source`: an encoded AttachedSource.
  static Result<std::shared_ptr<const AttachedTable>> open(TableId storage, BytesView source);

  const AttachedMoment& moment() const { return source_.moment; }
  // XX000 unless it lies within one of the table's indexes.
  Result<Bytes> saved_key(BytesView key) const;
  Result<KeySpan> saved_span(const KeySpan& span) const;
  // Adds an entry of the backup, as the attached table has it. 53200 if there is no room.
  Status add_entry(BytesView saved_key, BytesView saved_value, range::RowSet* out) const;

 private:
  struct KeyColumn {
    sql::IndexColumn column;  // with its type here
    bool holds_numbers = false;
  };
  struct Index {
    Bytes prefix, saved_prefix;
    std::vector<KeyColumn> columns;  // up to the last one that holds numbers
  };

  void add_index(TableId storage, const sql::IndexDescriptor& index);
  Result<const Index*> index_of(BytesView key, Bytes Index::* prefix) const;
  bool renumber_key(const Index& index, BytesView columns, Bytes* out) const;
  Bytes saved_bound(const Index& index, BytesView key) const;

  AttachedSource source_;
  std::vector<Index> indexes_;
  // Only where types have other OIDs here:
  sql::CatalogData types_;
  Renumbering back_;
  std::optional<RenumberedRows> rows_;
};

}  // namespace quorate::backup
