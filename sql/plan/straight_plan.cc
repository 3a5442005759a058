// The list of what the straight path does. Each function says what it admits.
#include "sql/plan/straight_plan.h"

#include <algorithm>

#include "sql/plan/nodes/compute.h"

namespace quorate::sql {
namespace {

// Operators evaluate it again if the straight path declines.
bool has_no_effect(const CompiledExpr& e) { return !e.has_effects(); }

bool have_no_effect(const std::vector<CompiledExpr>& exprs) {
  return std::ranges::all_of(exprs, has_no_effect);
}

bool is_ordinary_table(const TableDescriptor& table) {
  return !table.view && !table.materialized && !table.partition_key && table.partition_of == 0;
}

bool is_straight_lookup(const PointGetNode& node) {
  return node.range.index == 0 &&
         (node.lock == range::LockMode::kNone || is_ordinary_table(*node.table)) &&
         !node.key_array.valid() && node.wait == range::WaitPolicy::kBlock &&
         node.free_slots == 0 && node.keys.size() <= StraightPlan::kRowsMax &&
         std::ranges::all_of(node.keys, have_no_effect);
}

bool is_straight_index(const IndexDescriptor& index) {
  return index.state == SchemaState::kPublic && is_btree(index) &&
         index.deferrable == Deferrable::kNo;
}

// It names every member, so that a new one does not compile until it is admitted or excluded here.
bool is_straight_table(const TableWrite& write, NodeKind kind) {
  const auto& [table, schema, codec, expressions, checks, policies, parents, children, may_update,
               may_delete, published, others, remembers_rows, triggers, events, assigned, bound,
               partitions, leaves, leaves_interrupt] = write;
  const auto is_given = [](const ColumnDescriptor& c) { return c.generated_sql.empty(); };
  return is_ordinary_table(*table) && std::ranges::all_of(table->columns, is_given) &&
         std::ranges::all_of(table->indexes, is_straight_index) &&
         std::ranges::all_of(checks, has_no_effect, &CheckStep::condition) &&
         std::ranges::none_of(parents, &ParentStep::match_full) && policies.empty() &&
         triggers.empty() && (kind != NodeKind::kUpdate || may_update.ok()) &&
         (kind != NodeKind::kDelete || may_delete.ok());
}

bool are_plain_inputs(const std::vector<CompiledExpr>& exprs) {
  return std::ranges::all_of(exprs, &CompiledExpr::is_plain_input);
}

// The range is read at once, in the hope that it is short.
bool admit_scan(const TableScanNode& scan, StraightPlan* out) {
  const IndexRange& range = scan.range;
  out->scan = &scan;
  out->only_fetches = true;
  return scan.lock == range::LockMode::kNone && !scan.with_version && scan.covered &&
         range.is_plain() && are_plain_inputs(range.equal) &&
         (!range.lower || range.lower->value.is_plain_input()) &&
         (!range.upper || range.upper->value.is_plain_input());
}

bool admit_select(const PlanNode& root, StraightPlan* out) {
  if (const auto* scan = root.get_if<TableScanNode>()) return admit_scan(*scan, out);
  const auto* project = root.get_if<ProjectNode>();
  out->lookup = (project != nullptr ? *root.children[0] : root).get_if<PointGetNode>();
  if (out->lookup == nullptr) return false;
  out->only_fetches = project == nullptr && out->lookup->lock == range::LockMode::kNone &&
                      out->lookup->has_one_key() && are_plain_inputs(out->lookup->keys[0]);
  return (project == nullptr || have_no_effect(project->exprs)) &&
         is_straight_lookup(*out->lookup) && !out->lookup->with_version;
}

// One read of the parent's primary key decides, and the statement does not write that.
bool is_straight_parent(const ParentStep& step) {
  return step.index == 0 && step.conversions.empty() && is_ordinary_table(*step.parent) &&
         step.deferral.deferrable == Deferrable::kNo && step.parent->oid != step.deferral.child;
}

// Whether every row with the same primary key as a new one must have the same parent.
bool is_implied_by_key(const TableDescriptor& table, const ParentStep& step) {
  const auto key =
      std::ranges::find(table.foreign_keys, step.deferral.constraint, &ForeignKeyDescriptor::oid);
  const auto is_in_key = [&table](uint32_t position) {
    return std::ranges::any_of(table.indexes[0].columns, [&](const IndexColumn& c) {
      return c.column == table.columns[position].id && c.order.deterministic;
    });
  };
  return key != table.foreign_keys.end() && key->validated &&
         std::ranges::all_of(step.columns, is_in_key);
}

std::vector<uint32_t> key_parents_of(const TableWrite& write) {
  std::vector<uint32_t> found;
  if (std::ranges::count(write.table->indexes, true, &IndexDescriptor::unique) > 1) return found;
  for (uint32_t i = 0; i < write.parents.size(); ++i)
    if (is_implied_by_key(*write.table, write.parents[i])) found.push_back(i);
  return found;
}

// None unless they are few, and have no effect.
std::span<const std::vector<CompiledExpr>> inserted_values(const InsertNode& root) {
  const PlanNode& source = *root.children[0];
  static const std::vector<CompiledExpr> kNoValues;
  if (source.kind == NodeKind::kResult) return {&kNoValues, 1};
  const auto* values = source.get_if<ValuesNode>();
  if (values == nullptr || values->value_rows.size() > StraightPlan::kRowsMax ||
      !std::ranges::all_of(values->value_rows, have_no_effect))
    return {};
  return values->value_rows;
}

bool admit_insert(const InsertNode& root, StraightPlan* out) {
  out->values = inserted_values(root);
  out->key_parents = key_parents_of(*root.write);
  const TableDescriptor& table = *root.write->table;
  for (uint32_t c = 0; c < table.columns.size(); ++c) out->assigned.push_back(c);
  for (uint32_t i = 1; i < table.indexes.size(); ++i) out->indexes.push_back(i);
  out->draws = !have_no_effect(root.column_defaults);
  return !out->values.empty() && root.conflict == nullptr && !root.condition.valid() &&
         std::ranges::all_of(root.write->parents, is_straight_parent);
}

// The input is the locked row in the table's order, then its version.
bool admit_locked_rows(const ChangeNode& root, StraightPlan* out) {
  out->lookup = root.children[0]->get_if<PointGetNode>();
  if (out->lookup == nullptr) return false;
  const PointGetNode& lookup = *out->lookup;
  const size_t columns = root.write->table->columns.size();
  return is_straight_lookup(lookup) && range::is_exclusive(lookup.lock) &&
         root.cursor.keys.empty() && lookup.columns.size() == columns &&
         lookup.columns == root.target_slots && std::ranges::is_sorted(lookup.columns);
}

bool admit_delete(const DeleteNode& root, StraightPlan* out) {
  for (uint32_t i = 1; i < root.write->table->indexes.size(); ++i) out->indexes.push_back(i);
  return admit_locked_rows(root, out) && root.write->children.empty();
}

// No column of a unique or a foreign key is assigned.
bool admit_update(const UpdateNode& root, StraightPlan* out) {
  const TableWrite& write = *root.write;
  for (const auto& [column, value] : root.assignments) {
    if (!has_no_effect(value)) return false;
    out->assigned.push_back(column);
  }
  std::ranges::sort(out->assigned);
  const auto stay = [out](const std::vector<uint32_t>& columns) {
    return std::ranges::find_first_of(columns, out->assigned) == columns.end();
  };
  for (uint32_t i = 0; i < write.table->indexes.size(); ++i) {
    if (stay(write.expressions.columns_read(i))) continue;
    if (i == 0 || write.table->indexes[i].unique) return false;
    out->indexes.push_back(i);
  }
  return admit_locked_rows(root, out) &&
         std::ranges::adjacent_find(out->assigned) == out->assigned.end() &&
         std::ranges::all_of(write.parents, stay, &ParentStep::columns) &&
         std::ranges::all_of(write.children, stay, &ChildStep::parent_columns);
}

// What an UPDATE or DELETE needs of the stored row.
std::vector<uint32_t> columns_to_decode(const WriteNode& root, const StraightPlan& plan) {
  const TableWrite& write = *root.write;
  const auto columns = static_cast<uint32_t>(write.table->columns.size());
  std::set<uint32_t> needed(plan.assigned.begin(), plan.assigned.end());
  const auto add = [&](const CompiledExpr& e, uint32_t first_slot) {
    for (uint32_t c = 0; c < columns; ++c)
      if (e.may_read(first_slot + c)) needed.insert(c);
  };
  if (const auto* update = root.get_if<UpdateNode>())
    for (const auto& assignment : update->assignments) add(assignment.second, 0);
  for (const CheckStep& check : write.checks) add(check.condition, 0);
  for (const CompiledExpr& e : root.returning_exprs) {
    add(e, 0);
    add(e, columns);
  }
  for (uint32_t index : plan.indexes)
    for (uint32_t i : {0u, index})
      for (uint32_t c : write.expressions.columns_read(i)) needed.insert(c);
  return {needed.begin(), needed.end()};
}

bool admit_write(const WriteNode& root, StraightPlan* out) {
  if (!is_straight_table(*root.write, root.kind) || !root.counted || root.returns_xmin ||
      !have_no_effect(root.returning_exprs))
    return false;
  const bool admitted =
      (root.kind == NodeKind::kInsert && admit_insert(root.as<InsertNode>(), out)) ||
      (root.kind == NodeKind::kUpdate && admit_update(root.as<UpdateNode>(), out)) ||
      (root.kind == NodeKind::kDelete && admit_delete(root.as<DeleteNode>(), out));
  if (!admitted) return false;
  for (uint32_t c : out->assigned) {
    const ColumnDescriptor& column = root.write->table->columns[c];
    if (column.not_null && !column.dropped) out->not_null.push_back(c);
  }
  if (out->lookup != nullptr) out->decoded = columns_to_decode(root, *out);
  return true;
}

bool is_single_step(const Plan& plan) {
  return !plan.calls_routines && !plan.waits && plan.subplans.empty() && plan.shared_ctes == 0 &&
         plan.partitions == 0;
}

}  // namespace

bool inserts_by_keys_alone(const Plan& plan) {
  const auto* root = plan.root->get_if<InsertNode>();
  if (root == nullptr || !root->write->parents.empty()) return false;
  if (plan.straight != nullptr) return true;
  return root->conflict != nullptr && is_single_step(plan) && !inserted_values(*root).empty() &&
         is_straight_table(*root->write, root->kind);
}

std::shared_ptr<const StraightPlan> straight_plan(const Plan& plan) {
  const PlanNode& root = *plan.root;
  if (!is_single_step(plan)) return nullptr;
  StraightPlan out;
  out.root = &root;
  out.write = root.get_if<WriteNode>();
  if (!(out.write != nullptr ? admit_write(*out.write, &out) : admit_select(root, &out)))
    return nullptr;
  return std::make_shared<const StraightPlan>(std::move(out));
}

}  // namespace quorate::sql
