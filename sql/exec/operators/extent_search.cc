#include "sql/exec/operators/extent_search.h"

#include "range/row_view.h"
#include "sql/catalog/index_keys.h"
#include "values/types/array.h"

namespace quorate::sql {
namespace {

constexpr uint64_t kEntriesAfterSkip = 16;

}  // namespace

ExtentSearch::ExtentSearch(const TableDescriptor& table, ExtentIndex layout,
                           std::vector<ExtentProbe> probes)
    : layout_(std::move(layout)), primary_(primary_prefix(table)), probes_(std::move(probes)) {
  std::ranges::reverse(probes_);
}

Result<std::unique_ptr<ExtentSearch>> ExtentSearch::open(const TableScanNode& node,
                                                         const Frame& frame,
                                                         txn::LookedRows* look) {
  const IndexDescriptor& index = node.table->indexes[node.range.index];
  ExtentIndex layout(*node.table, index);
  std::vector<ExtentProbe> probes(1, ExtentProbe(index.columns.size()));
  for (const IndexRange::Search& search : node.range.searches) {
    std::vector<Datum> values;
    for (const CompiledExpr& expression : search.values)
      if (!expression.eval(frame, &values.emplace_back())) return frame.error;
    std::vector<Datum> operands =
        search.of_array && !values[0].is_null() ? Array::open(values[0]).values : values;
    std::erase_if(operands, [](const Datum& operand) { return operand.is_null(); });
    layout.narrow(search.column, search.op, operands, &probes);
  }
  auto out = std::make_unique<ExtentSearch>(*node.table, std::move(layout), std::move(probes));
  out->scan_.wait = node.wait;
  out->scan_.look = look;
  return Result<std::unique_ptr<ExtentSearch>>(std::move(out));
}

void ExtentSearch::begin_probe() {
  windows_ = layout_.windows(probes_.back());
  program_.tests = layout_.tests(probes_.back());
  probes_.pop_back();
  scan_.span = {windows_.front().start, windows_.back().end};
  scan_.tests = &program_.tests;
  scan_.rows_max = kEntriesAfterSkip;
  std::ranges::reverse(windows_);
}

void ExtentSearch::skip_to_window() {
  KeySpan& rest = scan_.span;
  while (!windows_.empty() && (rest.empty() || windows_.back().end <= rest.start))
    windows_.pop_back();
  scan_.rows_max = std::min<uint64_t>(4 * scan_.rows_max, limits::kScanRowsMax);
  if (windows_.empty() || rest.start >= windows_.back().start) return;
  rest.start = windows_.back().start;
  scan_.rows_max = kEntriesAfterSkip;
}

bool ExtentSearch::passes(BytesView value) const {
  using range::ColumnTest;
  range::RowView row;
  return !row.parse(value) || std::ranges::all_of(program_.tests, [&row](const ColumnTest& test) {
    BytesView stored;
    if (test.slot >= row.count || !row.bytes(test.slot, &stored)) return true;
    const int order = stored.compare(test.values[0]);
    const uint32_t found = order < 0   ? ColumnTest::kLess
                           : order > 0 ? ColumnTest::kGreater
                                       : ColumnTest::kEqual;
    return !row.is_null(test.slot) && (test.accepts & found) != 0;
  });
}

runtime::Task<Result<std::vector<Bytes>>> ExtentSearch::next(txn::Transaction* txn) {
  if (windows_.empty()) begin_probe();
  range::RowSet entries;
  if (!txn->try_scan(scan_, &scan_.span, &entries)) {
    range::ScanSummary summary;
    txn::ScanOptions options = scan_;
    // With a program the range would not stop before the last window's end.
    if (windows_.size() == 1 && !program_.tests.empty()) options.program = &program_;
    options.summary = &summary;
    CO_ASSIGN_OR_RETURN(entries, co_await txn->scan(std::move(options), &scan_.span));
  }
  skip_to_window();
  std::vector<Bytes> keys;
  for (size_t i = 0; i < entries.size(); ++i) {
    if (!passes(entries.value(i))) continue;
    CO_ASSIGN_OR_RETURN(const BytesView columns, layout_.primary_columns(entries.key(i)));
    keys.emplace_back(primary_).append(columns);
  }
  co_return std::move(keys);
}

}  // namespace quorate::sql
