// What has changed between two positions, in the order in which it is sent: by timestamp, rank and key.
//
//   versions of the catalog ──► their tables' versions, by key ──► each with the one before ──► sort
//
// What exceeds its share of memory stands in temporary files.
#pragma once

#include <deque>
#include <set>

#include "replication/decode/decoder.h"
#include "replication/send/history.h"
#include "sql/exec/row_sorter.h"

namespace quorate::replication {

// The primary indexes that a feed reads.
class IndexSet {
 public:
  void add(const std::vector<sql::TablePtr>& tables);
  bool contains(BytesView stored_key) const;
  // Few, since each costs a request. So they may hold other keys too.
  std::vector<KeySpan> spans() const;

 private:
  std::set<Bytes, std::less<>> prefixes_;
};

class ChangeWindow {
 public:
  struct Entry {
    Timestamp at;
    std::optional<StoredChange> change;  // none: a version of the catalog, before that time's rows
  };

  ChangeWindow(const History& history, sql::ExecContext& exec, size_t share, Timestamp after,
               Timestamp upto);

  // `catalog` holds at `after`, and `indexes` are its published ones. Gives the number of entries.
  runtime::Task<Result<uint64_t>> read(const Decoder* decoder, CatalogVersion catalog,
                                       const IndexSet* indexes);
  // After read(). It has fallen if the catalog has very many versions.
  Timestamp upto() const { return upto_; }
  // By what was read so far: whether a shorter window would hold less.
  bool is_divisible() const { return earliest_.micros() < latest_.micros(); }
  // Valid until the next call. None: the end.
  runtime::Task<Result<std::span<const Entry>>> next();

 private:
  runtime::Task<Result<std::deque<Timestamp>>> catalog_times();
  runtime::Task<Status> add_earlier_rows(sql::TablePtr table, Timestamp at);
  runtime::Task<Status> add_versions(const IndexSet* indexes);
  runtime::Task<Status> add_page(const range::RowSet* page, const range::RowSet* following,
                                 const IndexSet* indexes);
  void add(const Entry& entry);

  const History& history_;
  sql::ExecContext& exec_;
  const Timestamp after_;
  Timestamp upto_;
  const std::vector<sql::SortKey> order_;
  sql::RowSorter sorter_;
  uint64_t size_ = 0;
  Timestamp earliest_ = Timestamp::max(), latest_;
  sql::RowBatch batch_;
  std::vector<Entry> entries_;
};

}  // namespace quorate::replication
