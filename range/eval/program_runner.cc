#include "range/eval/program_runner.h"

#include <algorithm>

#include "base/mark.h"

namespace quorate::range {
namespace {

// On one node, a shorter value is copied faster than it is narrowed.
constexpr size_t kNarrowedBytesLeast = 256;
// Of the tests, the group columns and the aggregates, each.
constexpr size_t kProgramListMax = 128;

uint64_t lane_count(Lanes lanes) { return static_cast<uint64_t>(std::popcount(lanes)); }

// Whether values of that type can be sent in that form.
bool has_form(PageValues::Type type, ValueForm form) {
  if (type == PageValues::Type::kNone) return true;
  if (form == ValueForm::kBytes) return type == PageValues::Type::kString;
  return form != ValueForm::kFloat && type == PageValues::Type::kNumber;
}

Lanes with_long_strings(const PageValues& values, Lanes among) {
  Lanes out = 0;
  if (values.type != PageValues::Type::kString) return out;
  for_lanes(values.known(among), [&](size_t lane) {
    if (values.strings[lane].size() > ProgramRunner::kKeptStringBytesMax) out |= lane_bit(lane);
  });
  return out;
}

// Of values that compare as equal the later one stays, as in SQL's min() and max().
void keep_extreme(const PageValues& values, size_t lane, bool is_min, PartialValue& to) {
  const bool is_string = values.type == PageValues::Type::kString;
  const int order = is_string ? values.strings[lane].compare(to.bytes)
                              : compare_numbers(values.numbers[lane], {to.coefficient, to.scale});
  if (to.count++ > 0 && (is_min ? order > 0 : order < 0)) return;
  if (is_string) {
    to.bytes.assign(values.strings[lane]);
  } else {
    to.coefficient = values.numbers[lane].coefficient;
    to.scale = values.numbers[lane].scale;
  }
}

}  // namespace

Lanes rows_failing(const std::vector<ColumnTest>& tests, std::span<const storage::RowRef> rows) {
  const Lanes all = first_lanes(rows.size());
  Lanes open = all;
  if (tests.empty() || rows.empty()) return 0;
  PageEvaluator evaluator;
  evaluator.begin_page(rows);
  for (size_t i = 0; i < tests.size() && open != 0; ++i) {
    const PageValues& values = evaluator.evaluate(evaluator.add_test(tests[i]), open);
    open = values.true_in(open) | (values.unknown & open);
  }
  return all & ~open;
}

ProgramRunner::ProgramRunner(const ScanProgram& program, Answer answer, bool is_remote)
    : answer_(answer),
      is_remote_(is_remote),
      omits_keys_(program.unused_keys && answer == Answer::kOfScan),
      unused_slots_(program.unused_slots) {
  if (program.tests.size() > kProgramListMax) return;
  for (const ColumnTest& test : program.tests) tests_.push_back(evaluator_.add_test(test));
  if (program.aggregates_rows()) {
    aggregates_rows_ = compile_aggregates(program);
  } else if (const auto& first = program.first_rows; first && first->count > 0) {
    const PageEvaluator::NodeId node = evaluator_.add(first->key);
    if (evaluator_.type_of(node) != PageValues::Type::kTruth)
      order_ = Order{node, first->count, first->descending, first->nulls_first};
  }
}

// False if they are malformed.
bool ProgramRunner::compile_aggregates(const ScanProgram& program) {
  using enum PartialFunction;
  if (program.group_slots.size() + program.group_keys.size() > kProgramListMax ||
      program.aggregates.size() > kProgramListMax)
    return false;
  for (const uint32_t slot : program.group_slots)
    group_columns_.push_back({evaluator_.add_slot(slot, ValueForm::kBytes), ValueForm::kBytes});
  for (const GroupKey& key : program.group_keys) {
    group_columns_.push_back({evaluator_.add(key.value), key.form});
    if (!has_form(evaluator_.type_of(group_columns_.back().node), key.form)) return false;
  }
  for (const PartialAggregate& a : program.aggregates) {
    Aggregate& out = aggregates_.emplace_back();
    out.function = a.function;
    out.form = a.form;
    if (a.function == kCountRows) continue;
    out.node =
        a.argument.empty() ? evaluator_.add_slot(a.slot, a.form) : evaluator_.add(a.argument);
    if (a.function == kCount) continue;
    if (!has_form(evaluator_.type_of(out.node), a.form)) return false;
    if (a.function == kSum && a.form == ValueForm::kBytes) return false;
  }
  return true;
}

void ProgramRunner::run(std::span<const storage::RowRef> rows, Lanes present, RowSet& out) {
  evaluator_.begin_page(rows);
  Lanes passed = present, returned = 0;
  for (size_t i = 0; i < tests_.size() && passed != 0; ++i) {
    const PageValues& values = evaluator_.evaluate(tests_[i], passed);
    returned |= values.unknown & passed;
    passed = values.true_in(passed);
  }
  summary_.removed += lane_count(present & ~passed & ~returned);
  Lanes ranked = 0;
  if (passed != 0 && aggregates_rows_) passed &= ~aggregate(passed);
  MARK_IF(returned != 0 || (aggregates_rows_ && passed != 0),
          "range: a program returns a row that it cannot decide");
  if (passed != 0 && order_) passed &= ~outrank(passed, &ranked);
  returned |= passed;
  for_lanes(answer_ == Answer::kOfGet ? first_lanes(rows.size()) : returned, [&](size_t lane) {
    if ((returned & lane_bit(lane)) == 0) return out.add_absent(rows[lane].key, rows[lane].ts);
    if ((ranked & lane_bit(lane)) != 0) ranks_.emplace_back(rank_of(lane)).row = out.size();
    add_row(rows[lane], out);
  });
  // Each time the answer has doubled, so that a row is copied twice on the average.
  if (order_ && answer_ == Answer::kOfScan && out.size() >= 2 * rows_when_dropped_ + kPageRows)
    drop_outranked(out);
}

void ProgramRunner::add_row(const storage::RowRef& row, RowSet& out) {
  const bool narrows = unused_slots_ != 0 &&
                       (is_remote_ || row.value.size() >= kNarrowedBytesLeast) &&
                       narrow_row(row.value, unused_slots_, &narrowed_);
  // Large values are found by their row's key.
  const bool omits_key = omits_keys_ && !has_references(row.value);
  out.add(omits_key ? BytesView() : row.key, narrows ? narrowed_ : row.value, row.ts);
}

ScanSummary ProgramRunner::finish(RowSet& out) {
  if (order_) drop_outranked(out);
  return std::move(summary_);
}

// --- aggregates ---

// A row counts in all aggregates or in none, so all that could keep it out is looked at first.
Lanes ProgramRunner::aggregate(Lanes passed) {
  if (summary_.groups.size() >= 2 * kGroupsMax) return 0;  // by restart_sum()
  uint32_t groups[kPageRows];
  const Lanes rows = find_groups(aggregatable(passed), groups);
  if (rows == 0) return 0;
  for (size_t a = 0; a < aggregates_.size(); ++a) add_values(a, rows, groups);
  summary_.aggregated += lane_count(rows);
  return rows;
}

Lanes ProgramRunner::aggregatable(Lanes passed) {
  for (const Aggregate& a : aggregates_) {
    if (a.function == PartialFunction::kCountRows) continue;
    const PageValues& values = evaluator_.evaluate(a.node, passed);
    passed &= ~values.unknown;
    if (a.function != PartialFunction::kCount) passed &= ~with_long_strings(values, passed);
  }
  return passed;
}

uint32_t ProgramRunner::add_group(BytesView key) {
  summary_.groups.push_back({Bytes(key), std::vector<PartialValue>(aggregates_.size())});
  summary_bytes_ += sizeof(PartialGroup) + key.size() + aggregates_.size() * sizeof(PartialValue);
  return static_cast<uint32_t>(summary_.groups.size() - 1);
}

// Gives the rows that have a group, and sets its position for each.
Lanes ProgramRunner::find_groups(Lanes passed, uint32_t* groups) {
  if (group_columns_.empty()) {
    if (passed != 0 && summary_.groups.empty()) add_group({});
    std::fill_n(groups, kPageRows, 0);
    return passed;
  }
  const PageValues* columns[kProgramListMax];
  for (size_t c = 0; c < group_columns_.size(); ++c) {
    columns[c] = &evaluator_.evaluate(group_columns_[c].node, passed);
    passed &= ~columns[c]->unknown;
  }
  for_lanes(passed, [&](size_t lane) {
    char key[kGroupKeyBytesMax], number[10];
    size_t size = 0;
    for (size_t c = 0; c < group_columns_.size(); ++c) {
      const PageValues& values = *columns[c];
      const bool is_null = (values.null & lane_bit(lane)) != 0;
      const ValueForm form = group_columns_[c].form;
      const BytesView value =
          is_null ? BytesView()
          : form == ValueForm::kBytes
              ? values.strings[lane]
              : BytesView(number, write_stored_number(form, values.numbers[lane], number));
      if (size + 1 + value.size() > sizeof key) {
        passed &= ~lane_bit(lane);
        return;
      }
      key[size++] = static_cast<char>(is_null ? 0 : value.size() + 1);
      size += value.copy(key + size, value.size());
    }
    if (const auto found = groups_.find(absl::string_view(key, size)); found != groups_.end())
      groups[lane] = found->second;
    else if (groups_.size() < kGroupsMax)
      groups[lane] = groups_[Bytes(key, size)] = add_group({key, size});
    else
      passed &= ~lane_bit(lane);
  });
  return passed;
}

void ProgramRunner::add_values(size_t aggregate, Lanes rows, const uint32_t* groups) {
  using enum PartialFunction;
  const Aggregate& a = aggregates_[aggregate];
  const auto value_for = [&](size_t lane) -> PartialValue& {
    return summary_.groups[groups[lane]].values[aggregate];
  };
  const PageValues* values =
      a.function == kCountRows ? nullptr : &evaluator_.evaluate(a.node, rows);
  if (values != nullptr) rows = values->known(rows);
  if (a.function == kCountRows || a.function == kCount) {
    if (group_columns_.empty())
      summary_.groups[0].values[aggregate].count += lane_count(rows);
    else
      for_lanes(rows, [&](size_t lane) { ++value_for(lane).count; });
  } else if (a.function == kSum) {
    for_lanes(rows, [&](size_t lane) {
      StoredNumber sum = values->numbers[lane];
      if (const PartialValue& old = value_for(lane);
          !add_numbers({old.coefficient, old.scale}, sum, &sum))
        restart_sum(groups[lane], aggregate);
      PartialValue& to = value_for(lane);
      ++to.count;
      to.coefficient = sum.coefficient;
      to.scale = sum.scale;
    });
  } else {
    for_lanes(rows, [&](size_t lane) {
      PartialValue& to = value_for(lane);
      const size_t before = to.bytes.size();
      keep_extreme(*values, lane, a.function == kMin, to);
      summary_bytes_ += to.bytes.size() - before;
    });
  }
}

// A sum that would overflow goes into a group of its own, with the same key.
void ProgramRunner::restart_sum(uint32_t group, size_t aggregate) {
  MARK("range: a partial sum would overflow");
  const uint32_t closed = add_group(summary_.groups[group].key);
  std::swap(summary_.groups[closed].values[aggregate], summary_.groups[group].values[aggregate]);
}

// --- the first rows of an order ---

ProgramRunner::Rank ProgramRunner::rank_of(size_t lane) {
  const PageValues& values = evaluator_.evaluate(order_->node, lane_bit(lane));
  Rank rank;
  rank.is_null = (values.null & lane_bit(lane)) != 0;
  if (rank.is_null) return rank;
  if (values.type == PageValues::Type::kString)
    rank.string = values.strings[lane];
  else
    rank.number = values.numbers[lane];
  return rank;
}

bool ProgramRunner::ranks_before(const Rank& a, const Rank& b) const {
  if (a.is_null || b.is_null) return a.is_null != b.is_null && a.is_null == order_->nulls_first;
  int order = compare_numbers(a.number, b.number);
  if (order == 0) order = a.string.compare(b.string);
  return order_->descending ? order > 0 : order < 0;
}

Lanes ProgramRunner::outrank(Lanes passed, Lanes* ranked) {
  const PageValues& values = evaluator_.evaluate(order_->node, passed);
  *ranked = passed & ~values.unknown & ~with_long_strings(values, passed);
  Lanes late = 0;
  for_lanes(last_rank_ ? *ranked : 0, [&](size_t lane) {
    if (ranks_before(*last_rank_, rank_of(lane))) late |= lane_bit(lane);
  });
  summary_.outranked += lane_count(late);
  return late;
}

void ProgramRunner::drop_outranked(RowSet& out) {
  if (ranks_.size() <= order_->count) return;
  const auto before = [this](const Rank& a, const Rank& b) { return ranks_before(a, b); };
  const auto last = ranks_.begin() + static_cast<ptrdiff_t>(order_->count - 1);
  std::nth_element(ranks_.begin(), last, ranks_.end(), before);
  last_rank_ = *last;
  std::vector<bool> dropped(out.size());
  summary_.outranked += std::erase_if(ranks_, [&](const Rank& rank) {
    const bool is_late = before(*last_rank_, rank);
    dropped[rank.row] = is_late;
    return is_late;
  });
  MARK("range: rows after the first of an order are dropped");
  RowSet kept;
  std::vector<size_t> places(out.size());
  for (size_t i = 0; i < out.size(); ++i) {
    places[i] = kept.size();
    if (out.present(i) && !dropped[i])
      kept.add(out.key(i), out.value(i), out.ts(i));
    else if (answer_ == Answer::kOfGet)
      kept.add_absent(out.key(i), out.ts(i));
  }
  for (Rank& rank : ranks_) rank.row = places[rank.row];
  out = std::move(kept);
  rows_when_dropped_ = out.size();
}

}  // namespace quorate::range
