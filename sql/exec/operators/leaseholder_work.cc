#include "sql/exec/operators/leaseholder_work.h"

#include "base/mark.h"
#include "sql/exec/operators/program_builder.h"
#include "sql/exec/row_locks.h"
#include "values/types/numbers/numeric.h"
#include "values/types/value_encoding.h"

namespace quorate::sql {
namespace {

// A leaseholder keeps them in memory, and can drop little of a response that is not much larger.
constexpr uint64_t kFirstRowsMax = limits::kScanRowsMax / 4;
// The inner scan of a nested loop would fill the read set with its tests.
constexpr uint64_t kOpensWithTests = 16;
// A smaller fetch is mostly remembered by its keys, which need no tests for the index's conditions.
constexpr size_t kSpanKeysLeast = 512;
// A response with more groups than this may have met the leaseholder's limit.
constexpr size_t kManyGroups = 100;

// Without the policy among its tests, a conflict would tell whether a hidden row matches the others.
bool may_narrow_conflicts(const TableScanNode& node, bool has_whole_filter) {
  return has_whole_filter || !node.tests_policy;
}

Status damaged_partial() { return corruption("partial aggregate from a leaseholder"); }

Result<Datum> partial_result(const Pushdown::Aggregate& aggregate, const range::PartialValue& v) {
  using range::PartialFunction;
  if (v.count == 0 || aggregate.function == PartialFunction::kCountRows ||
      aggregate.function == PartialFunction::kCount)
    return Datum::of_int(0);
  if (v.scale > kNumericScaleMax) return damaged_partial();
  switch (stored_family(aggregate.type)->form) {
    case range::ValueForm::kBytes:
      return decode_value(stored_as(aggregate.type), v.bytes);
    case range::ValueForm::kDecimal:
      return Numeric(v.coefficient, static_cast<int>(v.scale)).to_datum();
    default:
      return Datum::of_int(v.coefficient);
  }
}

}  // namespace

// A row that will be written back, or whose xmin is asked for, comes whole.
void omit_unused_columns(const ScanNode& node, const ExecContext& context,
                         range::ScanProgram* program) {
  constexpr uint32_t kLastBit = 63;
  if (context.client == nullptr || node.with_version || node.table->partition_key ||
      std::ranges::count(node.columns, xmin_position(*node.table)) > 0)
    return;
  const std::span<const uint32_t> stored = node.codec->stored_positions();
  uint64_t used = 0;
  size_t in_value = 0;
  for (const uint32_t position : node.columns) {
    const auto slot = std::ranges::find(stored, position);
    if (slot == stored.end()) continue;
    used |= uint64_t{1} << std::min(static_cast<uint32_t>(slot - stored.begin()), kLastBit);
    ++in_value;
  }
  if (in_value < stored.size()) program->unused_slots = ~used;
  program->unused_keys = in_value == node.columns.size() && !node.table->has_former_key();
}

void LeaseholderWork::open() {
  ++opens_;
  order_.reset();
  last_.reset();
  first_rows_ = 0;
}

void LeaseholderWork::keep_first(const SortKey& key, uint64_t rows) {
  if (key.slot >= node_.columns.size()) return;
  order_ = key;
  first_rows_ = rows;
}

void LeaseholderWork::skip_beyond(const SortKey& key, const Datum& last) {
  if (key.slot >= node_.columns.size()) return;
  order_ = key;
  last_ = last.own();
}

void LeaseholderWork::imitate(const LeaseholderWork& real, IgnoredPartials* sink) {
  sink_ = real.sink_ != nullptr ? sink : nullptr;
  too_many_groups_ = real.too_many_groups_ || (sink_ != nullptr && !real.sink_->takes_partials());
  order_ = real.order_;
  first_rows_ = real.first_rows_;
  last_ = real.last_;
}

bool LeaseholderWork::is_allowed(const txn::ReadOptions& options) const {
  return node_.pushdown && context_.client != nullptr && !context_.skips_damaged_rows &&
         options.lock == range::LockMode::kNone && !node_.table->partition_key;
}

// True if the tests are all of the filter.
bool LeaseholderWork::add_tests(ProgramBuilder& builder) {
  const Pushdown& pushed = *node_.pushdown;
  tests_.clear();
  for (const PushedExpr& condition : pushed.tests)
    if (auto test = builder.test(condition)) tests_.push_back(std::move(*test));
  return !pushed.has_filter ||
         (pushed.whole_filter != nullptr && tests_.size() == pushed.tests.size());
}

void LeaseholderWork::prepare_short(const Read& read, const Frame& frame,
                                    txn::ReadOptions* options) {
  options->program = nullptr;
  options->summary = nullptr;
  options->tests = nullptr;
  if (!is_allowed(*options) || node_.pushdown->tests.empty() || opens_ > kOpensWithTests ||
      context_.txn->isolation() != range::Isolation::kSerializable)
    return;
  ProgramBuilder builder(*node_.codec, read.index, frame);
  const bool is_whole = add_tests(builder);
  if (!tests_.empty() && may_narrow_conflicts(node_, is_whole)) options->tests = &tests_;
}

void LeaseholderWork::prepare(const Read& read, const Frame& frame, txn::ReadOptions* options) {
  options->program = nullptr;
  options->summary = nullptr;
  options->tests = nullptr;
  if (!is_allowed(*options)) return;
  ProgramBuilder builder(*node_.codec, read.index, frame);
  read_ = read;
  program_ = range::ScanProgram();
  summary_ = range::ScanSummary();
  const bool is_whole = add_tests(builder), decides = is_whole && read.gives_rows;
  program_.tests = tests_;
  if (decides && node_.pushdown->aggregates_rows && sink_ != nullptr && !too_many_groups_ &&
      sink_->takes_partials())
    builder.add_aggregation(*node_.pushdown, &program_);
  else if (decides && order_)
    add_order(builder);
  if (read.index == 0) omit_unused_columns(node_, context_, &program_);
  program_.unused_keys &= read.keys == 0;
  // A large fetch is remembered as one span, of which these tell the rows that the index has found.
  // A look needs them too: other workers take the rows that it has found.
  const bool tests_keys = read.keys >= (options->look != nullptr ? 1 : kSpanKeysLeast);
  for (size_t i = 0; tests_keys && i < node_.pushdown->key_tests.size(); ++i)
    if (auto test = builder.test(node_.pushdown->key_tests[i])) tests_.push_back(std::move(*test));
  if (!tests_.empty() && may_narrow_conflicts(node_, is_whole)) options->tests = &tests_;
  const bool has_work = !program_.tests.empty() || program_.aggregates_rows() ||
                        program_.first_rows || program_.unused_slots != 0 || program_.unused_keys;
  if (!has_work) return;
  options->program = &program_;
  options->summary = &summary_;
}

// The test comes last, so that a row for which the filter would raise an error is returned.
void LeaseholderWork::add_order(ProgramBuilder& builder) {
  const uint32_t position = node_.columns[order_->slot];
  if (first_rows_ > 0 && first_rows_ <= kFirstRowsMax) {
    const bool one_less = context_.client->planted.has<"first_rows_one_less">() && first_rows_ > 1;
    program_.first_rows = builder.first_rows(position, *order_, first_rows_ - (one_less ? 1 : 0));
  }
  std::optional<range::ColumnTest> up_to =
      last_ ? builder.test_up_to(position, *order_, *last_) : std::nullopt;
  if (!up_to) return;
  if (context_.client->planted.has<"top_scan_drops_ties">())
    up_to->accepts ^= range::ColumnTest::kEqual;
  program_.tests.push_back(std::move(*up_to));
}

Status LeaseholderWork::take(const range::ScanSummary& summary, size_t returned) {
  if (summary.rows() == 0) return Status();
  MARK_IF(read_.keys > 0, "sql: a program runs on the rows behind an index");
  MARK_IF(read_.index != 0, "sql: a program runs on index entries");
  too_many_groups_ |= summary.groups.size() > kManyGroups && summary.aggregated < returned;
  if (read_.keys == 0) count_scanned(context_, summary.rows());
  for (const range::PartialGroup& group : summary.groups) RETURN_IF_ERROR(deliver(group));
  if (!context_.instrument) return Status();
  context_.attempt.counters[&node_].rows += summary.rows();
  context_.attempt.counters[&node_].at_leaseholder += summary.rows();
  for (const PlanNode* above : {node_.pushdown->whole_filter, node_.pushdown->append})
    if (above != nullptr)
      context_.attempt.counters[above].rows += summary.aggregated + summary.outranked;
  return Status();
}

Status LeaseholderWork::deliver(const range::PartialGroup& group) {
  const Pushdown& pushed = *node_.pushdown;
  if (sink_ == nullptr || group.values.size() != pushed.aggregates.size()) return damaged_partial();
  std::vector<Datum> keys(pushed.groups.size());
  BytesView rest = group.key;
  for (size_t i = 0; i < keys.size(); ++i) {
    const size_t size = rest.empty() ? 1 : static_cast<uint8_t>(rest[0]);
    if (size > rest.size()) return damaged_partial();
    if (size > 0) {
      ASSIGN_OR_RETURN(keys[i], decode_value(pushed.groups[i].type, rest.substr(1, size - 1)));
    }
    rest.remove_prefix(std::max<size_t>(size, 1));
  }
  std::vector<PartialSink::Value> values(group.values.size());
  for (size_t i = 0; i < values.size(); ++i) {
    values[i].count = static_cast<int64_t>(group.values[i].count);
    ASSIGN_OR_RETURN(values[i].result, partial_result(pushed.aggregates[i], group.values[i]));
  }
  return sink_->add_partial(keys, values);
}

}  // namespace quorate::sql
