// What has committed between two ends of microseconds, in the order in which it is sent.
//
//   versions of the catalog ──► ReadTables ──► versions, by key
//                                                 │
//            pieces of change records ────────────┼──────────────────────────────► sort by time
//            rows that a record describes         │ dropped
//            other rows ──► each with the one before ────────────────────────────►
//            deletions  ──► likewise ──► sort by key, drop what a record has ────►
//
// Every version is either described by a record or given here (safety: changes-described). What
// exceeds its share of memory stands in temporary files.
#pragma once

#include <deque>
#include <map>
#include <set>

#include "replication/send/history.h"
#include "replication/send/read_tables.h"
#include "sql/exec/spill/row_sorter.h"

namespace quorate::replication {

class ChangeWindow {
 public:
  struct Entry {
    // Within a microsecond, all of the first two kinds come first. Within a timestamp, records and
    // sole changes come before the catalog, and that before net changes.
    enum class Kind : uint8_t {
      kTransaction,  // announces a record or a sole change, with `count` entries
      kNetChanges,   // announces net changes that need up to `count` messages
      kFirstPiece,   // of a record, in `bytes`. The others follow at once
      kNextPiece,
      kSole,
      kCatalog,  // `bytes` has the new storage of tables that were truncated without a record
      kNet,
    };
    Kind kind = Kind::kTransaction;
    Timestamp at;
    uint64_t count = 0;
    BytesView bytes = {};
    StoredChange change = {};
  };

  ChangeWindow(const History& history, sql::ExecContext& exec, size_t share, Timestamp after,
               Timestamp upto);

  // `catalog` holds at `after`, and `tables` are its wanted ones. Gives the number of entries.
  runtime::Task<Result<uint64_t>> read(const Decoder* decoder, CatalogVersion catalog,
                                       const ReadTables* tables);
  // After read(). It has fallen if the catalog has very many versions.
  Timestamp upto() const { return upto_; }
  // By what was read so far: whether a shorter window would hold less.
  bool is_divisible() const { return earliest_.micros() < latest_.micros(); }
  // Valid until the next call. None: the end.
  runtime::Task<Result<std::span<const Entry>>> next();

 private:
  // A version of the catalog, and the new storage of the wanted tables that it truncates.
  struct CatalogStep {
    Timestamp at;
    std::vector<TableId> truncated;
  };

  runtime::Task<Result<std::deque<Timestamp>>> catalog_times();
  runtime::Task<Status> follow_catalog(const Decoder* decoder, CatalogVersion catalog,
                                       std::deque<Timestamp> times, ReadTables* tables);
  runtime::Task<Status> add_earlier_rows(sql::TablePtr table, Timestamp at);
  runtime::Task<Status> add_versions();
  runtime::Task<Status> add_page(const range::RowSet* page, const range::RowSet* following);
  Status add_piece(BytesView key, Timestamp at, BytesView piece);
  std::optional<Entry::Kind> kind_of_version(const range::RowSet& page, size_t i) const;
  // Whether the unrecorded writes of that time to that storage came before it was published.
  bool is_unpublished(Timestamp at, TableId storage) const;
  void add_change(Entry::Kind kind, Timestamp at, const StoredChange& change);
  void add_deletion(Timestamp at, BytesView key, std::optional<BytesView> before);
  runtime::Task<Status> add_unrecorded_deletions();
  void add_catalog_step(const CatalogStep& step);
  void add(const Entry& entry);
  bool is_full() const { return sorter_.full() || deletions_.full(); }
  runtime::Task<Status> relieve();

  const History& history_;
  sql::ExecContext& exec_;
  const Timestamp after_;
  Timestamp upto_;
  const ReadTables* tables_ = nullptr;
  std::vector<CatalogStep> steps_;
  std::set<TableId> recorded_storage_;  // see sql::RecordHead::new_storage
  // The xmins of the records that have a storage among their late tables, by their time.
  std::map<std::pair<Timestamp, TableId>, std::set<uint32_t>> late_;
  bool sends_unpublished_ = false;
  std::set<TableId> late_in_record_;  // if these are sent as net changes
  sql::RecordReader record_;          // whose pieces are being read

  const std::vector<sql::SortKey> by_time_, by_key_;
  sql::RowSorter sorter_;
  // Time and key of deleted rows: with the version before, or with null where a record has the key.
  sql::RowSorter deletions_;
  uint64_t size_ = 0;
  Timestamp earliest_ = Timestamp::max(), latest_;
  sql::RowBatch batch_;
  std::vector<Entry> entries_;
};

}  // namespace quorate::replication
