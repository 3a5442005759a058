#include "sql/plan/pushdown.h"

#include "base/mark.h"
#include "sql/plan/access_path.h"
#include "values/types/collation.h"

namespace quorate::sql {
namespace {

using range::ColumnTest;
using range::PartialFunction;
using range::ValueForm;

// Types of one family have the same stored form and order.
struct StoredFamily {
  Oid type;
  ValueForm form;
  friend bool operator==(const StoredFamily&, const StoredFamily&) = default;
};

std::optional<StoredFamily> stored_family(Oid type) {
  type = stored_as(type);
  switch (type) {
    case oid::kInt2:
    case oid::kInt4:
    case oid::kInt8:
      return StoredFamily{oid::kInt8, ValueForm::kInteger};
    case oid::kDate:
    case oid::kTime:
    case oid::kTimestamp:
    case oid::kTimestamptz:
      return StoredFamily{type, ValueForm::kInteger};
    case oid::kNumeric:
      return StoredFamily{type, ValueForm::kDecimal};
    case oid::kText:
    case oid::kVarchar:
      return StoredFamily{oid::kText, ValueForm::kBytes};
    case oid::kBool:
    case oid::kBytea:
    case oid::kUuid:
      return StoredFamily{type, ValueForm::kBytes};
    default:
      return std::nullopt;
  }
}

// 0: it is no comparison. `swapped`: the column is on the right.
uint32_t accepted_orders(ComparisonKind kind, bool swapped) {
  const uint32_t less = swapped ? ColumnTest::kGreater : ColumnTest::kLess;
  const uint32_t greater = swapped ? ColumnTest::kLess : ColumnTest::kGreater;
  switch (kind) {
    case ComparisonKind::kEqual:
      return ColumnTest::kEqual;
    case ComparisonKind::kNotEqual:
      return less | greater;
    case ComparisonKind::kLess:
      return less;
    case ComparisonKind::kLessEqual:
      return less | ColumnTest::kEqual;
    case ComparisonKind::kGreater:
      return greater;
    case ComparisonKind::kGreaterEqual:
      return greater | ColumnTest::kEqual;
    default:
      return 0;
  }
}

// The column at that position, if the values that the scan reads hold it.
const ColumnDescriptor* stored_column(const TableScanNode& scan, uint32_t position) {
  const bool stored =
      scan.range.index == 0 && std::ranges::count(scan.codec->stored_positions(), position) > 0;
  return stored ? &scan.table->columns[position] : nullptr;
}

const ColumnDescriptor* stored_column(const TableScanNode& scan, const CompiledExpr& e) {
  const std::optional<uint32_t> slot = e.plain_slot();
  return slot && *slot < scan.columns.size() ? stored_column(scan, scan.columns[*slot]) : nullptr;
}

// Makes a test of one conjunct. Each function gives false where there is none.
struct TestMaker {
  const TableScanNode& scan;
  uint32_t relation;
  const ExprScope& scope;
  Pushdown::Test test = {};
  std::optional<StoredFamily> family = {};

  bool take_column(const Expr& e) {
    const Expr* plain = plain_column(e);
    if (plain == nullptr || plain->relation != relation) return false;
    const ColumnDescriptor* column = stored_column(scan, plain->index);
    if (column == nullptr) return false;
    test.column = column->id;
    family = stored_family(column->type.oid);
    return family && family == stored_family(e.type.oid);
  }

  bool take_value(const Expr& e) {
    if (!is_stable(e)) return false;
    const Result<CompiledExpr> value = scope.compile(e);
    if (!value.ok() || value->may_wait()) return false;
    test.values.push_back(*value);
    return true;
  }

  bool against(const Expr& column, uint32_t accepts, Oid type, Datum value) {
    test.accepts = accepts;
    return take_column(column) && take_value(*make_const({type, -1}, std::move(value)));
  }

  bool comparison(const Expr& e) {
    if (e.op == nullptr || e.negated || e.args.size() < 2) return false;
    const size_t side = e.kind == ExprKind::kCall && is_stable(*e.args[0]) ? 1 : 0;
    test.accepts = accepted_orders(e.op->comparison, side == 1);
    test.is_array = e.kind == ExprKind::kAnyOf;
    if (test.accepts == 0 || !take_column(*e.args[side]) || !family) return false;
    if (test.accepts != ColumnTest::kEqual && order_of_collation(e.input_collation) != nullptr)
      return false;
    test.form = family->form;
    for (size_t i = 0; i < e.args.size(); ++i) {
      if (i == side) continue;
      const Oid type = test.is_array ? element_type(e.args[i]->type.oid) : e.args[i]->type.oid;
      if (stored_family(type) != family || !take_value(*e.args[i])) return false;
    }
    return true;
  }

  bool make(const Expr& e) {
    switch (e.kind) {
      case ExprKind::kColumn:
        return against(e, ColumnTest::kEqual, oid::kBool, Datum::of_bool(true));
      case ExprKind::kNot:
        return against(*e.args[0], ColumnTest::kEqual, oid::kBool, Datum::of_bool(false));
      case ExprKind::kIsNull:
        test.accepts = ColumnTest::kNull;
        return take_column(*e.args[0]);
      case ExprKind::kIsNotNull:  // no bytes are below the empty string
        return against(*e.args[0], ColumnTest::kEqual | ColumnTest::kGreater, oid::kBytea,
                       Datum::of_bytes(""));
      case ExprKind::kCall:
      case ExprKind::kInList:
      case ExprKind::kAnyOf:
        return comparison(e);
      default:
        return false;
    }
  }
};

std::optional<Pushdown::Aggregate> partial_aggregate(const TableScanNode& scan,
                                                     const AggregateStep& step) {
  if (step.info->ops.add_partial == nullptr || step.distinct || step.filter.valid() ||
      !step.order_by.empty() || !step.by_set.empty())
    return std::nullopt;
  if (step.args.empty()) return Pushdown::Aggregate();
  const ColumnDescriptor* column = stored_column(scan, step.args[0]);
  if (column == nullptr) return std::nullopt;
  const std::string_view name = step.info->name;
  if (name == "count") return Pushdown::Aggregate{PartialFunction::kCount, column->id};
  const std::optional<StoredFamily> family = stored_family(column->type.oid);
  if (!family || family->form == ValueForm::kBytes ||
      family != stored_family(step.arg_types[0].oid))
    return std::nullopt;
  const bool sums = name == "sum" || name == "avg";
  if (!sums && name != "min" && name != "max") return std::nullopt;
  const PartialFunction extreme = name == "min" ? PartialFunction::kMin : PartialFunction::kMax;
  return Pushdown::Aggregate{sums ? PartialFunction::kSum : extreme, column->id, family->form};
}

}  // namespace

std::optional<ValueForm> stored_form(Oid type) {
  const std::optional<StoredFamily> family = stored_family(type);
  return family ? std::optional(family->form) : std::nullopt;
}

std::optional<uint32_t> stored_slot(const RowCodec& codec, ColumnId column) {
  const std::span<const uint32_t> positions = codec.stored_positions();
  for (uint32_t slot = 0; slot < positions.size(); ++slot)
    if (codec.table().columns[positions[slot]].id == column) return slot;
  return std::nullopt;
}

void push_down_filter(PlanNode* filter, uint32_t relation,
                      const std::vector<const Expr*>& conjuncts, const ExprScope& scope) {
  if (filter->children[0]->kind != NodeKind::kTableScan) return;
  auto& scan = filter->children[0]->as<TableScanNode>();
  Pushdown out;
  for (const Expr* e : conjuncts) {
    TestMaker maker{scan, relation, scope};
    if (maker.make(*e)) out.tests.push_back(std::move(maker.test));
  }
  if (out.tests.size() == conjuncts.size()) out.whole_filter = filter;
  if (out.tests.empty()) return;
  MARK("sql: rule scan_programs");
  scan.pushdown = std::make_shared<Pushdown>(std::move(out));
}

void push_down_aggregates(AggregateNode* aggregate) {
  PlanNode* input = aggregate->children[0].get();
  PlanNode& below = input->kind == NodeKind::kFilter ? *input->children[0] : *input;
  if (below.kind != NodeKind::kTableScan) return;
  auto& scan = below.as<TableScanNode>();
  if (!scan.covered || !aggregate->omitted_keys.empty()) return;
  Pushdown out = scan.pushdown ? *scan.pushdown : Pushdown();
  if (input != &scan && input != out.whole_filter) return;
  for (const CompiledExpr& group : aggregate->groups) {
    const ColumnDescriptor* column = stored_column(scan, group);
    if (column == nullptr) return;
    out.groups.push_back(column->id);
  }
  for (const AggregateStep& step : aggregate->aggregates) {
    const std::optional<Pushdown::Aggregate> partial = partial_aggregate(scan, step);
    if (!partial) return;
    out.aggregates.push_back(*partial);
  }
  aggregate->pushdown = scan.pushdown = std::make_shared<Pushdown>(std::move(out));
}

}  // namespace quorate::sql
