// Reads and writes of partitioned tables. Each leaf is planned as the ordinary table that it is.
#include <algorithm>

#include "base/stack.h"
#include "sql/analyze/stored_expr.h"
#include "sql/catalog/inheritance.h"
#include "sql/plan/check_exclusion.h"
#include "sql/plan/implied_keys.h"
#include "sql/plan/partition_tree.h"
#include "sql/plan/planner_impl.h"
#include "values/types/key_encoding.h"
#include "values/types/text/collation.h"

namespace quorate::sql {
namespace {

// The leaf with its columns where the query expects them.
TablePtr in_order_of_top(const PartitionLeaf& leaf) {
  if (leaf.same_layout) return leaf.table;
  ColumnDescriptor hole;
  hole.id = leaf.table->next_column;
  hole.type = Type{oid::kInt4, -1};
  hole.dropped = true;
  auto out = std::make_shared<TableDescriptor>(*leaf.table);
  out->columns.clear();
  for (uint32_t at : leaf.columns)
    out->columns.push_back(at == PartitionLeaf::kNone ? hole : leaf.table->columns[at]);
  return out;
}

ScanNode* scan_below(PlanNode* node) {
  while (!ScanNode::includes(node->kind)) node = node->children[0].get();
  return &node->as<ScanNode>();
}

// Undoes in_order_of_top().
void read_as_stored(const PartitionLeaf& leaf, ScanNode* scan) {
  if (leaf.same_layout) return;
  scan->table = leaf.table;
  scan->codec = leaf.codec;
  scan->used = scan->columns.empty() ? range::kAllColumns : 0;
  for (uint32_t& c : scan->columns) {
    c = c < leaf.columns.size()
            ? leaf.columns[c]
            : static_cast<uint32_t>(c - leaf.columns.size() + leaf.table->columns.size());
    scan->used |= columns_behind(*leaf.table, c);
  }
}

void add_version_slot(PlanNode* node) {
  node->types.push_back({oid::kInt8, -1});
  ++node->width;
  if (node->kind == NodeKind::kAppend) return;
  auto* scan = node->get_if<ScanNode>();
  if (scan == nullptr) return add_version_slot(node->children[0].get());
  scan->with_version = true;
  scan->used = range::kAllColumns;
}

}  // namespace

std::vector<PlanNode*> scans_of(PlanNode* node) {
  if (node->kind != NodeKind::kAppend) return {node};
  std::vector<PlanNode*> out;
  for (const PlanPtr& child : node->children) out.push_back(child.get());
  return out;
}

Result<PartitionTreePtr> QueryPlanner::partition_tree(const TablePtr& table) {
  PartitionTreePtr& tree = state_.partition_trees[table.get()];
  if (!tree) {
    ASSIGN_OR_RETURN(tree,
                     PartitionTree::build(state_.context.catalog, table, state_.context.codec));
  }
  return tree;
}

Status QueryPlanner::add_key_conditions(uint32_t relation, const TableDescriptor& level,
                                        const std::vector<const Expr*>& conjuncts,
                                        PartitionFilter* filter) {
  const TablePtr& top = query_.relations[relation].table;
  const ExprMatcher exact(relation), hopeful(relation, &state_.decisive_params);
  const auto usable = [&](const Expr& v) { return computable(v, nullptr, outer_); };
  for (size_t k = 0; k < level.partition_key->columns.size(); ++k) {
    const PartitionColumn& column = level.partition_key->columns[k];
    ASSIGN_OR_RETURN(const ExprPtr key,
                     bind_stored(column.expression_sql, top, state_.context.catalog));
    const auto key_of = [&](const Expr& e) -> std::optional<uint32_t> {
      if (is_stable(e) || !hopeful.same(e, *key) || !exact.same(e, *key)) return std::nullopt;
      return key->index;
    };
    for (const Expr* e : conjuncts) {
      if (e->kind == ExprKind::kIsNull && !is_row_type(base_type(column.type.oid)) &&
          key_of(*e->args[0]))
        filter->conditions[level.oid].push_back({k, ComparisonKind::kNone, {}, false});
      std::vector<ColumnCondition> all;
      if (column.column == 0) {
        if (auto c = key_condition(*e, key_of, usable, true)) all.push_back(std::move(*c));
      } else if (e->kind != ExprKind::kOr) {
        add_column_conditions(*e, relation, *top, usable, state_.context.rules, &all);
      }
      for (ColumnCondition& found : all) {
        const bool compares =
            found.kind == ComparisonKind::kEqual || found.is_lower() || found.is_upper();
        if (!compares || found.column != key->index ||
            !fits_order(found, collation_of_order(column.order)))
          continue;
        PartitionFilter::Condition condition{k, found.kind, {}, found.array != nullptr};
        if (found.list.empty()) found.list.push_back(condition.array ? found.array : found.value);
        for (const Expr* value : found.list) {
          ASSIGN_OR_RETURN(condition.values.emplace_back(), scope(nullptr, outer_).compile(*value));
          condition.fixed &=
              is_stable(*value) && is_immutable(*value) && !condition.values.back().has_effects();
        }
        filter->conditions[level.oid].push_back(std::move(condition));
      }
    }
  }
  return {};
}

// See check_exclusion.h.
Status QueryPlanner::add_check_conditions(uint32_t relation, const PartitionTree& tree,
                                          const std::vector<const Expr*>& conjuncts,
                                          PartitionFilter* filter) {
  const TableDescriptor& top = *tree.top();
  // `of` is the relation in the conjuncts, and `table` has its columns.
  const auto add = [&](Oid list, const std::vector<const Expr*>& parts, uint32_t of,
                       const TableDescriptor& table) -> Status {
    const auto usable = [&](const Expr& v) {
      return computable(v, nullptr, list == kQueryConditions ? outer_ : nullptr);
    };
    std::vector<ColumnCondition> all;
    for (const Expr* e : parts)
      if (e->kind != ExprKind::kOr)
        if (auto c = column_condition(*e, of, table, usable)) all.push_back(std::move(*c));
    for (ColumnCondition& found : all) {
      if (found.column >= table.columns.size() || found.is_null) continue;
      const ColumnDescriptor* column =
          top.column(std::string_view(table.columns[found.column].name));
      if (column == nullptr || !can_be_key(column->type.oid) || !column->collation.empty())
        continue;
      // The order of strings depends on a collation.
      const bool orders = (found.is_lower() || found.is_upper()) && !found.is_list() &&
                          type_info(column->type.oid).collation == 0;
      if (found.kind != ComparisonKind::kEqual && !orders) continue;
      PartitionFilter::Condition condition{
          static_cast<size_t>(column - top.columns.data()), found.kind, {}, found.array != nullptr};
      if (found.list.empty()) found.list.push_back(condition.array ? found.array : found.value);
      for (const Expr* value : found.list) {
        ASSIGN_OR_RETURN(condition.values.emplace_back(), scope(nullptr, outer_).compile(*value));
      }
      filter->conditions[list].push_back(std::move(condition));
    }
    return {};
  };
  RETURN_IF_ERROR(add(kQueryConditions, conjuncts, relation, top));
  if (filter->conditions.empty()) return {};
  for (const PartitionLeaf& leaf : tree.leaves()) {
    for (const CheckDescriptor& check : leaf.table->checks) {
      if (!check.validated) continue;
      ASSIGN_OR_RETURN(const ExprPtr e,
                       bind_stored(check.expression_sql, leaf.table, state_.context.catalog));
      std::vector<const Expr*> parts;
      split_conjuncts(e.get(), &parts);
      std::erase_if(parts, [](const Expr* part) { return !is_immutable(*part); });
      RETURN_IF_ERROR(add(leaf.table->oid, parts, 0, *leaf.table));
    }
  }
  return {};
}

Status QueryPlanner::partition_filter(uint32_t relation, const PartitionTree& tree,
                                      const std::vector<const Expr*>& conjuncts,
                                      PartitionFilter* filter) {
  check_stack();
  if (is_family(*tree.top())) return add_check_conditions(relation, tree, conjuncts, filter);
  for (const auto& [oid, level] : tree.levels())
    RETURN_IF_ERROR(add_key_conditions(relation, level.table(), conjuncts, filter));
  for (const Expr* e : conjuncts) {
    if (e->kind != ExprKind::kOr) continue;
    std::vector<PartitionFilter> branches;
    for (const ExprPtr& arg : e->args) {
      std::vector<const Expr*> parts;
      split_conjuncts(arg.get(), &parts);
      PartitionFilter branch;
      RETURN_IF_ERROR(partition_filter(relation, tree, parts, &branch));
      if (branch.conditions.empty() && branch.any_of.empty()) break;
      branches.push_back(std::move(branch));
    }
    if (branches.size() == e->args.size()) filter->any_of.push_back(std::move(branches));
  }
  return {};
}

Status QueryPlanner::append_leaf(uint32_t relation, uint32_t at,
                                 const std::vector<const Expr*>& conjuncts, const PathWish& wish,
                                 AppendStep* step, AppendNode* append) {
  const PartitionLeaf& leaf = step->tree->leaves()[at];
  const auto width = static_cast<uint32_t>(leaf.columns.size());
  const auto stored = [&](uint32_t c) {
    return c < width ? !append->table->columns[c].dropped : c == xmin_position(*append->table);
  };
  Relation as_relation;
  as_relation.table = in_order_of_top(leaf);
  const TableDescriptor& table = *as_relation.table;
  std::vector<uint32_t> key;
  for (const IndexColumn& c : table.indexes[0].columns)
    if (step->address_slot)
      key.push_back(table.hidden_rowid
                        ? width
                        : static_cast<uint32_t>(table.column(c.column) - table.columns.data()));
  std::set<uint32_t> used(key.begin(), key.end());
  for (uint32_t c : append->columns)
    if (stored(c)) used.insert(c);

  std::vector<const Expr*> left_over;
  used.swap(used_columns_[relation]);
  const uint32_t locked = std::exchange(lock_relation_, ~0u);
  leaf_ = &as_relation;
  estimator_.use_partition(relation, as_relation.table);
  Result<Planned> planned = plan_scans(relation, conjuncts, wish, &left_over);
  leaf_ = nullptr;
  estimator_.use_partition(relation, nullptr);
  lock_relation_ = locked;
  used.swap(used_columns_[relation]);
  RETURN_IF_ERROR(planned.status());
  CHECK(left_over.empty());

  read_as_stored(leaf, scan_below(planned->node.get()));
  AppendStep::Child child{at, {}, {}};
  for (uint32_t c : append->columns)
    child.slots.push_back(stored(c) ? *planned->layout.column(relation, c) : PartitionLeaf::kNone);
  for (uint32_t c : key) child.key_slots.push_back(*planned->layout.column(relation, c));
  if (locked == relation) {
    child.slots.push_back(planned->node->width);
    add_version_slot(planned->node.get());
  }
  step->children.push_back(std::move(child));
  append->children.push_back(std::move(planned->node));
  return {};
}

Result<Planned> QueryPlanner::plan_partitions(uint32_t relation,
                                              const std::vector<const Expr*>& conjuncts,
                                              PathWish wish, std::vector<const Expr*>* left_over) {
  const Relation& r = query_.relations[relation];
  const auto address = static_cast<uint32_t>(r.table->columns.size());
  const bool locked = relation == lock_relation_;
  auto step = std::make_shared<AppendStep>();
  ASSIGN_OR_RETURN(step->tree, partition_tree(r.table));
  Planned out{make_node<AppendNode>(), {}};
  auto& node = out.node->as<AppendNode>();
  node.table = r.table;
  node.label = r.alias;
  node.append = step;
  if (!is_family(*r.table)) state_.appends.push_back(step);
  const auto give = [&](uint32_t column, Type type) {
    if (!locked && !used_columns_[relation].contains(column)) return;
    out.layout.add_column(relation, column, node.width++);
    node.columns.push_back(column);
    node.types.push_back(type);
  };
  if (uses_xmin(relation)) give(xmin_position(*r.table), Type{oid::kXid, -1});
  for (uint32_t c = 0; c < address; ++c) give(c, r.table->columns[c].type);
  std::vector<const Expr*> of_leaves;
  for (const Expr* e : conjuncts)
    (computable(*e, &out.layout, outer_) ? of_leaves : *left_over).push_back(e);
  give(address, Type{oid::kBytea, -1});
  step->address_slot = out.layout.column(relation, address);
  if (locked) add_version_slot(&node);

  // Merging holds rows of all leaves at once: it pays only where few are wanted.
  if (!query_.limit && wish.limit == 0) wish.order.clear();
  wish.whole_rows |= locked;
  bool ordered = !wish.order.empty();
  double rows = 0;
  RETURN_IF_ERROR(partition_filter(relation, *step->tree, of_leaves, &step->filter));
  for (uint32_t leaf : step->filter.leaves(*step->tree, nullptr)) {
    RETURN_IF_ERROR(append_leaf(relation, leaf, of_leaves, wish, step.get(), &node));
    ordered &= order_given_;
    rows += node.children.back()->rows;
  }
  // A parameter will pick one of them.
  if (std::ranges::any_of(step->filter.conditions[r.table->oid], [](const auto& c) {
        return c.kind == ComparisonKind::kEqual && !c.values[0].is_constant();
      }))
    rows /= static_cast<double>(std::max<size_t>(1, r.table->partitions.size()));
  node.rows = std::max(1.0, rows);
  order_given_ = ordered;
  for (const PathWish::Order& o : wish.order)
    if (ordered)
      node.sort.push_back({*out.layout.column(relation, o.column), r.table->columns[o.column].type,
                           o.descending, o.nulls_first, o.order});
  return out;
}

Status QueryPlanner::add_partitions(TableWrite* write, TableWrite* root) {
  if (write->table->partition_of != 0) {
    ASSIGN_OR_RETURN(write->bound,
                     PartitionConstraint::build(state_.context.catalog, write->table));
  }
  if (!write->table->partition_key) return {};
  ASSIGN_OR_RETURN(write->partitions, partition_tree(write->table));
  write->codec = address_codec(write->partitions);
  std::erase_if(write->checks, [](const CheckStep& c) { return !c.of_view; });
  for (const PartitionLeaf& leaf : write->partitions->leaves()) {
    ASSIGN_OR_RETURN(const TableWrite* of_leaf, action_target(leaf.table, root));
    write->leaves.push_back(of_leaf);
    // The statement itself may write the rows that refer to this one.
    root->remembers_rows |= is_family(*write->table) && !leaf.table->referenced_by.empty();
    for (const TriggerDescriptor& t : leaf.table->triggers)
      write->leaves_interrupt |= t.for_each_row && t.fires_on(TriggerEvent::kInsert) &&
                                 (t.timing != TriggerTiming::kAfter || !t.when_sql.empty());
  }
  return {};
}

// A key that a partition has from its parent acts, and fails, as the key that was declared.
Status QueryPlanner::add_declared_key(const ForeignKeyDescriptor& key, ChildStep* step,
                                      TableWrite* root) {
  const CatalogSnapshot& catalog = *state_.context.catalog;
  if (step->child->partition_of == 0) return {};
  if (step->write != nullptr && key.parent != 0) {
    ASSIGN_OR_RETURN(step->through, action_target(step->declared_on, root));
  }
  // The statement itself may write the rows that refer.
  if (std::ranges::count(with_ancestors(catalog, step->child), root->table->oid,
                         &TableDescriptor::oid) > 0) {
    root->remembers_rows = true;
    ASSIGN_OR_RETURN(step->write, action_target(step->child, root));
  }
  return {};
}

}  // namespace quorate::sql
