// What pg_stat_database and the views of tables and indexes count.
//
// A session counts for its transaction, and adds that to its reactor's counts at the end. A view
// sums those of all reactors and nodes. Counting takes no lock, and allocates only for a relation
// that is new to the reactor, or in a transaction that uses more relations than those before.
// Nothing is stored.
#pragma once

#include <absl/container/flat_hash_map.h>

#include <span>

#include "sql/catalog/catalog.h"

namespace quorate::sql {

// Frozen: between nodes.
enum class Use : uint8_t {
  // Of a table or index. A database has the sums.
  kScans,
  kRowsScanned,  // in sequence
  kRowsFetched,  // through an index
  kInserted,
  kUpdated,
  kDeleted,
  // Of a table's storage, committed since it was analyzed.
  kChanges,
  kGrowth,  // in two's complement
  // Of a table. The last time follows each count.
  kVacuums,
  kVacuumedAt,
  kAnalyzes,
  kAnalyzedAt,
  kAutoAnalyzes,
  kAutoAnalyzedAt,
  // Of a database.
  kResetAt,
  kCommits,
  kRollbacks,
  kDeadlocks,
  kTemporaryFiles,
  kTemporaryBytes,
  kSessions,
  kSessionsKilled,
  kSessionsTimedOut,
  kActiveMicros,
  kIdleMicros,
  kIdleInBlockMicros,
  // Of database 0.
  kLogBytes,
  kLogSyncs
};

// Times are microseconds since 2000-01-01.
struct UsageRow {
  Oid database = 0;
  Oid object = 0;                     // a table, an index or a table's storage; 0: the database
  std::vector<uint64_t> counts = {};  // by Use; missing ones are zero

  std::pair<Oid, Oid> key() const { return {database, object}; }
  uint64_t& operator[](Use use) {
    const auto at = static_cast<size_t>(use);
    if (at >= counts.size()) counts.resize(at + 1);
    return counts[at];
  }
  int64_t get(Use use) const {
    const auto at = static_cast<size_t>(use);
    return at < counts.size() ? static_cast<int64_t>(counts[at]) : 0;
  }
  template <class A>
  void serialize(A& a) {
    a(database, object, counts);
  }
};
// All lists are sorted by key.
void merge_usage(std::vector<UsageRow>* sum, std::vector<UsageRow> more);
// Zeroes if it is not there.
const UsageRow& find_usage(const std::vector<UsageRow>& rows, Oid database, Oid object);

struct UsageReset {
  Oid database = 0;
  std::vector<Oid> objects = {};  // none: all, and the database
  bool analyzed = false;          // only the counts since ANALYZE, which otherwise stay
  int64_t at = 0;
  template <class A>
  void serialize(A& a) {
    a(database, objects, analyzed, at);
  }
};

inline Oid storage_object(const TableDescriptor& table) {
  return static_cast<Oid>(table.storage.value);
}

class ReactorUsage {
 public:
  // Valid until the next call.
  UsageRow& of(Oid database, Oid object) {
    UsageRow* last = last_[object != 0];
    return last != nullptr && last->key() == std::pair(database, object)
               ? *last
               : find_or_add(database, object);
  }
  // Those of all databases, and of the objects of this one.
  std::vector<UsageRow> rows(Oid database) const;
  void reset(const UsageReset& what);

  // Together they keep the rows below twice the catalog's, and kSpareRows.
  bool is_crowded() const { return rows_.size() > crowded_at_; }
  void forget_dropped(const CatalogSnapshot& catalog);

 private:
  static constexpr size_t kSpareRows = 4096;
  UsageRow& find_or_add(Oid database, Oid object);

  absl::flat_hash_map<std::pair<Oid, Oid>, UsageRow> rows_;
  std::array<UsageRow*, 2> last_ = {};  // of a database, of an object; null after rows_ changed
  size_t crowded_at_ = kSpareRows;
};

class SessionUsage {
 public:
  // `database` is the session's, which is set at its login.
  SessionUsage(ReactorUsage& reactor, const Oid& database)
      : reactor_(reactor), database_(database) {}

  UsageRow& of_database() const { return reactor_.of(database_, 0); }
  // `index`: its OID; 0: the table is read in sequence.
  void count_read(const TableDescriptor& table, Oid index, uint64_t scans, uint64_t rows);
  // count_read() and end() for a transaction that is one scan.
  void count_lone_read(const TableDescriptor& table, Oid index, uint64_t rows);
  // kInserted, kUpdated or kDeleted.
  void count_write(const TableDescriptor& table, Use use);
  // Whether the transaction has counted any such write, even one that was undone.
  bool has_written(Oid table) const;
  // The transaction has analyzed the table with its own writes.
  void note_analyzed(const TableDescriptor& table);

  // What rows() has given on the node that has run some of the transaction's statements.
  void add(std::span<const UsageRow> rows);

  // The transaction starts over: its client never hears of this attempt.
  void forget_attempt() { pending_.clear(); }
  // A transaction is counted once, however often it is ended.
  void begin() { open_ = true; }
  // `undone`: sorted OIDs that will be given out again.
  void end(bool committed, std::span<const Oid> undone = {});
  // Of the open transaction.
  std::vector<UsageRow> rows() const;

 private:
  using Counts = std::array<uint64_t, static_cast<size_t>(Use::kGrowth) + 1>;

  ReactorUsage& reactor_;
  const Oid& database_;
  absl::flat_hash_map<Oid, Counts> pending_;
  bool open_ = false;
};

}  // namespace quorate::sql
