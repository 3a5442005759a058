#include "sql/analyze/access/row_security.h"

#include "base/stack.h"
#include "sql/analyze/depth.h"
#include "sql/analyze/query_walk.h"
#include "sql/catalog/privileges.h"
#include "sql/catalog/routine.h"
#include "sql/catalog/stored_names.h"

namespace quorate::sql {
namespace {

void add_inner_queries(Query& q, std::vector<Query*>* out) {
  const auto add = [out](const std::unique_ptr<Query>& inner) {
    if (!inner) return;
    out->push_back(inner.get());
    add_inner_queries(*inner, out);
  };
  check_stack();
  for (const Relation& r : q.relations) add(r.subquery);
  for (const auto& cte : q.writing_ctes) add(cte);
  for (const auto* part : {&q.left, &q.right, &q.source}) add(*part);
  visit_places(q, [&](ExprPtr& e, uint32_t depth) {
    if (depth == 0) add(e->subquery);
    return depth == 0;
  });
}

// Whether today's condition finds all that it names in the past, as it is today.
bool means_same_in_past(const AnalyzeContext& context, const ViewDefinition& condition,
                        const std::vector<RoutinePtr>& routines) {
  const CatalogSnapshot& past = *context.catalog;
  for (const auto& [object, column] : condition.dependencies) {
    if (!has_object(past, object)) return false;
    const TablePtr now = context.present->table(object);
    if (column == 0 || !now) continue;
    const ColumnDescriptor* then = past.table(object)->column(column);
    if (then == nullptr || then->type != now->column(column)->type ||
        then->collation != now->column(column)->collation)
      return false;
  }
  return std::ranges::all_of(routines, [&](const RoutinePtr& r) {
    const ObjectPtr then = past.object(r->oid);
    return then && then->encoded() == r->encoded();
  });
}

// One of its conditions must hold: those of all permissive policies, or that of a restrictive one.
struct PolicyDemand {
  std::string name;  // as PolicyCheck's
  std::vector<const ViewDefinition*> any_of;
  friend bool operator==(const PolicyDemand&, const PolicyDemand&) = default;
};

// The policies of one mention of a table.
class TablePolicies {
 public:
  // `outer`: those whose sub-query has this mention, or null.
  static Status apply_to(Analyzer& a, const std::vector<Query*>& queries,
                         const TablePolicies* outer) {
    for (Query* q : queries) {
      for (uint32_t at = 0; at < q->relations.size(); ++at) {
        const Relation& r = q->relations[at];
        // The other relation of an INSERT is `excluded`.
        if (!r.table || (q->command == Command::kInsert && at != q->target)) continue;
        const bool then = needs_past_rights(a.context()) && r.table->row_security.enabled;
        if (present_table(a.context(), r.table)->row_security.enabled)
          RETURN_IF_ERROR(TablePolicies(a, *q, at, outer, false).apply());
        if (then) RETURN_IF_ERROR(TablePolicies(a, *q, at, outer, true).apply());
      }
    }
    return {};
  }

 private:
  using Demands = std::vector<PolicyDemand>;

  TablePolicies(Analyzer& a, Query& q, uint32_t at, const TablePolicies* outer, bool of_past)
      : a_(a), query_(q), at_(at), outer_(outer), of_past_(of_past) {}

  Status apply() {
    if (!rights_.is_under_policies(*table_)) return {};
    if (!context_.row_security)
      return denied("query would be affected by row-level security policy for table \"" +
                    table_->name + "\"")
          .with_hint(rights_.acts_as(table_->ownership.owner)
                         ? "To disable the policy for the table's owner, use ALTER TABLE NO FORCE "
                           "ROW LEVEL SECURITY."
                         : "");
    switch (at_ == query_.target ? query_.command : Command::kSelect) {
      case Command::kInsert:
        RETURN_IF_ERROR(
            check(PolicyRow::kInserted, with_select(of_new_row(PolicyCommand::kInsert))));
        if (!query_.on_conflict || query_.on_conflict->do_nothing) return {};
        RETURN_IF_ERROR(
            check(PolicyRow::kConflicting, with_select(of_old_row(PolicyCommand::kUpdate))));
        return check_updated();
      case Command::kUpdate:
        RETURN_IF_ERROR(filter(with_select(of_old_row(PolicyCommand::kUpdate))));
        return check_updated();
      case Command::kDelete:
        return filter(with_select(of_old_row(PolicyCommand::kDelete)));
      case Command::kMerge:
        return apply_to_merge();
      case Command::kSelect:
      case Command::kValues:
        break;
    }
    const bool locks = a_.access.needs(named_, privilege::kUpdate);
    return filter(with_select(of_old_row(locks ? PolicyCommand::kUpdate : PolicyCommand::kSelect)));
  }

  Status apply_to_merge() {
    const auto has = [this](Command command) {
      return std::ranges::any_of(query_.merge_actions,
                                 [=](const MergeAction& m) { return m.command == command; });
    };
    if (has(Command::kInsert))
      RETURN_IF_ERROR(check(PolicyRow::kInserted, of_new_row(PolicyCommand::kInsert)));
    if (has(Command::kDelete))
      RETURN_IF_ERROR(check(PolicyRow::kMergeDeletes, of_old_row(PolicyCommand::kDelete)));
    if (has(Command::kUpdate)) {
      RETURN_IF_ERROR(check(PolicyRow::kMergeUpdates, of_old_row(PolicyCommand::kUpdate)));
      RETURN_IF_ERROR(check_updated());
    }
    return filter(with_select({}));
  }

  Status check_updated() {
    return check(PolicyRow::kUpdated, with_select(of_new_row(PolicyCommand::kUpdate)));
  }

  Demands of_old_row(PolicyCommand command) const { return demands(command, false); }
  Demands of_new_row(PolicyCommand command) const { return demands(command, true); }

  Demands demands(PolicyCommand command, bool new_row) const {
    Demands out(1);
    for (const PolicyDescriptor& p : table_->row_security.policies) {
      const auto& condition = new_row && p.check ? p.check : p.filter;
      if (!condition || (p.command != command && p.command != PolicyCommand::kAll) ||
          std::ranges::none_of(p.roles, [this](Oid r) { return r == 0 || rights_.acts_as(r); }))
        continue;
      if (p.permissive)
        out[0].any_of.push_back(&*condition);
      else
        out.push_back({p.name, {&*condition}});
    }
    std::ranges::reverse(
        out[0].any_of);  // PostgreSQL's order, which decides the errors that are met
    if (out[0].any_of.empty()) out.resize(1);
    return out;
  }

  // A statement that reads columns must also be allowed to see the row.
  Demands with_select(Demands list) const {
    if (!a_.access.needs(named_, privilege::kSelect)) return list;
    for (PolicyDemand& d : of_old_row(PolicyCommand::kSelect))
      if (std::ranges::count(list, d) == 0) list.push_back(std::move(d));
    return list;
  }

  Status filter(Demands list) {
    if (list.empty()) return {};
    std::ranges::stable_partition(list, [](const PolicyDemand& d) { return !d.name.empty(); });
    ExprPtr& all = query_.relations[at_].policy;
    if (!all || !of_past_) all = make_expr(ExprKind::kAnd, oid::kBool);
    for (const PolicyDemand& d : list) {
      ASSIGN_OR_RETURN(all->args.emplace_back(), bind(d));
    }
    return {};
  }

  Status check(PolicyRow row, const Demands& list) {
    for (const PolicyDemand& d : list) {
      ASSIGN_OR_RETURN(ExprPtr condition, bind(d));
      query_.policy_checks.push_back({row, d.name, std::move(condition)});
    }
    return {};
  }

  Result<ExprPtr> bind(const PolicyDemand& demand) {
    if (demand.any_of.empty()) return make_const(Type{oid::kBool, -1}, Datum::of_bool(false));
    if (demand.any_of.size() == 1) return bind(*demand.any_of[0]);
    ExprPtr any = make_expr(ExprKind::kOr, oid::kBool);
    for (const ViewDefinition* condition : demand.any_of) {
      ASSIGN_OR_RETURN(any->args.emplace_back(), bind(*condition));
    }
    return any;
  }

  Result<ExprPtr> bind(const ViewDefinition& condition) {
    if (!of_past_) RETURN_IF_ERROR(check_time(condition));
    auto as_view = std::make_shared<TableDescriptor>();
    as_view->view = condition;
    const AccessList::Entry first = a_.access.last() + 1;
    ASSIGN_OR_RETURN(const std::unique_ptr<Query> q, a_.view_query(as_view));
    a_.access.adopt_policy(first, entry_);
    RETURN_IF_ERROR(a_.settle_collations(*q));

    std::vector<Query*> inner;
    add_inner_queries(*q, &inner);
    for (const TablePolicies* open = outer_; open != nullptr && !inner.empty(); open = open->outer_)
      if (open->table_->oid == table_->oid)
        return a_.fail(
            sqlstate::kInvalidObjectDefinition,
            "infinite recursion detected in policy for relation \"" + table_->name + "\"");
    RETURN_IF_ERROR(apply_to(a_, inner, this));
    RETURN_IF_ERROR(check_depth(*q, 0));
    visit_expr(*q->where, [this](Expr& e, uint32_t depth) {
      if (e.kind == ExprKind::kColumn && e.levels_up == depth) e.relation = at_;
    });
    return std::move(q->where);
  }

  // In the past, a table of members would still list those who have lost their right.
  Status check_time(const ViewDefinition& condition) {
    const auto routines = routines_of_closed(present_catalog(context_), condition);
    context_.policy_reads_tables |= !routines;
    if (!context_.present || (routines && means_same_in_past(context_, condition, *routines)))
      return {};
    return denied("row-level security policy for table \"" + table_->name +
                  "\" cannot be applied to the past")
        .with_detail(
            routines
                ? "It uses something that was changed after the time that the transaction reads."
                : "It reads a table, or calls a function that may do so.");
  }

  Analyzer& a_;
  AnalyzeContext& context_ = a_.context();
  Query& query_;
  const uint32_t at_;
  const TablePolicies* const outer_;
  const bool of_past_;  // the policies and roles of the time that is read, not today's
  const TablePtr table_ =
      of_past_ ? query_.relations[at_].table : present_table(context_, query_.relations[at_].table);
  // They differ in a write to a view.
  const AccessList::Entry named_ = query_.relations[at_].access;
  const AccessList::Entry entry_ = a_.access.table_below(named_);
  const Rights rights_{of_past_ ? *context_.catalog : present_catalog(context_), context_.database,
                       a_.access.role_of(entry_, context_, of_past_)};
};

}  // namespace

Status apply_policies(Analyzer& analyzer, Query& statement) {
  if (!analyzer.access.has_row_security(analyzer.context())) return {};
  std::vector<Query*> queries{&statement};
  add_inner_queries(statement, &queries);
  RETURN_IF_ERROR(TablePolicies::apply_to(analyzer, queries, nullptr));
  return check_depth(statement, 0);
}

}  // namespace quorate::sql
