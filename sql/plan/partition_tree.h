// Which partition a row belongs to, and which ones a condition can match. Immutable once built.
#pragma once

#include <map>

#include "sql/catalog/partition.h"
#include "sql/catalog/row_codec.h"
#include "sql/eval/expr_eval.h"

namespace quorate::sql {

// What is known of one column of a partition key.
struct KeyRestriction {
  std::optional<std::vector<Datum>> one_of;  // may hold a null
  Bytes lower, upper;                        // encoded; `upper` is excluded. Empty: no limit
};

// The partitions directly below one table.
class PartitionLevel {
 public:
  // Rows have the columns of `shape`, which is any table of the tree.
  static Result<PartitionLevel> build(const CatalogPtr& catalog, TablePtr parent,
                                      const std::vector<Oid>& partitions, const TablePtr& shape);

  const TableDescriptor& table() const { return *table_; }
  // In the order of their bounds, the default one last.
  const std::vector<Oid>& partitions() const { return ordered_; }
  // The key's columns, then the hashes of those that have a user's operator class.
  Result<std::vector<Datum>> key_of(std::span<const Datum> row, EvalContext* context) const;
  // 0: there is none.
  Oid find(std::span<const Datum> key) const;
  // One restriction a key column. May name too many, and some twice.
  std::vector<Oid> matching(const std::vector<KeyRestriction>& restrictions) const;

 private:
  struct Interval {
    Bytes lower, upper;
    Oid partition = 0;
  };

  Bytes encoded(std::span<const Datum> key) const;
  void add_overlapping(Bytes lower, const Bytes& upper, std::vector<Oid>* out) const;

  TablePtr table_;
  std::vector<CompiledExpr> keys_;
  std::vector<Interval> intervals_;                     // RANGE and LIST, sorted
  std::map<uint64_t, std::map<uint64_t, Oid>> hashed_;  // by modulus and remainder
  Oid default_ = 0;
  std::vector<Oid> ordered_;
};

// What the bounds of a partition and of its ancestors ask of its rows.
class PartitionConstraint {
 public:
  static Result<std::shared_ptr<const PartitionConstraint>> build(const CatalogPtr& catalog,
                                                                  const TablePtr& partition);
  Result<bool> holds(std::span<const Datum> row, EvalContext* context) const;

 private:
  std::vector<std::pair<PartitionLevel, Oid>> levels_;
};

// A row of a partitioned table has an address in the place of the hidden row id: a bytea with the
// OID of its leaf (4 bytes), the time of its insertion if its key is a row id (8 bytes), and its
// primary key there. The time lets ctid sort in the order of insertion (sql/catalog/row_id_tid.h).
struct PartitionLeaf {
  static constexpr uint32_t kNone = UINT32_MAX;

  TablePtr table;
  std::shared_ptr<const RowCodec> codec;
  // The position in the leaf of each column and index of the tree's top, or kNone.
  std::vector<uint32_t> columns, indexes;
  bool same_layout = false;

  Datum address(BytesView key) const;
  static BytesView key_in(const Datum& address) {
    return address.as_bytes().substr(sizeof(Oid) + sizeof(int64_t));
  }
  // The hidden row id is null where the address is.
  std::vector<Datum> to_leaf(std::span<const Datum> row) const;
  // With a null address. An empty row stays empty.
  std::vector<Datum> from_leaf(std::span<const Datum> row) const;
};

// A partitioned table and all below it. Rows have the columns of that table.
class PartitionTree {
 public:
  using Codecs = std::function<std::shared_ptr<const RowCodec>(const TablePtr&)>;
  static Result<std::shared_ptr<const PartitionTree>> build(const CatalogPtr& catalog,
                                                            const TablePtr& top,
                                                            const Codecs& codecs);

  const TablePtr& top() const { return top_; }
  const std::map<Oid, PartitionLevel>& levels() const { return levels_; }
  // In the order of their bounds. Other functions give positions in this list.
  const std::vector<PartitionLeaf>& leaves() const { return leaves_; }
  uint32_t leaf_of(Oid table) const { return by_oid_.at(table); }
  uint32_t leaf_of_key(BytesView key) const;
  uint32_t find_leaf_of_key(BytesView key) const;  // or kNone
  // Where no leaf takes the row: kNone, and `*last` is the level that has no partition for it.
  Result<uint32_t> route(std::span<const Datum> row, EvalContext* context,
                         const PartitionLevel** last) const;

 private:
  Status add(const CatalogPtr& catalog, const TablePtr& table, const std::vector<uint32_t>& indexes,
             const Codecs& codecs);

  TablePtr top_;
  std::map<Oid, PartitionLevel> levels_;
  std::vector<PartitionLeaf> leaves_;
  std::map<Oid, uint32_t> by_oid_;
  std::map<TableId, uint32_t> by_storage_;
};
using PartitionTreePtr = std::shared_ptr<const PartitionTree>;

// After to_leaf(), for a family (sql/catalog/inheritance.h): fills in the columns that only the leaf
// has. `row` was read by address_codec(). The values may be views of it.
Status add_extra_columns(const TableDescriptor& top, const PartitionLeaf& leaf,
                         std::span<const Datum> row, std::span<Datum> leaf_row);

// --- partition_codec.cc ---

// Reads the entries of any leaf as rows of the top. The primary key of a row is its address.
std::shared_ptr<const RowCodec> address_codec(PartitionTreePtr tree);
// For the table that a foreign key references. If it is partitioned, encode_prefix() takes a whole
// unique key and gives its entry in the right leaf, or a key that is never present, and
// stored_columns() is 0 where the leaves differ in it.
Result<std::shared_ptr<const RowCodec>> referenced_codec(const CatalogPtr& catalog,
                                                         const TablePtr& table,
                                                         const PartitionTree::Codecs& codecs);
// Of such a codec. Null if its table is not partitioned.
const PartitionTree* referenced_tree(const RowCodec& codec);

// --- partition_pruning.cc ---

// Conditions on partition keys that all hold.
struct PartitionFilter {
  struct Condition {
    size_t column = 0;                            // of the key
    ComparisonKind kind = ComparisonKind::kNone;  // kNone: IS NULL
    std::vector<CompiledExpr> values;             // several for IN
    bool array = false;                           // = ANY (values[0])
    bool fixed = true;  // its values follow from the statement's parameters alone
  };
  std::map<Oid, std::vector<Condition>> conditions;  // by level
  std::vector<std::vector<PartitionFilter>> any_of;  // the branches of each OR

  // The leaves that may have matching rows, sorted. Without a frame only constants count.
  std::vector<uint32_t> leaves(const PartitionTree& tree, const Frame* frame) const;
  // The leaves that the fixed conditions leave, and the partitioned tables that decide it. Sorted.
  std::vector<Oid> tables_at_start(const PartitionTree& tree, const Frame& frame) const;

 private:
  // With `levels`, only fixed conditions count, and it gets the partitioned tables that are visited.
  std::vector<uint32_t> prune(const PartitionTree& tree, const Frame* frame,
                              std::vector<Oid>* levels) const;
};

// How a kAppend reads a partitioned table.
struct AppendStep {
  struct Child {
    uint32_t leaf = 0;
    std::vector<uint32_t> slots;      // of its row, for each of ours; kNone: null or the address
    std::vector<uint32_t> key_slots;  // of its primary key, where the address is wanted
  };
  PartitionTreePtr tree;
  PartitionFilter filter;
  std::vector<Child> children;  // as the node's, sorted by leaf
  std::optional<uint32_t> address_slot;
};

}  // namespace quorate::sql
