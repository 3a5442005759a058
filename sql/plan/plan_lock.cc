// Row locks of FOR UPDATE and of writes, and what is tested again for a row that changed before it
// was locked (safety: changed-row).
//
// The condition is taken from the query as it is planned, where sub-queries may have become joins.
// So a sub-query that runs once keeps its value. As in PostgreSQL, a row stays joined with the rows
// that it was joined with.
#include <algorithm>

#include "sql/analyze/ctid.h"
#include "sql/analyze/text_rules.h"
#include "sql/plan/partition_tree.h"
#include "sql/plan/planner_impl.h"
#include "values/types/text/collation.h"

namespace quorate::sql {

// A conjunct of WHERE or of a join, or a join that stands for a sub-query.
struct QueryPlanner::ConditionPart {
  const Expr* condition = nullptr;
  const FromNode* subquery = nullptr;  // the join, whose condition that is
  const FromNode* nullable = nullptr;  // what becomes null if it fails; null: the row goes
};

namespace {

// Each level of locking sub-queries doubles the plans of those inside it.
constexpr uint32_t kNestedRechecksMax = 1000;

void nullable_relations(const FromNode& n, bool nullable, std::set<uint32_t>* out) {
  if (n.relation) {
    if (nullable) out->insert(*n.relation);
    return;
  }
  const bool left = n.join == JoinKind::kRight || n.join == JoinKind::kFull;
  const bool right = n.join == JoinKind::kLeft || n.join == JoinKind::kFull;
  nullable_relations(*n.left, nullable || left, out);
  nullable_relations(*n.right, nullable || right, out);
}

bool uses_any_of(const Expr& e, const std::vector<uint32_t>& relations) {
  return std::ranges::any_of(relations_of(e),
                             [&](uint32_t r) { return std::ranges::binary_search(relations, r); });
}

std::vector<uint32_t> slots_used(const Expr& e, const Layout& row) {
  std::vector<uint32_t> slots;
  for_each_column(e, 0, [&](uint32_t relation, uint32_t column) {
    if (const auto slot = row.column(relation, column)) slots.push_back(*slot);
  });
  return slots;
}

bool skips_locked_rows(const RowLock& lock) { return lock.wait == range::WaitPolicy::kSkipLocked; }

bool is_own_column(const Expr& e) { return e.kind == ExprKind::kColumn && e.levels_up == 0; }

// The columns alone, but for those of some relations (sorted).
Layout columns_without(const Layout& layout, const std::vector<uint32_t>& relations) {
  Layout out;
  for (const auto& [column, slot] : layout.columns())
    if (!std::ranges::binary_search(relations, column.first))
      out.add_column(column.first, column.second, slot);
  return out;
}

// See range::GetRequest.
range::ColumnSet free_slots(const RowCodec& codec, range::LockMode mode) {
  if (mode != range::LockMode::kKeyShared) return 0;
  const std::vector<uint32_t> keys = unique_key_columns(codec.table());
  const std::span<const uint32_t> positions = codec.stored_positions();
  range::ColumnSet slots = range::kAllColumns;
  for (size_t slot = 0; slot < positions.size(); ++slot)
    if (std::ranges::count(keys, positions[slot]) > 0) slots &= ~range::column_bit(slot);
  return slots;
}

range::ColumnSet free_slots(const LockTarget& target) {
  if (target.partitions == nullptr) return free_slots(*target.codec, target.mode);
  range::ColumnSet slots = range::kAllColumns;
  for (const PartitionLeaf& leaf : target.partitions->leaves())
    slots &= free_slots(*leaf.codec, target.mode);
  return target.mode == range::LockMode::kKeyShared ? slots : 0;
}

bool looks_up_one_key(const PlanNode& node) {
  return node.kind == NodeKind::kPointGet && node.as<PointGetNode>().has_one_key();
}

bool reads_rows(const Expr& e) {
  return e.subquery || e.kind == ExprKind::kColumn ||
         std::ranges::any_of(e.args, [](const ExprPtr& arg) { return arg && reads_rows(*arg); });
}

}  // namespace

bool chooses_by_ctid(const Expr& e, const std::vector<uint32_t>& target) {
  const auto chooses = [&](const ExprPtr& arg) { return chooses_by_ctid(*arg, target); };
  const auto is_own = [&](const ExprPtr& arg) {
    return is_ctid(*arg) && uses_any_of(*arg, target);
  };
  const auto is_read = [&](const ExprPtr& arg) {
    return reads_rows(*arg) && !uses_any_of(*arg, target);
  };
  if (e.kind == ExprKind::kAnd) return std::ranges::any_of(e.args, chooses);
  if (e.negated) return false;
  if (e.kind == ExprKind::kAnyOf && e.args[1]->kind == ExprKind::kArraySubquery &&
      e.args[1]->subquery->targets[0].name == kKeyForCtid)
    return uses_any_of(*e.args[0], target);
  if (e.kind == ExprKind::kInSubquery) return std::ranges::any_of(e.args, is_own);
  return (e.kind == ExprKind::kCall || e.kind == ExprKind::kAnyOf) && e.op != nullptr &&
         e.op->comparison == ComparisonKind::kEqual && std::ranges::any_of(e.args, is_own) &&
         std::ranges::any_of(e.args, is_read);
}

std::vector<uint32_t> unique_key_columns(const TableDescriptor& table) {
  std::vector<uint32_t> out;
  for (const IndexDescriptor& index : table.indexes) {
    if (!index.declared_unique() || index.has_expressions()) continue;
    for (const IndexColumn& c : index.columns)
      if (const ColumnDescriptor* column = table.column(c.column))
        out.push_back(static_cast<uint32_t>(column - table.columns.data()));
  }
  return out;
}

bool lock_in_lookups(PlanNode* node, range::LockMode mode, range::WaitPolicy wait) {
  // A row can move between partitions and keep a primary key that only they have.
  const auto* append = node->get_if<AppendNode>();
  if (append != nullptr && !append->table->indexes[0].primary) return false;
  const std::vector<PlanNode*> scans = scans_of(node);
  for (const PlanNode* scan : scans)
    if (scan->kind != NodeKind::kPointGet || scan->as<ScanNode>().range.index != 0) return false;
  for (PlanNode* lookup : scans) {
    auto* scan = &lookup->as<ScanNode>();
    scan->lock = mode;
    scan->wait = wait;
    scan->free_slots = free_slots(*scan->codec, mode);
  }
  return true;
}

void QueryPlanner::mark_skip_locked(uint32_t relation, ScanNode* scan) const {
  const auto skips = [relation](const RowLock& lock) {
    return skips_locked_rows(lock) && std::ranges::count(lock.relations, relation) > 0;
  };
  if (std::ranges::none_of(query_.locks, skips)) return;
  scan->wait = range::WaitPolicy::kSkipLocked;
  // A conflict would tell where a hidden row sorts.
  if (query_.relations[relation].policy != nullptr) return;
  for (const SortItem& item : query_.order_by) {
    const Expr& key = *query_.targets[item.target].expr;
    if (!is_own_column(key) || key.relation != relation) break;
    const auto at = std::ranges::find(scan->columns, key.index);
    if (at == scan->columns.end()) break;
    scan->order_columns.push_back(static_cast<uint32_t>(at - scan->columns.begin()));
  }
}

RowChoice QueryPlanner::row_choice(const Planned& input) const {
  RowChoice choice;
  choice.is_whole_order = true;
  choice.takes_any = query_.order_by.empty() && query_.limit != nullptr;
  choice.joins = query_.relations.size() > 1;
  for (const SortItem& item : query_.order_by) {
    const Expr& key = *query_.targets[item.target].expr;
    for (const uint32_t slot : slots_used(key, input.layout)) choice.order_slots.push_back(slot);
    const std::optional<uint32_t> slot =
        is_own_column(key) ? input.layout.column(key.relation, key.index) : std::nullopt;
    choice.is_whole_order &= slot.has_value();
    if (choice.is_whole_order)
      choice.order.push_back({*slot, input.node->types[*slot], item.descending, item.nulls_first,
                              order_of_collation(key.collation)});
  }
  return choice;
}

// FOR UPDATE and its like: rows are read again under their lock, above everything that chooses
// them.
Status QueryPlanner::lock_rows(Planned* p) {
  if (query_.locks.empty()) return Status();
  state_.read_only = false;
  state_.lock = query_.locks[0].mode;
  std::set<uint32_t> nullable;
  if (query_.from) nullable_relations(*query_.from, false, &nullable);
  for (const RowLock& lock : query_.locks) {
    state_.avoids_waits |= lock.wait != range::WaitPolicy::kBlock;
    for (uint32_t relation : lock.relations) {
      if (query_.relations[relation].subquery) return unimplemented("a row lock on this sub-query");
      if (!nullable.contains(relation)) continue;
      return {StatusCode::kUnimplemented, sqlstate::kFeatureNotSupported,
              std::string(lock_clause(lock.mode)) +
                  " cannot be applied to the nullable side of an outer join"};
    }
  }
  // One table, found by its whole key, nothing else to hold: the lookup itself locks. It locks all
  // its keys at once.
  const bool all_wanted =
      !state_.context.for_cursor && (!query_.limit || looks_up_one_key(*p->node));
  if (all_wanted && query_.relations.size() == 1 && query_.locks.size() == 1 &&
      lock_in_lookups(p->node.get(), query_.locks[0].mode, query_.locks[0].wait))
    return Status();
  return add_lock_rows(query_.locks, p);
}

Result<LockTarget> QueryPlanner::lock_target(uint32_t relation, const Layout& layout) {
  LockTarget target;
  target.relation = relation;
  target.table = query_.relations[relation].table;
  const TableDescriptor& table = *target.table;
  const auto hidden = static_cast<uint32_t>(table.columns.size());  // the row id, or the address
  std::vector<uint32_t> key;
  if (table.partition_key) {
    ASSIGN_OR_RETURN(target.partitions, partition_tree(target.table));
    target.codec = address_codec(target.partitions);
    key.push_back(hidden);
  } else {
    // The key of a row to lock is computed from its values.
    RETURN_IF_ERROR(check_index_rules(state_.context.catalog, target.table, 0));
    target.codec = state_.context.codec(target.table);
    for (const IndexColumn& c : table.indexes[0].columns)
      key.push_back(
          static_cast<uint32_t>(std::ranges::find(table.columns, c.column, &ColumnDescriptor::id) -
                                table.columns.begin()));
  }
  for (uint32_t column : key) {
    const std::optional<uint32_t> slot = layout.column(relation, column);
    if (!slot) return internal_error("a key column of a locked table is missing");
    target.key_slots.push_back(*slot);
  }
  for (const auto& [column, slot] : layout.columns()) {
    if (column.first != relation) continue;
    target.columns.push_back(column.second);
    target.row_slots.push_back(slot);
  }
  return target;
}

// Lower joins come first, since what they make null counts for those above.
void QueryPlanner::split_joins(const FromNode& node, const FromNode* nullable,
                               std::vector<ConditionPart>* parts) const {
  // No table below a full join is locked.
  if (node.relation || node.join == JoinKind::kFull) return;
  const bool mirrored = node.join == JoinKind::kRight;
  split_joins(mirrored ? *node.right : *node.left, nullable, parts);
  const FromNode& other = mirrored ? *node.left : *node.right;
  // For a row of MERGE that fails, kLockRows says itself that it is not matched.
  const bool of_merge = query_.command == Command::kMerge && &node == query_.from.get();
  if (mirrored || (node.join == JoinKind::kLeft && !of_merge)) nullable = &other;
  if (node.for_subquery || node.join == JoinKind::kSemi || node.join == JoinKind::kAnti) {
    if (node.condition) parts->push_back({node.condition.get(), &node, nullable});
    return;
  }
  split_joins(other, nullable, parts);
  std::vector<const Expr*> conjuncts;
  split_conjuncts(node.condition.get(), &conjuncts);
  for (const Expr* e : conjuncts) parts->push_back({e, nullptr, nullable});
}

// Whether a row that meets the condition fails it under any other primary key.
bool QueryPlanner::fixes_key(uint32_t relation, const std::vector<ConditionPart>& parts,
                             const std::vector<uint32_t>& locked) const {
  const TableDescriptor& table = *query_.relations[relation].table;
  const auto stays = [&locked](const Expr& value) {
    return !uses_any_of(value, locked) && !calls_volatile(value);
  };
  std::set<ColumnId> fixed;
  for (const ConditionPart& part : parts) {
    if (part.nullable != nullptr) continue;
    if (part.subquery != nullptr && part.subquery->join == JoinKind::kAnti) continue;
    std::vector<const Expr*> conjuncts;
    split_conjuncts(part.condition, &conjuncts);
    for (const Expr* e : conjuncts) {
      const auto c = column_condition(*e, relation, table, stays);
      if (c && c->kind == ComparisonKind::kEqual && !c->is_list() &&
          c->column < table.columns.size())
        fixed.insert(table.columns[c->column].id);
    }
  }
  return std::ranges::all_of(table.indexes[0].columns,
                             [&](const IndexColumn& c) { return fixed.contains(c.column); });
}

// The plan that gives a row if the part holds for `row`, which it sees one level out.
Result<Planned> QueryPlanner::plan_for_row(const ConditionPart& part, const Layout& row) {
  if (state_.recheck_depth > 0 && ++state_.nested_rechecks > kNestedRechecksMax)
    return resource_exhausted("statement too complex", sqlstate::kStatementTooComplex)
        .with_hint("Its sub-queries that lock rows are nested too deeply.");
  const auto plan_part = [&]() -> Result<Planned> {
    if (part.subquery == nullptr)
      return add_filter({make_node<ResultNode>(), {}}, {part.condition});
    FromParts from;
    RETURN_IF_ERROR(flatten(*part.subquery->right, &from));
    split_conjuncts(part.condition, &from.conjuncts);
    return join_items(std::move(from));
  };
  const RowScope around{&query_, &row, outer_};
  const std::vector<uint32_t> given = std::exchange(given_, relations_with(row));
  const bool ordered = order_given_;
  outer_ = &around;
  ++state_.recheck_depth;
  Result<Planned> planned = plan_part();
  --state_.recheck_depth;
  outer_ = around.outer;
  order_given_ = ordered;
  given_ = given;
  return planned;
}

// `row` has no computed values: those are of the row as it was found.
Result<Recheck> QueryPlanner::plan_recheck(const ConditionPart& part, const Layout& row) {
  Recheck out;
  if (part.nullable != nullptr) {
    const std::vector<uint32_t> side = relations_in(*part.nullable);
    out.nulls.emplace();
    for (const auto& [column, slot] : row.columns())
      if (std::ranges::binary_search(side, column.first)) out.nulls->push_back(slot);
  }
  out.uses = slots_used(*part.condition, row);
  out.is_volatile = calls_volatile(*part.condition);
  if (part.subquery == nullptr && !runs_subquery(*part.condition)) {
    ASSIGN_OR_RETURN(out.condition, compile(*part.condition, row));
    return out;
  }
  std::vector<uint32_t> inside;
  if (part.subquery != nullptr) inside = relations_in(*part.subquery->right);
  ASSIGN_OR_RETURN(Planned planned, plan_for_row(part, columns_without(row, inside)));
  out.query = std::move(planned.node);
  out.negated = part.subquery != nullptr && part.subquery->join == JoinKind::kAnti;
  if (part.subquery == nullptr || !part.subquery->for_subquery) return out;
  for (const auto& [column, from] : planned.layout.columns())
    if (const auto to = row.column(column.first, column.second)) out.copies.emplace_back(from, *to);
  return out;
}

Status QueryPlanner::add_lock_rows(const std::vector<RowLock>& locks, Planned* p) {
  std::optional<RowChoice> choice;
  if (std::ranges::any_of(locks, skips_locked_rows)) choice = row_choice(*p);
  auto& node = put_above<LockRowsNode>(&p->node);
  node.choice = std::move(choice);
  node.locks_in_order = !query_.order_by.empty();
  std::vector<uint32_t> locked;
  for (const RowLock& lock : locks) {
    for (uint32_t relation : lock.relations) {
      if (query_.relations[relation].kind != Relation::Kind::kTable) continue;
      ASSIGN_OR_RETURN(LockTarget target, lock_target(relation, p->layout));
      target.mode = lock.mode;
      target.wait = lock.wait;
      target.promised = query_.command == Command::kSelect;
      target.free_slots = free_slots(target);
      node.locks.push_back(std::move(target));
      locked = merged(std::move(locked), {relation});
    }
  }
  std::vector<const Expr*> policies;
  for (uint32_t relation : locked)
    if (!state_.context.planted.has<"policy_not_rechecked">())
      split_conjuncts(query_.relations[relation].policy.get(), &policies);
  std::vector<ConditionPart> parts;
  for (const Expr* e : policies) parts.push_back({e, nullptr, nullptr});
  if (query_.from) split_joins(*query_.from, nullptr, &parts);
  std::vector<const Expr*> conjuncts;
  split_conjuncts(query_.where.get(), &conjuncts);
  for (const Expr* e : conjuncts) parts.push_back({e, nullptr, nullptr});

  for (LockTarget& target : node.locks) {
    const TableDescriptor& table = *target.table;
    const bool keyed = table.partition_key ? table.indexes[0].primary : !table.hidden_rowid;
    target.may_move = keyed ? !fixes_key(target.relation, parts, locked) : !!target.partitions;
  }
  const Layout row = columns_without(p->layout, {});
  std::vector<uint32_t> changing = locked;
  for (const ConditionPart& part : parts) {
    const bool is_volatile = part.nullable == nullptr && calls_volatile(*part.condition);
    if (!is_volatile && !uses_any_of(*part.condition, changing)) continue;
    // PostgreSQL gives a changed row another ctid. A step without a condition stands for that.
    if (query_.command != Command::kSelect && part.nullable == nullptr &&
        (part.subquery == nullptr || part.subquery->join != JoinKind::kAnti) &&
        chooses_by_ctid(*part.condition, locked))
      node.rechecks.emplace_back().uses = node.locks[0].row_slots;
    ASSIGN_OR_RETURN(node.rechecks.emplace_back(), plan_recheck(part, row));
    if (part.nullable != nullptr)
      changing = merged(std::move(changing), relations_in(*part.nullable));
  }
  const Layout found = p->layout;
  p->layout.forget_computed(changing);
  return keep_sort_keys(found, row, p);
}

// A sort key that may be volatile is computed again only if its columns have changed.
Status QueryPlanner::keep_sort_keys(const Layout& found, const Layout& row, Planned* p) {
  for (const SortItem& item : query_.order_by) {
    const Expr& key = *query_.targets[item.target].expr;
    const std::optional<uint32_t> slot = found.computed_itself(key);
    if (!slot || p->layout.computed_itself(key)) continue;
    Recheck& again = p->node->as<LockRowsNode>().rechecks.emplace_back();
    again.uses = slots_used(key, row);
    ASSIGN_OR_RETURN(again.query, plan_value(key, row));
    again.copies = {{0, *slot}};
    p->layout.add_computed(&key, *slot);
  }
  return Status();
}

}  // namespace quorate::sql
