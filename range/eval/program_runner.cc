#include "range/eval/program_runner.h"

#include <algorithm>

namespace quorate::range {
namespace {

// Keeps a scaled coefficient within 128 bits.
constexpr uint32_t kScaleMax = 18;

struct StoredNumber {
  int64_t coefficient = 0;
  uint32_t scale = 0;

  __int128 at_scale(uint32_t wanted) const {
    __int128 out = coefficient;
    for (uint32_t s = scale; s < wanted; ++s) out *= 10;
    return out;
  }
};

// Nothing for NaN, infinities and coefficients above 63 bits.
std::optional<StoredNumber> read_number(ValueForm form, BytesView in) {
  const auto byte = [in](size_t i) -> uint64_t { return static_cast<uint8_t>(in[i]); };
  if (form == ValueForm::kBytes || in.empty() || in.size() > 10) return std::nullopt;
  uint64_t bits = 0;
  if (form == ValueForm::kInteger) {
    for (size_t i = 0; i < in.size(); ++i) bits |= (byte(i) & 0x7f) << (7 * i);
    return StoredNumber{static_cast<int64_t>((bits >> 1) ^ -(bits & 1)), 0};  // zigzag
  }
  if (in.size() < 2 || byte(0) > 1 || byte(1) > kScaleMax) return std::nullopt;
  for (size_t i = 2; i < in.size(); ++i) bits |= byte(i) << (8 * (i - 2));
  const auto magnitude = static_cast<int64_t>(bits);
  if (magnitude < 0) return std::nullopt;
  return StoredNumber{byte(0) == 0 ? magnitude : -magnitude, static_cast<uint32_t>(byte(1))};
}

uint32_t order_bit(const auto& a, const auto& b) {
  return a < b ? ColumnTest::kLess : a == b ? ColumnTest::kEqual : ColumnTest::kGreater;
}

std::optional<uint32_t> compare_stored(ValueForm form, BytesView a, BytesView b) {
  if (form == ValueForm::kBytes) return order_bit(a.compare(b), 0);
  const std::optional<StoredNumber> x = read_number(form, a), y = read_number(form, b);
  if (!x || !y) return std::nullopt;
  return order_bit(x->at_scale(y->scale), y->at_scale(x->scale));
}

// False for a column that was added after the row was written: only SQL knows its value.
bool read_slot(const RowView& row, uint32_t slot, BytesView* out) {
  return slot < row.count && row.bytes(slot, out);
}

// Nothing where the row cannot be decided here.
std::optional<bool> passes_test(const RowView& row, const ColumnTest& test) {
  BytesView stored;
  if (!read_slot(row, test.slot, &stored)) return std::nullopt;
  if (row.is_null(test.slot)) return (test.accepts & ColumnTest::kNull) != 0;
  for (const Bytes& value : test.values) {
    const std::optional<uint32_t> order = compare_stored(test.form, stored, value);
    if (!order) return std::nullopt;
    if ((test.accepts & *order) != 0) return true;
  }
  return false;
}

}  // namespace

bool fails_a_test(const std::vector<ColumnTest>& tests, BytesView value) {
  RowView row;
  if (tests.empty() || !row.parse(value)) return false;
  return std::ranges::any_of(
      tests, [&row](const ColumnTest& test) { return !passes_test(row, test).value_or(true); });
}

ProgramRunner::ProgramRunner(const ScanProgram& program, ScanSummary& summary)
    : program_(program),
      summary_(summary),
      only_counts_(program.tests.empty() && program.group_slots.empty() &&
                   program.aggregates.size() == 1 &&
                   program.aggregates[0].function == PartialFunction::kCountRows) {
  for (size_t i = 0; i < summary.groups.size(); ++i) groups_.emplace(summary.groups[i].key, i);
}

bool ProgramRunner::consume(BytesView value) {
  if (only_counts_ && !summary_.groups.empty()) {
    ++summary_.groups[0].values[0].count;
    ++summary_.aggregated;
    return true;
  }
  if (!row_.parse(value)) row_ = RowView();  // an index entry: it can only be counted
  for (const ColumnTest& test : program_.tests) {
    const std::optional<bool> passes = passes_test(row_, test);
    if (!passes) return false;
    if (*passes) continue;
    ++summary_.removed;
    return true;
  }
  return program_.aggregates_rows() && make_key() && aggregate();
}

bool ProgramRunner::make_key() {
  key_.clear();
  for (const uint32_t slot : program_.group_slots) {
    BytesView stored;
    if (!read_slot(row_, slot, &stored)) return false;
    if (key_.size() + 1 + stored.size() > kGroupKeyBytesMax) return false;
    key_.push_back(static_cast<char>(row_.is_null(slot) ? 0 : stored.size() + 1));
    key_.append(stored);
  }
  return true;
}

bool ProgramRunner::add(const PartialAggregate& aggregate, PartialValue* to) const {
  using enum PartialFunction;
  BytesView stored;
  if (aggregate.function != kCountRows) {
    if (!read_slot(row_, aggregate.slot, &stored)) return false;
    if (row_.is_null(aggregate.slot)) return true;
  }
  const bool first = to->count++ == 0;
  if (aggregate.function == kCountRows || aggregate.function == kCount) return true;
  const std::optional<StoredNumber> number = read_number(aggregate.form, stored);
  if (!number || (!first && number->scale != to->scale)) return false;
  to->scale = number->scale;
  if (aggregate.function == kSum)
    return !__builtin_add_overflow(to->coefficient, number->coefficient, &to->coefficient);
  if (first || (number->coefficient < to->coefficient) == (aggregate.function == kMin))
    to->coefficient = number->coefficient;
  return true;
}

PartialGroup* ProgramRunner::find_group() {
  if (key_.empty() && !summary_.groups.empty()) return summary_.groups.data();
  const auto found = groups_.find(key_);
  return found == groups_.end() ? nullptr : &summary_.groups[found->second];
}

// Works on a copy, so that a row counts in all aggregates or in none.
bool ProgramRunner::aggregate() {
  PartialGroup* group = find_group();
  if (group != nullptr)
    values_ = group->values;
  else if (groups_.size() < kGroupsMax)
    values_.assign(program_.aggregates.size(), PartialValue());
  else
    return false;
  for (size_t i = 0; i < values_.size(); ++i)
    if (!add(program_.aggregates[i], &values_[i])) return false;
  if (group == nullptr) {
    groups_.emplace(key_, summary_.groups.size());
    group = &summary_.groups.emplace_back(PartialGroup{key_, {}});
  }
  group->values.swap(values_);
  ++summary_.aggregated;
  return true;
}

}  // namespace quorate::range
