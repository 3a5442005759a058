// Computes the expressions of a scan program (range/scan_program.h) for a page of rows. Each step is
// one loop over the page, and equal parts of different expressions are computed once. Nothing here
// can fail: what can't be computed for a row is unknown for it.
#pragma once

#include <memory>
#include <span>
#include <vector>

#include "range/eval/stored_fields.h"
#include "range/row_view.h"
#include "storage/engine.h"

namespace quorate::range {

// A set of the rows of a page: bit i stands for row i.
using Lanes = uint64_t;
inline constexpr size_t kPageRows = 64;
inline Lanes first_lanes(size_t count) { return count == 0 ? 0 : ~Lanes{0} >> (kPageRows - count); }
inline Lanes lane_bit(size_t lane) { return Lanes{1} << lane; }
template <class Visit>
void for_lanes(Lanes lanes, Visit visit) {
  for (; lanes != 0; lanes &= lanes - 1) visit(static_cast<size_t>(std::countr_zero(lanes)));
}

// The values of one expression. They mean something only for the rows that were asked for.
struct PageValues {
  enum class Type : uint8_t {
    kNone,
    kNumber,
    kFloat,
    kString,
    kTruth
  };  // kNone: no row has a value
  PageValues() {}  // NOLINT(modernize-use-equals-default): leaves the arrays uninitialized

  Lanes known(Lanes among) const { return among & ~null & ~unknown; }
  Lanes true_in(Lanes among) const { return known(among) & truth; }

  Type type = Type::kNone;
  Lanes null = 0, unknown = 0;  // a row that is in both is unknown
  Lanes truth = 0;
  union {
    StoredNumber numbers[kPageRows];  // floats too
    BytesView strings[kPageRows];
  };
};

// Negative, zero or positive.
int compare_scaled(StoredNumber a, StoredNumber b);
inline int compare_numbers(StoredNumber a, StoredNumber b) {
  if (a.scale != b.scale) return compare_scaled(a, b);
  return (a.coefficient > b.coefficient) - (a.coefficient < b.coefficient);
}
// False on overflow, and then `*sum` is unchanged.
bool add_scaled(StoredNumber a, StoredNumber b, StoredNumber* sum);
inline bool add_numbers(StoredNumber a, StoredNumber b, StoredNumber* sum) {
  int64_t coefficient = 0;
  if (a.scale != b.scale) return add_scaled(a, b, sum);
  if (__builtin_add_overflow(a.coefficient, b.coefficient, &coefficient)) return false;
  *sum = {coefficient, a.scale};
  return true;
}

class PageEvaluator {
 public:
  using NodeId = uint32_t;
  // Bounds the memory, and the work for a row. An expression that would need more is unknown.
  static constexpr size_t kNodesMax = 512;

  PageEvaluator();
  ~PageEvaluator();

  // These keep no reference to their arguments.
  NodeId add(const ScanExpression& expression);
  NodeId add_slot(uint32_t slot, ValueForm form);
  NodeId add_test(const ColumnTest& test);  // always gives a truth value, or unknown
  PageValues::Type type_of(NodeId id) const;

  // At most kPageRows rows, which must stay where they are until the next call.
  void begin_page(std::span<const storage::RowRef> rows);
  // Within a page, `wanted` may only shrink from call to call.
  const PageValues& evaluate(NodeId id, Lanes wanted);

 private:
  struct Node;
  NodeId add_node(ScanStep step, std::span<const NodeId> inputs);
  void compute(Node& node, Lanes wanted);
  void read_slot(Node& node, Lanes wanted);
  void read_key_field(Node& node, Lanes wanted);
  void read_entry_field(Node& node, Lanes wanted);

  std::vector<std::unique_ptr<Node>> nodes_;
  std::span<const storage::RowRef> rows_;
  uint64_t page_ = 0;  // counts them
  bool is_parsed_ = false;
  union {
    RowView views_[kPageRows];  // of the rows that were wanted when the first slot was read
  };
};

}  // namespace quorate::range
