#include "sql/exec/operators/program_builder.h"

#include "values/types/array.h"
#include "values/types/compare.h"
#include "values/types/value_encoding.h"

namespace quorate::sql {
namespace {

using range::ColumnTest;
using range::ScanExpression;
using range::ScanStep;
using range::ScanStepKind;
using range::ValueForm;

bool add_program_constant(Oid type, const Datum& value, bool trims, ScanExpression* out) {
  const std::optional<StoredFamily> family = stored_family(type);
  ScanStep& step = out->steps.emplace_back();
  if (value.is_null()) return true;
  if (!family || (value.holds_bytes() && value.as_bytes().size() > ProgramBuilder::kValueBytesMax))
    return false;
  step.kind = ScanStepKind::kConstant;
  step.form = family->form;
  encode_value(stored_as(type), value, step.bytes);
  if (trims) step.bytes.resize(without_trailing_blanks(step.bytes).size());
  return true;
}

bool is_single_slot(const ScanExpression& e) {
  return e.steps.size() == 1 && e.steps[0].kind == ScanStepKind::kSlot;
}

// The form without an expression, which is shorter and which every release knows. A row fails a test
// that is null as it fails one that is false.
std::optional<ColumnTest> as_column_test(std::span<const ScanStep> steps) {
  if (steps.size() < 2 || steps[0].kind != ScanStepKind::kSlot ||
      steps[0].form == ValueForm::kFloat)
    return std::nullopt;
  ColumnTest test{static_cast<uint32_t>(steps[0].number), steps[0].form, ColumnTest::kNull, {}};
  if (steps[1].kind == ScanStepKind::kIsNull) {
    if (steps.size() == 2) return test;
    if (steps.size() > 3 || steps[2].kind != ScanStepKind::kNot) return std::nullopt;
    // No bytes are below the empty string.
    return ColumnTest{
        test.slot, ValueForm::kBytes, ColumnTest::kEqual | ColumnTest::kGreater, {""}};
  }
  if (steps.back().kind != ScanStepKind::kCompare) return std::nullopt;
  test.accepts = static_cast<uint32_t>(steps.back().number);
  for (const ScanStep& step : steps.subspan(1, steps.size() - 2)) {
    if (step.kind == ScanStepKind::kNull) continue;
    if (step.kind != ScanStepKind::kConstant || step.form != test.form) return std::nullopt;
    test.values.push_back(step.bytes);
  }
  return test;
}

// In which a response gives a group's value. A field that is not read goes as it is stored.
ValueForm form_of_group(const ScanExpression& value, Oid type) {
  const ScanStep& last = value.steps.back();
  if ((last.kind == ScanStepKind::kSlot || last.kind == ScanStepKind::kEntryField) &&
      last.form == ValueForm::kBytes)
    return last.form;
  const std::optional<StoredFamily> family = stored_family(type);
  if (family) return family->form;
  return type_info(stored_as(type)).rep == Rep::kInt ? ValueForm::kInteger : ValueForm::kBytes;
}

ColumnTest as_test(ScanExpression condition) {
  if (std::optional<ColumnTest> test = as_column_test(condition.steps)) return std::move(*test);
  return ColumnTest{.condition = std::move(condition)};
}

}  // namespace

bool ProgramBuilder::add_column(uint32_t position, ValueForm form, ScanExpression* out) const {
  std::optional<ScanStep> step = codec_.scan_step(index_, position);
  if (!step) return false;
  step->form = form;
  out->steps.push_back(std::move(*step));
  return true;
}

bool ProgramBuilder::add_step(const PushedStep& pushed, ScanExpression* out) const {
  ScanStep step = pushed.step;
  if (step.kind == ScanStepKind::kSlot) {
    const TableDescriptor& table = codec_.table();
    const ColumnDescriptor* column = table.column(pushed.column);
    return column != nullptr &&
           add_column(static_cast<uint32_t>(column - table.columns.data()), step.form, out);
  }
  Datum value;
  if (pushed.value.valid() && !pushed.value.eval(frame_, &value)) return false;
  if (step.kind == ScanStepKind::kConstant)
    return add_program_constant(pushed.value.type().oid, value, pushed.trims, out);
  if (step.kind == ScanStepKind::kLike) {
    if (value.is_null() || value.as_bytes().size() > kValueBytesMax ||
        value.as_bytes().find_first_of("_\\") != BytesView::npos)
      return false;
    step.bytes = value.as_bytes();
  } else if (pushed.value.valid()) {
    if (!value.is_null() && std::cmp_greater(array_cardinality(value), kStepsMax)) return false;
    const Array list = value.is_null() ? Array::of(oid::kInt8, {Datum()}) : Array::open(value);
    for (const Datum& element : list.values)
      if (!add_program_constant(list.element, element, pushed.trims, out)) return false;
    step.arity += static_cast<uint32_t>(list.values.size());
  }
  out->steps.push_back(std::move(step));
  return true;
}

std::optional<ScanExpression> ProgramBuilder::complete(const PushedExpr& pushed) {
  ScanExpression out;
  out.steps.reserve(pushed.size());
  for (const PushedStep& step : pushed)
    if (!add_step(step, &out) || steps_ + out.steps.size() > kStepsMax) return std::nullopt;
  steps_ += out.steps.size();
  return out;
}

std::optional<ColumnTest> ProgramBuilder::test(const PushedExpr& condition) {
  std::optional<ScanExpression> completed = complete(condition);
  if (!completed) return std::nullopt;
  return as_test(std::move(*completed));
}

bool ProgramBuilder::add_aggregation(const Pushdown& pushed, range::ScanProgram* program) {
  using range::PartialFunction;
  if (pushed.groups.size() + pushed.aggregates.size() > kStepsMax / 2) return false;
  std::vector<uint32_t> slots;
  std::vector<range::GroupKey> keys;
  for (const Pushdown::Group& group : pushed.groups) {
    std::optional<ScanExpression> value = complete(group.value);
    if (!value) return false;
    const ValueForm form = form_of_group(*value, group.type);
    if (keys.empty() && is_single_slot(*value) && form == ValueForm::kBytes)
      slots.push_back(static_cast<uint32_t>(value->steps[0].number));
    else if (form != ValueForm::kFloat)
      keys.push_back({std::move(*value), form});
    else
      return false;
  }
  std::vector<range::PartialAggregate> aggregates;
  for (const Pushdown::Aggregate& a : pushed.aggregates) {
    range::PartialAggregate& out = aggregates.emplace_back();
    out.function = a.function;
    if (a.function == PartialFunction::kCountRows) continue;
    std::optional<ScanExpression> argument = complete(a.argument);
    if (!argument) return false;
    const bool counts = a.function == PartialFunction::kCount;
    out.form = counts ? ValueForm::kBytes : stored_family(a.type)->form;
    // A slot is read in the form of the result.
    if (is_single_slot(*argument) && (counts || argument->steps[0].form == out.form))
      out.slot = static_cast<uint32_t>(argument->steps[0].number);
    else
      out.argument = std::move(*argument);
  }
  program->group_slots = std::move(slots);
  program->group_keys = std::move(keys);
  program->aggregates = std::move(aggregates);
  return true;
}

bool ProgramBuilder::add_sorted_column(uint32_t position, const SortKey& key,
                                       ScanExpression* out) const {
  const std::vector<ColumnDescriptor>& columns = codec_.table().columns;
  const std::optional<StoredFamily> family = stored_family(key.type.oid);
  if (!family || key.order != nullptr || position >= columns.size() ||
      columns[position].type.oid != key.type.oid || !add_column(position, family->form, out))
    return false;
  if (family->type == oid::kBpchar) out->steps.push_back({ScanStepKind::kTrim});
  return true;
}

std::optional<range::FirstRowsOnly> ProgramBuilder::first_rows(uint32_t position,
                                                               const SortKey& key, uint64_t count) {
  range::FirstRowsOnly out{count, {}, key.descending, key.nulls_first};
  if (!add_sorted_column(position, key, &out.key)) return std::nullopt;
  return out;
}

std::optional<ColumnTest> ProgramBuilder::test_up_to(uint32_t position, const SortKey& key,
                                                     const Datum& last) {
  ScanExpression column;
  if (last.is_null() || !add_sorted_column(position, key, &column)) return std::nullopt;
  ScanExpression within = column;
  if (!add_program_constant(key.type.oid, last, column.steps.size() > 1, &within))
    return std::nullopt;
  const uint32_t accepts =
      ColumnTest::kEqual | (key.descending ? ColumnTest::kGreater : ColumnTest::kLess);
  within.steps.push_back({.kind = ScanStepKind::kCompare, .arity = 2, .number = accepts});
  std::optional<ColumnTest> out = as_test(std::move(within));
  if (!out || !key.nulls_first) return out;
  if (out->condition.empty()) {
    out->accepts |= ColumnTest::kNull;
    return out;
  }
  std::vector<ScanStep>& steps = out->condition.steps;
  steps.insert(steps.end(), column.steps.begin(), column.steps.end());
  steps.push_back({ScanStepKind::kIsNull});
  steps.push_back({ScanStepKind::kOr});
  return out;
}

// before(1) OR (equal(1) AND (before(2) OR (equal(2) AND ...)))
std::optional<ColumnTest> ProgramBuilder::test_before(std::span<const uint32_t> positions,
                                                      std::span<const SortKey> keys,
                                                      bool is_whole_order,
                                                      std::span<const Datum> row) {
  constexpr size_t kKeysMax = 4;
  ScanExpression out;
  std::vector<ScanStep>& steps = out.steps;
  size_t used = 0, last_equal = 0;
  for (; used < std::min({positions.size(), keys.size(), kKeysMax}); ++used) {
    const SortKey& key = keys[used];
    const Datum& value = row[key.slot];
    ScanExpression column, constant;
    if (!add_sorted_column(positions[used], key, &column) ||
        !add_program_constant(key.type.oid, value, column.steps.size() > 1, &constant))
      break;
    const auto add_is_null = [&] {
      steps.insert(steps.end(), column.steps.begin(), column.steps.end());
      steps.push_back({ScanStepKind::kIsNull});
    };
    const auto add_compare = [&](uint32_t accepts) {
      steps.insert(steps.end(), column.steps.begin(), column.steps.end());
      steps.push_back(constant.steps[0]);
      steps.push_back({.kind = ScanStepKind::kCompare, .arity = 2, .number = accepts});
    };
    if (value.is_null() && !key.nulls_first) {
      add_is_null();
      steps.push_back({ScanStepKind::kNot});
    } else {
      add_compare(key.descending ? ColumnTest::kGreater : ColumnTest::kLess);
    }
    if (!value.is_null() && key.nulls_first) {
      add_is_null();
      steps.push_back({ScanStepKind::kOr});
    }
    last_equal = steps.size();
    if (value.is_null())
      add_is_null();
    else
      add_compare(ColumnTest::kEqual);
  }
  if (used == 0) return std::nullopt;
  if (is_whole_order && used == keys.size())
    steps.resize(last_equal);
  else
    steps.push_back({ScanStepKind::kOr});
  for (size_t i = 1; i < used; ++i) {
    steps.push_back({ScanStepKind::kAnd});
    steps.push_back({ScanStepKind::kOr});
  }
  return ColumnTest{.condition = std::move(out)};
}

}  // namespace quorate::sql
