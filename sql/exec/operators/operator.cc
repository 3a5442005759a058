#include "sql/exec/operators/operator.h"

#include "base/conflicts.h"
#include "base/work_meter.h"
#include "runtime/sync.h"
#include "sql/exec/look_ahead.h"
#include "sql/plan/nodes/scan.h"
#include "txn/trace.h"
#include "values/functions/large_call.h"
#include "values/types/key_encoding.h"
#include "values/types/text/collation.h"

namespace quorate::sql {

Operator::Operator(ExecContext& context, const Frame* outer)
    : context_(context), held_(context.memory) {
  base_.outer = outer;
  base_.params = context.params;
  base_.subqueries = context.attempt.subqueries;
  base_.context = context.eval;
  base_.stable_values = context.attempt.stable_values;
}

runtime::Task<Status> breathe(ExecContext& context) {
  CO_RETURN_IF_ERROR(context.cancel.status());
  if (context.rehearsal_of != nullptr) CO_RETURN_IF_ERROR(context.rehearsal_of->may_go_on());
  count_work(kWorkPerLook / 8);  // long statements take turns
  co_await runtime::yield(*context.executor);
  co_return context.cancel.status();
}

Status Operator::of_relation(Status s, const TableDescriptor& table) {
  if (conflict_of(s) != ConflictKind::kNoWait) return s;
  return lock_not_available("row in relation \"" + table.name + "\"");
}

namespace {

// EXPLAIN ANALYZE: counts what an operator gives and how long it took, those below it included.
class Measured final : public Operator {
 public:
  Measured(OperatorPtr inner, const PlanNode& node, ExecContext& context, const Frame* outer)
      : Operator(context, outer),
        inner_(std::move(inner)),
        counters_(context.attempt.counters[&node]) {}
  runtime::Task<Status> open() override {
    ++counters_.loops;
    const runtime::Instant begun = context_.executor->now();
    NodeCounters* const caller = hand_over(&counters_);
    Status s = co_await inner_->open();
    hand_over(caller);
    started_ = false;
    count_since(begun);
    co_return s;
  }
  runtime::Task<Status> next(RowBatch* out) override {
    const runtime::Instant begun = context_.executor->now();
    NodeCounters* const caller = hand_over(&counters_);
    Status s = co_await inner_->next(out);
    hand_over(caller);
    count_since(begun);
    started_ = true;
    if (s.ok()) counters_.rows += out->rows();
    co_return s;
  }
  void send_partials_to(PartialSink* sink) override { inner_->send_partials_to(sink); }
  void keep_first(const SortKey& key, uint64_t rows) override { inner_->keep_first(key, rows); }
  void want(uint64_t rows) override { inner_->want(rows); }
  void skip(uint64_t rows) override { inner_->skip(rows); }
  void will_lock(range::LockMode mode, uint64_t rows) override { inner_->will_lock(mode, rows); }

 private:
  // Counts the traffic so far for the node that has run, and returns that node.
  NodeCounters* hand_over(NodeCounters* to) {
    NodeCounters* const from = std::exchange(context_.attempt.running_node, to);
    txn::Trace* const trace = context_.txn != nullptr ? context_.txn->trace() : nullptr;
    if (trace == nullptr) return from;
    const txn::Trace::Traffic traffic = trace->take_traffic();
    if (from == nullptr) return from;
    from->round_trips += traffic.round_trips;
    from->bytes_received += traffic.bytes_received;
    for (const NodeId node : traffic.leaseholders) {
      const auto at = std::ranges::lower_bound(from->leaseholders, node);
      if (at == from->leaseholders.end() || *at != node) from->leaseholders.insert(at, node);
    }
    return from;
  }
  void count_since(runtime::Instant begun) {
    const runtime::Duration took = context_.executor->now() - begun;
    counters_.time += took;
    if (!started_) counters_.startup_time += took;
  }

  OperatorPtr inner_;
  bool started_ = false;
  NodeCounters& counters_;
};

// Stands in a rehearsal for an operator that has effects, or shares state with the real execution.
class Unrehearsed final : public Operator {
 public:
  using Operator::Operator;
  runtime::Task<Status> open() override { co_return not_rehearsed(); }
  runtime::Task<Status> next(RowBatch*) override { co_return not_rehearsed(); }
  void skip(uint64_t) override {}
};

bool can_be_rehearsed(const PlanNode& node) {
  switch (node.kind) {
    case NodeKind::kTableScan:
    case NodeKind::kPointGet:
    case NodeKind::kLookupJoin:
      return node.as<ScanNode>().lock == range::LockMode::kNone;
    case NodeKind::kResult:
    case NodeKind::kValues:
    case NodeKind::kAppend:
    case NodeKind::kFunctionScan:
    case NodeKind::kFilter:
    case NodeKind::kProject:
    case NodeKind::kProjectSet:
    case NodeKind::kSort:
    case NodeKind::kLimit:
    case NodeKind::kDistinct:
    case NodeKind::kAggregate:
    case NodeKind::kNestedLoop:
    case NodeKind::kHashJoin:
    case NodeKind::kMergeJoin:
    case NodeKind::kSetOperation:
    case NodeKind::kWindow:
      return true;
    default:
      return false;
  }
}

OperatorPtr make_plain(const PlanNode& node, ExecContext& context, const Frame* outer) {
  switch (node.kind) {
    case NodeKind::kResult:
    case NodeKind::kValues:
    case NodeKind::kSystemScan:
    case NodeKind::kFunctionScan:
      return make_rows_source(node, context, outer);
    case NodeKind::kTableScan:
      return make_table_scan(node, context, outer);
    case NodeKind::kAppend:
      return make_append(node, context, outer);
    case NodeKind::kPointGet:
      return make_point_get(node, context, outer);
    case NodeKind::kLookupJoin:
      return make_lookup_join(node, context, outer);
    case NodeKind::kFilter:
    case NodeKind::kProject:
    case NodeKind::kProjectSet:
    case NodeKind::kLimit:
      return make_row_operator(node, context, outer);
    case NodeKind::kSort:
    case NodeKind::kDistinct:
    case NodeKind::kSetOperation:
      return make_sort(node, context, outer);
    case NodeKind::kAggregate:
      return make_aggregate(node, context, outer);
    case NodeKind::kNestedLoop:
    case NodeKind::kHashJoin:
      return make_join(node, context, outer);
    case NodeKind::kMergeJoin:
      return make_merge_join(node, context, outer);
    case NodeKind::kWindow:
      return make_window(node, context, outer);
    case NodeKind::kCteScan:
    case NodeKind::kWith:
    case NodeKind::kRecursiveUnion:
    case NodeKind::kWorkTableScan:
      return make_with(node, context, outer);
    case NodeKind::kLockRows:
      return make_lock_rows(node, context, outer);
    case NodeKind::kInsert:
    case NodeKind::kUpdate:
    case NodeKind::kDelete:
    case NodeKind::kMerge:
      return make_write(node, context, outer);
  }
  UNREACHABLE("plan node");
}

}  // namespace

OperatorPtr make_operator(const PlanNode& node, ExecContext& context, const Frame* outer) {
  count_work(kCallWork);
  if (context.rehearsal_of != nullptr && !can_be_rehearsed(node))
    return std::make_unique<Unrehearsed>(context, outer);
  OperatorPtr plain = make_plain(node, context, outer);
  if (!context.instrument) return plain;
  return std::make_unique<Measured>(std::move(plain), node, context, outer);
}

void RowStore::add(std::span<const Datum> row) {
  count_work(kItemWork + row.size());
  last_bytes_ = row.size() * sizeof(Datum);
  if (row.empty()) ++empty_rows_;
  for (const Datum& d : row) {
    values_.push_back(d.own());
    last_bytes_ += values_.back().heap_bytes();
  }
}

void hash_key(std::span<const Type> types, std::span<const Datum> values, Bytes* out, bool* null) {
  out->clear();
  *null = false;
  for (size_t i = 0; i < values.size(); ++i) {
    const Datum& v = values[i];
    *null |= v.is_null();
    out->push_back(v.is_null() ? 0 : 1);
    if (v.is_null()) continue;
    count_work(kByteWork + size_of(v));
    if (types[i].order != nullptr && types[i].order->equality() != nullptr) {
      encode_key(types[i], v, false, false, *out);
      continue;
    }
    switch (types[i].oid) {
      case oid::kText:
      case oid::kVarchar:
      case oid::kBpchar:
      case oid::kBytea: {  // equal where their bytes are, but for padding
        BytesView bytes = v.as_bytes();
        if (types[i].oid == oid::kBpchar) bytes = without_trailing_blanks(bytes);
        const auto size = static_cast<uint32_t>(bytes.size());
        out->append(reinterpret_cast<const char*>(&size), sizeof size).append(bytes);
        break;
      }
      case oid::kVoid:
        break;
      case oid::kInt2:
      case oid::kInt4:
      case oid::kInt8: {
        const int64_t number = v.as_int();
        out->append(reinterpret_cast<const char*>(&number), sizeof number);
        break;
      }
      default:
        encode_key(Type{types[i].oid}, v, false, false, *out);
    }
  }
}

int compare_rows(const std::vector<SortKey>& keys, std::span<const Datum> a,
                 std::span<const Datum> b) {
  for (const SortKey& k : keys) {
    const Datum &x = a[k.slot], &y = b[k.slot];
    if (x.is_null() || y.is_null()) {
      if (x.is_null() && y.is_null()) continue;
      return x.is_null() == k.nulls_first ? -1 : 1;
    }
    count_work(kItemWork + size_of(x));
    int c = compare(k.type.oid, k.order, x, y);
    if (c != 0) return k.descending ? -c : c;
  }
  return 0;
}

}  // namespace quorate::sql
