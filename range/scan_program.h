// What a scan asks the leaseholder to do with rows, so that they need not be sent: filter them, and
// aggregate them. Columns are slots of a row's value (range/row_view.h).
//
// Each row is removed, aggregated or returned. Returning a row is always correct, because the
// caller has the same filter and aggregates (safety: scan-program).
#pragma once

#include <cstdint>
#include <vector>

#include "base/bytes.h"

namespace quorate::range {

// How stored bytes are read: see values/types/value_encoding.h and values/types/numeric.h.
enum class ValueForm : uint8_t { kBytes, kInteger, kDecimal };

// Holds if the column compares with any of `values` in an accepted way.
struct ColumnTest {
  static constexpr uint32_t kLess = 1, kEqual = 2, kGreater = 4, kNull = 8;
  uint32_t slot = 0;
  ValueForm form = ValueForm::kBytes;
  uint32_t accepts = 0;
  std::vector<Bytes> values;
  friend bool operator==(const ColumnTest&, const ColumnTest&) = default;
  template <class A>
  void serialize(A& a) {
    a(slot, form, accepts, values);
  }
};

enum class PartialFunction : uint8_t { kCountRows, kCount, kSum, kMin, kMax };

struct PartialAggregate {
  PartialFunction function = PartialFunction::kCountRows;
  uint32_t slot = 0;
  ValueForm form = ValueForm::kBytes;
  template <class A>
  void serialize(A& a) {
    a(function, slot, form);
  }
};

struct ScanProgram {
  std::vector<ColumnTest> tests;  // all must hold
  std::vector<uint32_t> group_slots;
  std::vector<PartialAggregate> aggregates;
  bool aggregates_rows() const { return !group_slots.empty() || !aggregates.empty(); }
  template <class A>
  void serialize(A& a) {
    a(tests, group_slots, aggregates);
  }
};

// The result over `count` values that are not null: coefficient * 10^-scale.
struct PartialValue {
  uint64_t count = 0;
  int64_t coefficient = 0;
  uint32_t scale = 0;
  template <class A>
  void serialize(A& a) {
    a(count, coefficient, scale);
  }
};

struct PartialGroup {
  Bytes key;  // for each group slot: a byte, 0 for null or else the size + 1, then the value
  std::vector<PartialValue> values;  // by aggregate
  template <class A>
  void serialize(A& a) {
    a(key, values);
  }
};

// The rows that were not returned.
struct ScanSummary {
  uint64_t removed = 0, aggregated = 0;
  std::vector<PartialGroup> groups;
  uint64_t rows() const { return removed + aggregated; }
  template <class A>
  void serialize(A& a) {
    a(removed, aggregated, groups);
  }
};

}  // namespace quorate::range
