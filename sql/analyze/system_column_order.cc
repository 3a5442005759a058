#include "sql/analyze/system_column_order.h"

#include <map>

#include "base/stack.h"
#include "sql/analyze/ctid.h"
#include "sql/analyze/query_walk.h"
#include "sql/analyze/window.h"

namespace quorate::sql {
namespace {

// What a value is made of. One that is made of several has the last of them.
enum class ValueOrigin : uint8_t {
  kOther,
  kBucket,          // ntile() in the order of ctid
  kOwnTransaction,  // the id of the current transaction
  kCtid,            // only where its order is not that of insertion
  kOutermostCtid,   // min() or max() of that over a whole table
  kXmin
};
using ValueOrigins = std::vector<ValueOrigin>;

bool is_from_ctid(ValueOrigin origin) {
  return origin == ValueOrigin::kCtid || origin == ValueOrigin::kOutermostCtid;
}

// Only a system column is cast to its own type.
bool is_xmin(const Expr& e) {
  return e.kind == ExprKind::kCast && e.type.oid == oid::kXid &&
         e.args[0]->kind == ExprKind::kColumn && e.args[0]->type.oid == oid::kXid;
}

// Whether the table is stored by a hidden row id or a serial number.
bool is_in_order_of_insertion(const TableDescriptor& table) {
  const IndexDescriptor& rows = table.indexes[0];
  if (!rows.primary) return table.rowid_type().oid == oid::kInt8;
  const ColumnDescriptor& key = *table.column(rows.columns[0].column);
  return rows.columns.size() == 1 &&
         (key.identity != Identity::kNone || key.default_sql.starts_with("nextval("));
}

bool is_min_or_max(std::string_view name) { return name == "min" || name == "max"; }

bool has_prefix_among(std::string_view name, std::initializer_list<std::string_view> prefixes) {
  return std::ranges::any_of(prefixes, [name](std::string_view p) { return name.starts_with(p); });
}

class SystemColumnOrderCheck {
 public:
  // Gives the origins of its targets.
  ValueOrigins query(Query& q) {
    check_stack();
    const size_t level = levels_.size();
    levels_.push_back({&q, std::vector<ValueOrigins>(q.relations.size())});
    for (size_t r = 0; r < q.relations.size(); ++r) {
      if (!q.relations[r].subquery) continue;
      ValueOrigins columns = query(*q.relations[r].subquery);
      levels_[level].relations[r] = std::move(columns);
    }
    if (q.left) {
      ValueOrigins columns = query(*q.left);
      const ValueOrigins right = query(*q.right);
      for (size_t i = 0; i < std::min(columns.size(), right.size()); ++i)
        columns[i] = std::max(columns[i], right[i]);
      levels_[level].relations[0] = std::move(columns);
    }
    if (q.source) query(*q.source);
    for (const auto& write : q.writing_ctes) query(*write);

    std::map<const Expr*, ValueOrigin> found;
    visit_places(q, [&](ExprPtr& e, uint32_t depth) {
      if (depth > 0) return false;
      if (const ValueOrigin origin = expr(*e); origin != ValueOrigin::kOther)
        found[e.get()] = origin;
      return false;
    });
    ValueOrigins targets;
    for (const Target& t : q.targets) targets.push_back(found[t.expr.get()]);
    for (const SortItem& item : q.order_by) {
      const bool walks = levels_[level].has_ctid_bound && !item.descending && q.distinct_on.empty();
      const bool only_groups = std::ranges::count(q.distinct_on, item.target) > 0;
      if (!only_groups && !(walks && is_from_ctid(targets[item.target])))
        refuse_order_of(targets[item.target]);
    }
    levels_.pop_back();
    return targets;
  }

  Status verdict() const { return verdict_; }

 private:
  struct Level {
    const Query* query = nullptr;
    std::vector<ValueOrigins> relations;  // of their columns; empty: kOther
    bool has_ctid_bound = false;
  };

  void refuse_order_of(ValueOrigin origin) {
    if (origin == ValueOrigin::kXmin) {
      verdict_ =
          unimplemented("using xmin as an ordered transaction id")
              .with_detail("A row's xmin is a random number, which only tells its versions apart.")
              .with_hint("To find changed rows, use a publication or a timestamp column.");
    } else if (is_from_ctid(origin)) {
      verdict_ =
          unimplemented("choosing rows by the order of ctid is not supported for this table")
              .with_detail("Its rows are stored in the order of their key, not of their insertion.")
              .with_hint("Order the rows by the primary key or by a timestamp column.");
    }
  }

  Level* level_at(uint32_t levels_up) {
    return levels_up < levels_.size() ? &levels_[levels_.size() - 1 - levels_up] : nullptr;
  }

  ValueOrigin column(const Expr& e) {
    const Level* const level = e.kind == ExprKind::kColumn ? level_at(e.levels_up) : nullptr;
    if (level == nullptr || e.relation >= level->relations.size()) return ValueOrigin::kOther;
    const ValueOrigins& columns = level->relations[e.relation];
    return e.index < columns.size() ? columns[e.index] : ValueOrigin::kOther;
  }

  ValueOrigin ctid(const Expr& e) {
    const Expr* const key = find_kind(e, ExprKind::kColumn);
    const Level* const level = key != nullptr ? level_at(key->levels_up) : nullptr;
    const TablePtr table =
        level != nullptr ? level->query->relations[key->relation].table : nullptr;
    return table && is_in_order_of_insertion(*table) ? ValueOrigin::kOther : ValueOrigin::kCtid;
  }

  // `other` is the expression of `b`, or null.
  void compare(ValueOrigin a, ValueOrigin b, const Expr* other, bool by_order) {
    if (a == ValueOrigin::kXmin) {
      // Every xmin is above 0 here too.
      const bool zero = other != nullptr && is_constant(*other) && other->value.holds_int() &&
                        other->value.as_int() == 0;
      if ((by_order && !zero) || b == ValueOrigin::kOwnTransaction) refuse_order_of(a);
    } else if (is_from_ctid(a) && is_from_ctid(b)) {
      if (by_order || a != b) refuse_order_of(a);
    } else if (is_from_ctid(a) && by_order) {
      levels_.back().has_ctid_bound = true;
    }
  }

  ValueOrigin subquery(Expr& e, const ValueOrigins& args) {
    const ValueOrigins columns = query(*e.subquery);
    for (size_t i = 0; i < std::min(args.size(), columns.size()); ++i) {
      compare(args[i], columns[i], nullptr, false);
      compare(columns[i], args[i], nullptr, false);
    }
    return e.type.oid == oid::kBool || columns.empty() ? ValueOrigin::kOther : columns[0];
  }

  ValueOrigin aggregate(Expr& e, ValueOrigin arg) {
    if (e.aggregate->filter) expr(*e.aggregate->filter);
    for (const AggregateCall::Order& key : e.aggregate->order_by) refuse_order_of(expr(*key.expr));
    const std::string_view name = e.aggregate->info->name;
    if (!is_min_or_max(name)) return name == "array_agg" ? arg : ValueOrigin::kOther;
    const Query& q = *levels_.back().query;
    // The ends of a table, or of its buckets, are what a walk needs.
    const auto is_bucket = [this](const ExprPtr& key) {
      return column(*key) == ValueOrigin::kBucket;
    };
    if (is_from_ctid(arg) && !q.where && !e.aggregate->filter && q.relations.size() == 1 &&
        std::ranges::all_of(q.group_by, is_bucket))
      return q.group_by.empty() ? ValueOrigin::kOutermostCtid : ValueOrigin::kOther;
    refuse_order_of(arg);
    return arg;
  }

  ValueOrigin window(const WindowCall& call, const ValueOrigins& args) {
    for (size_t i = call.order_at(); i < call.offsets_at(); ++i) {
      if (call.name == "ntile" && call.partition_keys == 0 && is_from_ctid(args[i]))
        return ValueOrigin::kBucket;
      refuse_order_of(args[i]);
    }
    if (call.arguments == 0 || call.name == "count") return ValueOrigin::kOther;
    if (is_min_or_max(call.name)) refuse_order_of(args[0]);
    return args[0];
  }

  ValueOrigin expr(Expr& e) {
    check_stack();
    if (e.kind == ExprKind::kColumn) return column(e);
    if (is_xmin(e)) return ValueOrigin::kXmin;
    if (is_ctid(e)) return ctid(e);
    ValueOrigins args;
    for (const ExprPtr& arg : e.args) args.push_back(arg ? expr(*arg) : ValueOrigin::kOther);
    const ValueOrigin all = args.empty() ? ValueOrigin::kOther : std::ranges::max(args);
    if (e.subquery) return subquery(e, args);
    if (e.aggregate) return aggregate(e, all);
    if (e.window) return window(*e.window, args);
    if (e.kind == ExprKind::kGreatest || e.kind == ExprKind::kLeast) refuse_order_of(all);
    if (e.op != nullptr) {
      const std::string_view op = e.op->name;
      const bool by_order = op == "<" || op == "<=" || op == ">" || op == ">=";
      for (size_t i = 1; i < args.size(); ++i) {
        compare(args[0], args[i], e.args[i].get(), by_order);
        compare(args[i], args[0], e.args[0].get(), by_order);
      }
    } else if (e.function != nullptr) {
      if (has_prefix_among(e.function->name, {"txid_current", "pg_current_xact_id"}))
        return ValueOrigin::kOwnTransaction;
      if (all == ValueOrigin::kXmin &&
          has_prefix_among(e.function->name, {"txid_", "pg_xact_", "pg_visible_in_snapshot"}))
        refuse_order_of(all);
    }
    return e.type.oid == oid::kBool ? ValueOrigin::kOther : all;
  }

  std::vector<Level> levels_;
  Status verdict_;
};

}  // namespace

Status check_system_column_order(Query& statement) {
  SystemColumnOrderCheck check;
  check.query(statement);
  return check.verdict();
}

}  // namespace quorate::sql
