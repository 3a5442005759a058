// What a read asks the leaseholder to do with rows, so that they need not be sent: filter them,
// aggregate them, keep only the first of an order, and leave out columns. Columns are slots of a
// row's value (range/row_view.h), or are computed by an expression.
//
// Each row is removed, aggregated or returned. Returning a row is always correct, because the
// caller has the same filter and aggregates (safety: scan-program). So a program cannot fail: a row
// for which a value is *unknown* (an overflow, NaN, a column that was added later) is returned.
#pragma once

#include <cstdint>
#include <optional>
#include <vector>

#include "base/bytes.h"
#include "base/proto.h"

namespace quorate::range {

// How stored bytes are read: see values/types/value_encoding.h and values/types/numbers/numeric.h.
// kFloat, which only an expression may name, is a number that can be compared and nothing else.
enum class ValueForm : uint8_t { kBytes, kInteger, kDecimal, kFloat };

// The fields of a key are drawn in values/types/key_encoding.h. A step names one by a *path*: a letter
// for each field up to it, in upper case where the field is descending.
inline constexpr char kWordField = 'w', kByteField = 'b', kStringField = 's', kDecimalField = 'd';

// A value is a number, a string or a truth value. Any of them may be null or unknown.
enum class ScanStepKind : uint8_t {
  // These push a value.
  kNull,
  kConstant,     // `bytes`, read in `form`
  kSlot,         // slot `number` of a row's value, read in `form`
  kKeyField,     // the field at path `bytes`, which starts at byte `number` of the key
  kRowKeyField,  // the same in the primary key that stands in the value of a unique index's entry
  // Column `number` of those in the value of an index entry, read in `form`. With an `arity` of 1, a
  // primary key comes before them.
  kEntryField,
  // These replace the topmost values by their result.
  kAdd,  // of two numbers. Unless `number` is 0, a result outside [-number - 1, number] is unknown
  kSubtract,
  kMultiply,
  kTrim,     // a string without its trailing blanks
  kCompare,  // whether the first of `arity` values compares with any other as `number` accepts
  kLike,     // whether a string matches the pattern `bytes`, in which only % is special
  kIsNull,
  kNot,
  kAnd,  // of two truth values
  kOr,
  kChoose,  // the second of three values if the first is true, else the third
};

struct ScanStep {
  ScanStepKind kind = ScanStepKind::kNull;
  ValueForm form = ValueForm::kBytes;
  uint32_t arity = 0;
  uint64_t number = 0;
  Bytes bytes = {};
  friend bool operator==(const ScanStep&, const ScanStep&) = default;
  template <class A>
  void serialize(A& a) {
    a(kind, form, arity, number, bytes);
  }
};

// In postfix order. One that is malformed is unknown for every row.
struct ScanExpression {
  std::vector<ScanStep> steps;
  bool empty() const { return steps.empty(); }
  friend bool operator==(const ScanExpression&, const ScanExpression&) = default;
  template <class A>
  void serialize(A& a) {
    a(steps);
  }
};

// Holds if the column compares with any of `values` in an accepted way.
struct ColumnTest {
  static constexpr uint32_t kLess = 1, kEqual = 2, kGreater = 4, kNull = 8;
  uint32_t slot = 0;
  ValueForm form = ValueForm::kBytes;
  uint32_t accepts = 0;
  std::vector<Bytes> values;
  ScanExpression condition = {};  // if not empty, in place of all the above: it must be true
  friend bool operator==(const ColumnTest&, const ColumnTest&) = default;
  template <class A>
  void serialize(A& a) {
    a(slot, form, accepts, values, condition);
  }
};

enum class PartialFunction : uint8_t { kCountRows, kCount, kSum, kMin, kMax };

struct PartialAggregate {
  PartialFunction function = PartialFunction::kCountRows;
  uint32_t slot = 0;
  ValueForm form = ValueForm::kBytes;
  ScanExpression argument = {};  // if not empty, in place of the slot
  template <class A>
  void serialize(A& a) {
    a(function, slot, form, argument);
  }
};

// The value of an expression, which the response has in `form`.
struct GroupKey {
  ScanExpression value;
  ValueForm form = ValueForm::kBytes;
  template <class A>
  void serialize(A& a) {
    a(value, form);
  }
};

// A row that passes the tests may be removed if `count` others of the response pass them too and come
// strictly before it in this order.
struct FirstRowsOnly {
  uint64_t count = 0;
  ScanExpression key;
  bool descending = false, nulls_first = false;
  template <class A>
  void serialize(A& a) {
    a(count, key, descending, nulls_first);
  }
};

struct ScanProgram {
  std::vector<ColumnTest> tests;  // all must hold
  std::vector<uint32_t> group_slots;
  std::vector<PartialAggregate> aggregates;
  std::vector<GroupKey> group_keys = {};  // they follow the group slots
  std::optional<FirstRowsOnly> first_rows = {};
  // What a returned row may lack. Bit k: slot k may be given as null. Bit 63 stands for all further
  // slots too.
  uint64_t unused_slots = 0;
  bool unused_keys = false;  // of a scan: keys may be empty
  bool aggregates_rows() const {
    return !group_slots.empty() || !aggregates.empty() || !group_keys.empty();
  }
  template <class A>
  void serialize(A& a) {
    a(tests, group_slots, aggregates, group_keys, first_rows, unused_slots, unused_keys);
  }
};

// The result over `count` values that are not null: coefficient * 10^-scale, or else `bytes`.
struct PartialValue {
  uint64_t count = 0;
  int64_t coefficient = 0;
  uint32_t scale = 0;
  Bytes bytes = {};
  template <class A>
  void serialize(A& a) {
    a(count, coefficient, scale, bytes);
  }
};

// Several groups of a summary may have one key.
struct PartialGroup {
  Bytes key;  // for each group column: a byte, 0 for null or else the size + 1, then the value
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
  uint64_t outranked = 0;  // they passed the tests: see FirstRowsOnly
  uint64_t rows() const { return removed + aggregated + outranked; }
  template <class A>
  void serialize(A& a) {
    a(removed, aggregated, groups, outranked);
  }
};

}  // namespace quorate::range
