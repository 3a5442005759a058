// A verification is a list of passes. Each works in steps of one chunk, so that findings can be sent
// in between.
#pragma once

#include <deque>

#include "sql/catalog/stored_table.h"
#include "sql/exec/spill/row_sorter.h"
#include "sql/plan/partition_tree.h"
#include "sql/verify/verify.h"

namespace quorate::sql::verify {

// The column `problem`. Scripts of users rely on these.
namespace problem {
inline constexpr std::string_view kSharedStorage = "shared storage",
                                  kBrokenDefinition = "broken definition",
                                  kUnreadableRow = "unreadable row",
                                  kMissingEntry = "missing index entry",
                                  kWrongEntry = "wrong index entry",
                                  kExtraEntry = "extra index entry", kUnique = "unique violation",
                                  kExclusion = "exclusion violation",
                                  kForeignKey = "foreign key violation",
                                  kNotNull = "not null violation", kCheck = "check violation",
                                  kWrongPartition = "wrong partition",
                                  kExtraPiece = "extra piece of a large value";
}  // namespace problem

struct Finding {
  std::string_view problem;
  std::string table, object, key, detail;  // empty: null
};

// Whether an expression failed because of its row, and not of the statement or the cluster.
bool is_fault_of_row(const Status& error);
// "Error 22012: division by zero"
std::string error_detail(const Status& error);

// What all passes share.
class Verification {
 public:
  Verification(Host& session, CatalogPtr snapshot) : host(session), catalog(std::move(snapshot)) {}

  Host& host;
  const CatalogPtr catalog;
  const std::shared_ptr<VerifyProgress> progress = std::make_shared<VerifyProgress>();
  std::deque<Finding> unsent;

  EvalContext* eval() const { return host.exec().eval; }
  // These two are made once.
  const StoredTable& stored(const TablePtr& table);
  Result<PartitionTreePtr> tree(const TablePtr& partitioned);

  void report(Finding finding);
  void report(std::string_view problem, const StoredTable& table, std::string object,
              BytesView row_key, std::string detail);

  // For each row that is worked on.
  Status tick();
  using Visit = std::function<Status(BytesView key, BytesView value)>;
  // A row's value with its large values, kept in `*whole`. If they are damaged it stays as it is.
  Result<BytesView> with_large_values(BytesView key, BytesView value, Bytes* whole);
  // The next chunk of `*rest`, which becomes what is left. Without `visit` it only counts.
  Result<size_t> scan(KeySpan* rest, const Visit& visit);
  // The same for the rows of a table that can be decoded.
  using VisitRow = std::function<Status(BytesView key, std::span<const Datum> row)>;
  Status scan_rows(const StoredTable& table, KeySpan* rest, const VisitRow& visit);
  // In the order of `keys`; null where a key is absent.
  using VisitValue = std::function<Status(size_t at, const BytesView* value)>;
  Status get(const std::vector<Bytes>& keys, const VisitValue& visit);

 private:
  std::map<Oid, StoredTable> stored_;
  std::map<Oid, PartitionTreePtr> trees_;
  uint64_t ticks_ = 0;
};

// Keys that wait for one get().
inline constexpr size_t kPendingKeysMax = 1024;

class Pass {
 public:
  virtual ~Pass() = default;
  // For quorate.verify_progress.
  virtual std::string phase() const = 0;
  // False: that was the last one.
  virtual Result<bool> step() = 0;
};
using Passes = std::deque<std::unique_ptr<Pass>>;

// Pairs of a key and the primary key of a row, by key. Equal keys stay in their order.
class SortedKeys {
 public:
  explicit SortedKeys(Verification& v);
  Status add(BytesView key, BytesView row_key);
  // The next chunk, after the last add(). False: there was none.
  Result<bool> next(const Verification::Visit& visit);

 private:
  Verification& v_;
  const std::vector<SortKey> order_{SortKey{0, Type{oid::kBytea, -1}}};
  RowSorter sorter_;
  bool sorted_ = false;
};

}  // namespace quorate::sql::verify
