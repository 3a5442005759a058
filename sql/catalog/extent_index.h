// Indexes of extents: those of exclusion constraints, and GiST of ranges, networks and shapes.
// Each row has one entry. The bytes are frozen: they are on disk.
//
//   key     table / index / tokens / level (1 byte) / low end (8 bytes) / the primary key's columns
//   value   like a row's (range/row_view.h): for each column its token, or the ends of its sides
//
// A token stands for a value that has no extent: its key encoding, with a hash in place of what
// follows the first 64 bytes. Values that may hold OIDs all have one token, so a restore keeps it.
// So do values that exclude each other by overlapping but have no extent, such as arrays.
// Level and low end are those of the first column with extents. An extent of level k is shorter than
// 16^k, so those that meet a given one begin within one window of each level.
//
// A row whose entry a probe finds need not match, so the condition is checked on the row.
#pragma once

#include "range/api.h"
#include "sql/catalog/extents.h"
#include "sql/catalog/gin.h"

namespace quorate::sql {

// What is sought in one column.
struct ColumnProbe {
  std::optional<Bytes> equal, unequal, least, most;  // tokens
  std::optional<Sides> meets;
};
using ExtentProbe = std::vector<ColumnProbe>;

class ExtentIndex {
 public:
  ExtentIndex(const TableDescriptor& table, const IndexDescriptor& index);

  // kNone: the column has tokens.
  ExtentKind kind(size_t column) const { return columns_[column].kind; }
  // In the order in which they narrow a search.
  const std::vector<size_t>& key_columns() const { return keyed_; }

  // `values` has one for each column. The primary key's columns are still to be appended to the key.
  void encode(std::span<const Datum> values, Bytes* key, Bytes* value) const;
  Result<BytesView> primary_columns(BytesView key) const;

  bool answers(size_t column, const SearchOperator& op) const;
  // Adds `column op ANY (operands)` to probes that find no entry twice. Only = may have several.
  void narrow(size_t column, const SearchOperator& op, std::span<const Datum> operands,
              std::vector<ExtentProbe>* probes) const;
  // All entries that the probe finds lie in these, which ascend, and pass all of those.
  std::vector<KeySpan> windows(const ExtentProbe& probe) const;
  std::vector<range::ColumnTest> tests(const ExtentProbe& probe) const;

  // --- of an exclusion constraint ---
  // Finds the rows that may conflict with these values. None: no row can.
  std::optional<ExtentProbe> rivals(std::span<const Datum> values) const;
  // Rows conflict only if they have one group, and their locks meet.
  struct Claim {
    Bytes group;
    range::ExtentLock lock;
  };
  Result<Claim> claim_of(BytesView entry_value) const;

 private:
  struct Column {
    Oid type = 0;
    ExtentKind kind = ExtentKind::kNone;
    bool opaque = false;  // all its values have one token
    uint32_t slot = 0;    // its first
    std::string excluded_by;
    uint32_t sides() const {
      return kind == ExtentKind::kNone ? 0 : kind == ExtentKind::kShape ? 2 : 1;
    }
    Bytes token(const Datum& value) const;
    bool is_exact(BytesView token) const;  // no other value has it
  };
  std::vector<Sides> places(const Column& c, const SearchOperator& op, const Datum& operand) const;

  Bytes prefix_;
  std::vector<Column> columns_;
  std::vector<size_t> keyed_;
  uint32_t slots_ = 0;
};

// Whether the operator of an exclusion constraint's column is = or <>.
bool excludes_by_comparison(const IndexColumn& key);
// The operator of an exclusion constraint's column. Null if its class has no such one that commutes.
const OperatorInfo* exclusion_operator(const TableDescriptor& table, const IndexColumn& key);

}  // namespace quorate::sql
