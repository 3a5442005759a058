#include "range/eval/page_evaluator.h"

#include <absl/container/inlined_vector.h>

#include <algorithm>

namespace quorate::range {
namespace {

using PageType = PageValues::Type;
constexpr PageEvaluator::NodeId kUnknownNode = UINT32_MAX;

__int128 coefficient_at(StoredNumber number, uint32_t scale) {
  __int128 out = number.coefficient;
  for (uint32_t s = number.scale; s < scale; ++s) out *= 10;
  return out;
}

PageType type_of_form(ValueForm form) {
  return form == ValueForm::kBytes   ? PageType::kString
         : form == ValueForm::kFloat ? PageType::kFloat
                                     : PageType::kNumber;
}

size_t input_count(const ScanStep& step) {
  using enum ScanStepKind;
  switch (step.kind) {
    case kNull:
    case kConstant:
    case kSlot:
    case kKeyField:
    case kRowKeyField:
    case kEntryField:
      return 0;
    case kTrim:
    case kLike:
    case kIsNull:
    case kNot:
      return 1;
    case kAdd:
    case kSubtract:
    case kMultiply:
    case kAnd:
    case kOr:
      return 2;
    case kChoose:
      return 3;
    case kCompare:
      return step.arity;
  }
  return 0;
}

// The type that all have, but for those that are always null. Nothing if they differ.
std::optional<PageType> common_page_type(std::span<const PageType> types) {
  PageType common = PageType::kNone;
  for (const PageType type : types) {
    if (type == PageType::kNone) continue;
    if (common != PageType::kNone && common != type) return std::nullopt;
    common = type;
  }
  return common;
}

// Nothing if the step does not take such inputs.
std::optional<PageType> result_type(const ScanStep& step, std::span<const PageType> inputs) {
  using enum ScanStepKind;
  const std::optional<PageType> common = common_page_type(inputs);
  const auto if_all_are = [&](PageType wanted, PageType result) {
    return common == wanted || common == PageType::kNone ? std::optional(result) : std::nullopt;
  };
  switch (step.kind) {
    case kNull:
      return PageType::kNone;
    case kConstant:
    case kSlot:
    case kEntryField:
      return type_of_form(step.form);
    case kKeyField:
    case kRowKeyField:
      if (step.bytes.empty() || ascending_field(step.bytes.back()) == kDecimalField) break;
      return ascending_field(step.bytes.back()) == kWordField ? PageType::kNumber
                                                              : PageType::kString;
    case kAdd:
    case kSubtract:
    case kMultiply:
      return if_all_are(PageType::kNumber, PageType::kNumber);
    case kTrim:
      return if_all_are(PageType::kString, PageType::kString);
    case kLike:
      return if_all_are(PageType::kString, PageType::kTruth);
    case kCompare:
      if (inputs.empty() || !common || common == PageType::kTruth) break;
      return PageType::kTruth;
    case kIsNull:
      return PageType::kTruth;
    case kNot:
    case kAnd:
    case kOr:
      return if_all_are(PageType::kTruth, PageType::kTruth);
    case kChoose:
      if (inputs[0] != PageType::kTruth && inputs[0] != PageType::kNone) break;
      return common_page_type(inputs.subspan(1));
  }
  return std::nullopt;
}

// False if the bytes are no value that can be used here.
template <ValueForm kForm>
bool store_field(BytesView field, const char* floor, PageValues& out, size_t lane) {
  if constexpr (kForm == ValueForm::kInteger) {
    return read_stored_integer(field, floor, &out.numbers[lane]);
  } else if constexpr (kForm == ValueForm::kDecimal) {
    return read_stored_decimal(field, floor, &out.numbers[lane]);
  } else if constexpr (kForm == ValueForm::kFloat) {
    return read_stored_float(field, &out.numbers[lane]);
  } else {
    out.strings[lane] = field;
    return true;
  }
}

// `find` gives a row's field, and where the memory around it begins.
template <ValueForm kForm, class Find>
void store_fields_as(Lanes wanted, PageValues& out, Find find) {
  Lanes null = 0, unknown = 0;
  for_lanes(wanted, [&](size_t lane) {
    FoundField field;
    const char* floor = nullptr;
    if (!find(lane, &field, &floor))
      unknown |= lane_bit(lane);
    else if (field.is_null)
      null |= lane_bit(lane);
    else if (!store_field<kForm>(field.bytes, floor, out, lane))
      unknown |= lane_bit(lane);
  });
  out.null = null;
  out.unknown = unknown;
}

template <class Find>
void store_fields(ValueForm form, Lanes wanted, PageValues& out, Find find) {
  switch (form) {
    case ValueForm::kBytes:
      return store_fields_as<ValueForm::kBytes>(wanted, out, find);
    case ValueForm::kInteger:
      return store_fields_as<ValueForm::kInteger>(wanted, out, find);
    case ValueForm::kDecimal:
      return store_fields_as<ValueForm::kDecimal>(wanted, out, find);
    case ValueForm::kFloat:
      return store_fields_as<ValueForm::kFloat>(wanted, out, find);
  }
}

bool compute_number(ScanStepKind kind, StoredNumber a, StoredNumber b, StoredNumber* out) {
  if (kind == ScanStepKind::kMultiply) {
    out->scale = a.scale + b.scale;
    return !__builtin_mul_overflow(a.coefficient, b.coefficient, &out->coefficient) &&
           out->scale <= kStoredScaleMax;
  }
  if (kind == ScanStepKind::kSubtract && __builtin_sub_overflow(0, b.coefficient, &b.coefficient))
    return false;
  return add_numbers(a, b, out);
}

void compute_numbers(const ScanStep& step, const PageValues& a, const PageValues& b, Lanes wanted,
                     PageValues& out) {
  const int64_t most = step.number == 0 ? INT64_MAX : static_cast<int64_t>(step.number & INT64_MAX);
  out.null = a.null | b.null;
  Lanes unknown = a.unknown | b.unknown;
  for_lanes(a.known(b.known(wanted)), [&](size_t lane) {
    StoredNumber& result = out.numbers[lane];
    if (!compute_number(step.kind, a.numbers[lane], b.numbers[lane], &result) ||
        result.coefficient > most || result.coefficient < -most - 1)
      unknown |= lane_bit(lane);
  });
  out.unknown = unknown;
}

// The rows among `wanted` for which the two compare in an accepted way.
Lanes compare_values(const PageValues& a, const PageValues& b, uint64_t accepts, Lanes wanted) {
  const auto accepted = [accepts](int order) -> Lanes {
    return accepts >> ((order >= 0) + (order > 0)) & 1;
  };
  static_assert(ColumnTest::kLess == 1 && ColumnTest::kEqual == 2 && ColumnTest::kGreater == 4);
  Lanes out = 0;
  if (a.type != PageType::kString) {
    for_lanes(wanted, [&](size_t lane) {
      out |= accepted(compare_numbers(a.numbers[lane], b.numbers[lane])) << lane;
    });
  } else if (accepted(-1) == accepted(1)) {  // most strings that differ do so in their size
    for_lanes(wanted,
              [&](size_t lane) { out |= accepted(a.strings[lane] != b.strings[lane]) << lane; });
  } else {
    for_lanes(wanted, [&](size_t lane) {
      out |= accepted(a.strings[lane].compare(b.strings[lane])) << lane;
    });
  }
  return out;
}

// The first part must begin the text and the last one end it. The others are found in their order.
bool matches_parts(BytesView text, std::span<const BytesView> parts) {
  if (parts.size() == 1) return text == parts[0];
  if (!text.starts_with(parts.front())) return false;
  text.remove_prefix(parts.front().size());
  if (!text.ends_with(parts.back())) return false;
  text.remove_suffix(parts.back().size());
  for (const BytesView part : parts.subspan(1, parts.size() - 2)) {
    const size_t at = text.find(part);
    if (at == BytesView::npos) return false;
    text.remove_prefix(at + part.size());
  }
  return true;
}

void match_pattern(BytesView pattern, const PageValues& text, Lanes wanted, PageValues& out) {
  // Bounds the work for a row, which nothing can interrupt.
  constexpr size_t kComparedBytesMax = 1u << 20;
  absl::InlinedVector<BytesView, 4> parts;
  for (size_t from = 0; from <= pattern.size(); from += parts.back().size() + 1)
    parts.push_back(pattern.substr(from, pattern.find('%', from) - from));
  out.null = text.null;
  out.unknown = text.unknown;
  out.truth = 0;
  for_lanes(text.known(wanted), [&](size_t lane) {
    if (text.strings[lane].size() * pattern.size() > kComparedBytesMax)
      out.unknown |= lane_bit(lane);
    else if (matches_parts(text.strings[lane], parts))
      out.truth |= lane_bit(lane);
  });
}

// AND and OR. As in SQL, the right side does not count where the left one decides.
void combine_truths(bool deciding, const PageValues& a, const PageValues& b, Lanes wanted,
                    PageValues& out) {
  const auto decided_by = [&](const PageValues& side) {
    return side.known(wanted) & (deciding ? side.truth : ~side.truth);
  };
  const Lanes decided = decided_by(a) | decided_by(b);
  out.unknown = a.unknown | (b.unknown & ~decided_by(a));
  out.null = (a.null | b.null) & ~decided;
  out.truth = deciding ? decided : ~decided;
}

void copy_values(const PageValues& from, Lanes lanes, PageValues& out) {
  out.null |= from.null & lanes;
  out.unknown |= from.unknown & lanes;
  out.truth |= from.truth & lanes;
  if (from.type == PageType::kString)
    for_lanes(from.known(lanes), [&](size_t lane) { out.strings[lane] = from.strings[lane]; });
  else if (from.type != PageType::kTruth)
    for_lanes(from.known(lanes), [&](size_t lane) { out.numbers[lane] = from.numbers[lane]; });
}

const PageValues& unknown_values() {
  struct Unknown : PageValues {
    Unknown() { unknown = ~Lanes{0}; }
  };
  static const Unknown values;
  return values;
}

}  // namespace

int compare_scaled(StoredNumber a, StoredNumber b) {
  const __int128 x = coefficient_at(a, b.scale), y = coefficient_at(b, a.scale);
  return (x > y) - (x < y);
}

bool add_scaled(StoredNumber a, StoredNumber b, StoredNumber* sum) {
  const __int128 exact = coefficient_at(a, b.scale) + coefficient_at(b, a.scale);
  if (exact > INT64_MAX || exact < INT64_MIN) return false;
  *sum = {static_cast<int64_t>(exact), std::max(a.scale, b.scale)};
  return true;
}

struct PageEvaluator::Node {
  Node(ScanStep s, std::span<const NodeId> in) : step(std::move(s)), inputs(in.begin(), in.end()) {}
  const ScanStep step;
  const absl::InlinedVector<NodeId, 3> inputs;
  uint64_t page = 0;  // of the values
  PageValues values;
  std::vector<Bytes> rooms;  // by row, for strings that are not stored as they are
};

PageEvaluator::PageEvaluator() {}  // NOLINT(modernize-use-equals-default): see PageValues
PageEvaluator::~PageEvaluator() = default;

PageEvaluator::NodeId PageEvaluator::add_node(ScanStep step, std::span<const NodeId> inputs) {
  absl::InlinedVector<PageType, 3> types;
  for (const NodeId input : inputs) {
    if (input == kUnknownNode) return kUnknownNode;
    types.push_back(type_of(input));
  }
  for (NodeId id = 0; id < nodes_.size(); ++id) {
    if (nodes_[id]->step == step && std::ranges::equal(nodes_[id]->inputs, inputs)) return id;
  }
  const std::optional<PageType> type = result_type(step, types);
  if (!type || nodes_.size() >= kNodesMax) return kUnknownNode;
  Node& node = *nodes_.emplace_back(std::make_unique<Node>(std::move(step), inputs));
  node.values.type = *type;
  if (node.step.kind == ScanStepKind::kNull) node.values.null = ~Lanes{0};
  if (node.step.kind == ScanStepKind::kConstant) {
    store_fields(node.step.form, 1, node.values,
                 [&](size_t, FoundField* field, const char** floor) {
                   field->bytes = node.step.bytes;
                   *floor = field->bytes.data();
                   return true;
                 });
    if (node.values.unknown != 0)
      node.values.unknown = ~Lanes{0};
    else if (*type == PageType::kString)
      std::fill_n(node.values.strings + 1, kPageRows - 1, node.values.strings[0]);
    else
      std::fill_n(node.values.numbers + 1, kPageRows - 1, node.values.numbers[0]);
  }
  return static_cast<NodeId>(nodes_.size() - 1);
}

PageEvaluator::NodeId PageEvaluator::add(const ScanExpression& expression) {
  if (expression.steps.size() > kNodesMax) return kUnknownNode;
  absl::InlinedVector<NodeId, 8> stack;
  for (const ScanStep& step : expression.steps) {
    const size_t count = input_count(step);
    if (count > stack.size()) return kUnknownNode;
    const NodeId id = add_node(step, std::span(stack).last(count));
    stack.resize(stack.size() - count);
    stack.push_back(id);
  }
  return stack.size() == 1 ? stack[0] : kUnknownNode;
}

PageEvaluator::NodeId PageEvaluator::add_slot(uint32_t slot, ValueForm form) {
  return add_node({.kind = ScanStepKind::kSlot, .form = form, .number = slot}, {});
}

PageEvaluator::NodeId PageEvaluator::add_test(const ColumnTest& test) {
  using enum ScanStepKind;
  if (!test.condition.empty()) {
    const NodeId id = add(test.condition);
    return type_of(id) == PageType::kTruth || type_of(id) == PageType::kNone ? id : kUnknownNode;
  }
  if (test.values.size() > kNodesMax) return kUnknownNode;
  absl::InlinedVector<NodeId, 3> compared = {add_slot(test.slot, test.form)};
  for (const Bytes& value : test.values)
    compared.push_back(add_node({.kind = kConstant, .form = test.form, .bytes = value}, {}));
  const auto arity = static_cast<uint32_t>(compared.size());
  const NodeId any = add_node({.kind = kCompare, .arity = arity, .number = test.accepts}, compared);
  if ((test.accepts & ColumnTest::kNull) == 0) return any;
  const NodeId either[] = {add_node({.kind = kIsNull}, std::span(compared).first(1)), any};
  return add_node({.kind = kOr}, either);
}

PageValues::Type PageEvaluator::type_of(NodeId id) const {
  return id == kUnknownNode ? PageType::kNone : nodes_[id]->values.type;
}

void PageEvaluator::begin_page(std::span<const storage::RowRef> rows) {
  CHECK(rows.size() <= kPageRows);
  rows_ = rows;
  ++page_;
  is_parsed_ = false;
}

const PageValues& PageEvaluator::evaluate(NodeId id, Lanes wanted) {
  if (id == kUnknownNode) return unknown_values();
  Node& node = *nodes_[id];
  if (std::exchange(node.page, page_) != page_) compute(node, wanted);
  return node.values;
}

void PageEvaluator::compute(Node& node, Lanes wanted) {
  using enum ScanStepKind;
  PageValues& out = node.values;
  const auto input = [&](size_t i) -> const PageValues& {
    return evaluate(node.inputs[i], wanted);
  };
  switch (node.step.kind) {
    case kNull:
    case kConstant:
      return;
    case kSlot:
      return read_slot(node, wanted);
    case kKeyField:
    case kRowKeyField:
      return read_key_field(node, wanted);
    case kEntryField:
      return read_entry_field(node, wanted);
    case kAdd:
    case kSubtract:
    case kMultiply:
      return compute_numbers(node.step, input(0), input(1), wanted, out);
    case kTrim:
      out.null = out.unknown = 0;
      copy_values(input(0), wanted, out);
      return for_lanes(out.known(wanted), [&out](size_t lane) {
        out.strings[lane] =
            out.strings[lane].substr(0, out.strings[lane].find_last_not_of(' ') + 1);
      });
    case kCompare: {
      const PageValues& first = input(0);
      out.truth = out.null = 0;
      out.unknown = first.unknown;
      for (size_t i = 1; i < node.inputs.size(); ++i) {
        const PageValues& other = input(i);
        out.null |= first.null | other.null;
        out.unknown |= other.unknown;
        const Lanes open = first.known(other.known(wanted)) & ~out.truth;
        out.truth |= compare_values(first, other, node.step.number, open);
      }
      out.null &= ~out.truth;
      return;
    }
    case kLike:
      return match_pattern(node.step.bytes, input(0), wanted, out);
    case kIsNull:
      out.unknown = input(0).unknown;
      out.truth = input(0).null;
      return;
    case kNot:
      out.unknown = input(0).unknown;
      out.null = input(0).null;
      out.truth = ~input(0).truth;
      return;
    case kAnd:
    case kOr:
      return combine_truths(node.step.kind == kOr, input(0), input(1), wanted, out);
    case kChoose: {
      const Lanes chosen = input(0).true_in(wanted);
      out.null = out.truth = 0;
      out.unknown = input(0).unknown;
      copy_values(input(1), chosen, out);
      return copy_values(input(2), wanted & ~chosen, out);
    }
  }
}

// A slot that the row lacks belongs to a column that was added later: only SQL knows its value.
// So it is with a large value, to which the slot only refers.
void PageEvaluator::read_slot(Node& node, Lanes wanted) {
  if (!std::exchange(is_parsed_, true)) {
    for_lanes(wanted, [this](size_t lane) {
      if (!views_[lane].parse(rows_[lane].value)) views_[lane].count = 0;
    });
  }
  const uint64_t slot = node.step.number;
  store_fields(node.step.form, wanted, node.values,
               [this, slot](size_t lane, FoundField* field, const char** floor) {
                 const RowView& row = views_[lane];
                 if (slot >= row.count || row.is_reference(static_cast<uint32_t>(slot)))
                   return false;
                 field->is_null = row.is_null(static_cast<uint32_t>(slot));
                 *floor = row.nulls;
                 return row.bytes(static_cast<uint32_t>(slot), &field->bytes);
               });
}

void PageEvaluator::read_key_field(Node& node, Lanes wanted) {
  const ScanStep& step = node.step;
  PageValues& out = node.values;
  const char kind = step.bytes.back();
  if (out.type == PageType::kString) node.rooms.resize(kPageRows);
  out.null = out.unknown = 0;
  for_lanes(wanted, [&](size_t lane) {
    BytesView key = rows_[lane].key;
    FoundField field;
    if ((step.kind == ScanStepKind::kRowKeyField && !find_row_key(rows_[lane].value, &key)) ||
        step.number > key.size() || !find_key_field(key.substr(step.number), step.bytes, &field))
      out.unknown |= lane_bit(lane);
    else if (field.is_null)
      out.null |= lane_bit(lane);
    else if (out.type == PageType::kNumber)
      out.numbers[lane] = {read_key_word(field.bytes, is_descending_field(kind)), 0};
    else
      out.strings[lane] = read_key_bytes(field.bytes, kind, &node.rooms[lane]);
  });
}

void PageEvaluator::read_entry_field(Node& node, Lanes wanted) {
  store_fields(
      node.step.form, wanted, node.values, [&](size_t lane, FoundField* field, const char** floor) {
        *floor = rows_[lane].value.data();
        return find_entry_field(rows_[lane].value, node.step.arity == 1, node.step.number, field);
      });
}

}  // namespace quorate::range
