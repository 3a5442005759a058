#include "sql/analyze/analyze.h"
#include "sql/analyze/routines.h"
#include "sql/analyze/text_rules.h"
#include "sql/catalog/index_method.h"
#include "sql/catalog/inheritance.h"
#include "sql/catalog/partition.h"
#include "sql/catalog/types.h"
#include "sql/plan/identity_checks.h"
#include "sql/plan/planner_impl.h"

namespace quorate::sql {
namespace {

// A foreign key between two partitioned tables needs a step for each pair of partitions.
constexpr size_t kChildStepsMax = 100'000;

uint32_t constraint_column(const TableDescriptor& table, ColumnId id) {
  for (uint32_t i = 0; i < table.columns.size(); ++i) {
    if (table.columns[i].id == id) return i;
  }
  UNREACHABLE("a constraint names a column that is not there");
}

std::optional<size_t> index_position(const TableDescriptor& table, IndexId id) {
  for (size_t i = 0; i < table.indexes.size(); ++i) {
    if (table.indexes[i].id == id) return i;
  }
  return std::nullopt;
}

// Whether an assignment may change the primary key. Programs often assign other unique columns the
// values that they have: for those TableWriter takes the stronger lock when it sees a change.
bool changes_key(const TableDescriptor& table, const std::vector<Assignment>& assignments,
                 std::optional<uint32_t> target = {}) {
  const auto is_own_value = [target](const Assignment& a) {
    const Expr& e = *a.expr;
    return e.kind == ExprKind::kColumn && e.levels_up == 0 && e.relation == target &&
           e.index == a.column;
  };
  return std::ranges::any_of(table.indexes[0].columns, [&](const IndexColumn& c) {
    const ColumnDescriptor* column = table.column(c.column);
    if (column != nullptr && !column->generated_sql.empty()) return true;
    return std::ranges::any_of(assignments, [&](const Assignment& a) {
      return a.column < table.columns.size() && table.columns[a.column].id == c.column &&
             !is_own_value(a);
    });
  });
}

bool keeps_keys(const Query& q) {
  const TableDescriptor& table = *q.relations[q.target].table;
  for (const MergeAction& m : q.merge_actions)
    if (m.command == Command::kDelete || (m.matched && changes_key(table, m.assignments, q.target)))
      return false;
  return q.command != Command::kDelete && !changes_key(table, q.assignments, q.target);
}

// Of ON CONFLICT DO UPDATE. As in PostgreSQL, it counts that a key is assigned, whatever its value.
range::LockMode conflict_lock(const TableDescriptor& table,
                              const std::vector<Assignment>& assignments) {
  const std::vector<uint32_t> keys = unique_key_columns(table);
  const auto of_key = [&](const Assignment& a) { return std::ranges::count(keys, a.column) > 0; };
  return changes_key(table, assignments) || std::ranges::any_of(assignments, of_key)
             ? range::LockMode::kExclusive
             : range::LockMode::kNoKeyExclusive;
}

// A child refers to what the parent's index finds equal, whatever its own collation is.
const Collation* referenced_equality(const TableDescriptor& parent, const ForeignKeyDescriptor& fk,
                                     ColumnId referenced) {
  const auto index = std::ranges::find(parent.indexes, fk.referenced_index, &IndexDescriptor::id);
  if (index == parent.indexes.end()) return nullptr;
  const auto key = std::ranges::find(index->columns, referenced, &IndexColumn::column);
  return key != index->columns.end() ? key_equality(*key) : nullptr;
}

template <class Step>
void add_conversions(const TableDescriptor& child, const TableDescriptor& parent,
                     const ForeignKeyDescriptor& fk, Step* step) {
  for (size_t i = 0; i < step->columns.size(); ++i) {
    const ColumnDescriptor& to = parent.columns[step->parent_columns[i]];
    step->conversions.emplace_back(
        child.columns[step->columns[i]].type,
        Type{to.type.oid, to.type.typmod, referenced_equality(parent, fk, to.id)});
  }
  if (std::ranges::none_of(step->conversions, &KeyConversion::needed)) step->conversions.clear();
}

bool writes_child(ForeignKeyAction action) {
  return action != ForeignKeyAction::kNoAction && action != ForeignKeyAction::kRestrict;
}

}  // namespace

// Pairs a key's columns in the order of the referenced index.
Result<ParentStep> parent_step(const TableDescriptor& child, const ForeignKeyDescriptor& fk,
                               TablePtr parent, const PlanContext& context,
                               std::shared_ptr<const RowCodec> codec) {
  ParentStep step;
  step.name = fk.name;
  step.codec = std::move(codec);
  if (!step.codec) {
    ASSIGN_OR_RETURN(step.codec, referenced_codec(context.catalog, parent, context.codec));
  }
  step.deferral = {fk.deferrable, child.oid, fk.oid, {}};
  for (ColumnId id : fk.columns) step.deferral.columns.push_back(constraint_column(child, id));
  auto index = index_position(*parent, fk.referenced_index);
  if (!index) return internal_error("the index behind foreign key " + fk.name + " is gone");
  step.index = *index;
  step.reads_rows =
      *index == 0 && std::ranges::all_of(with_partitions(*context.catalog, parent), [&](auto& t) {
        return t->oid == parent->oid || (t->indexes[0].primary && t->indexes[0].parent != 0);
      });
  RETURN_IF_ERROR(check_index_rules(context.catalog, parent, *index));
  for (const IndexColumn& c : parent->indexes[*index].columns) {
    for (size_t i = 0; i < fk.referenced_columns.size(); ++i) {
      if (fk.referenced_columns[i] != c.column) continue;
      step.columns.push_back(constraint_column(child, fk.columns[i]));
      step.parent_columns.push_back(constraint_column(*parent, c.column));
    }
  }
  step.match_full = fk.match_full;
  add_conversions(child, *parent, fk, &step);
  step.parent = std::move(parent);
  return step;
}

ChildStep child_step(const TableDescriptor& parent, TablePtr child, const ForeignKeyDescriptor& fk,
                     const PlanContext& context) {
  ChildStep step;
  step.name = fk.name;
  step.codec = context.codec(child);
  step.deferral = {fk.deferrable, child->oid, fk.oid, {}};
  for (ColumnId id : fk.referenced_columns)
    step.deferral.columns.push_back(constraint_column(parent, id));
  step.on_delete = fk.on_delete;
  step.on_update = fk.on_update;
  std::vector<ColumnId> order = fk.columns;
  for (size_t i = 0; i < child->indexes.size() && !step.index; ++i) {
    const IndexDescriptor& index = child->indexes[i];
    if (index.state != SchemaState::kPublic || index.columns.size() < fk.columns.size()) continue;
    if (!check_index_rules(context.catalog, child, i).ok()) continue;
    if (index.partial() || !is_btree(index)) continue;
    std::vector<ColumnId> prefix;
    for (size_t k = 0; k < fk.columns.size(); ++k) prefix.push_back(index.columns[k].column);
    const auto is_equal_alike = [&](const IndexColumn& key) {
      const auto at = std::ranges::find(fk.columns, key.column) - fk.columns.begin();
      return key_equality(key) ==
             referenced_equality(parent, fk, fk.referenced_columns[static_cast<size_t>(at)]);
    };
    if (std::is_permutation(prefix.begin(), prefix.end(), fk.columns.begin()) &&
        std::ranges::all_of(std::span(index.columns).first(prefix.size()), is_equal_alike)) {
      step.index = i;
      order = prefix;
    }
  }
  for (ColumnId id : order) {
    size_t i = static_cast<size_t>(std::find(fk.columns.begin(), fk.columns.end(), id) -
                                   fk.columns.begin());
    step.columns.push_back(constraint_column(*child, id));
    step.parent_columns.push_back(constraint_column(parent, fk.referenced_columns[i]));
  }
  for (ColumnId id : fk.set_on_delete.empty() ? fk.columns : fk.set_on_delete)
    step.set_on_delete.push_back(constraint_column(*child, id));
  add_conversions(*child, parent, fk, &step);
  if (!std::ranges::all_of(step.conversions, &KeyConversion::reversible)) step.index.reset();
  step.declared_on = child;
  for (const ForeignKeyDescriptor* key = &fk; key->parent != 0; step.name = key->name) {
    step.declared_on = context.catalog->table(step.declared_on->partition_of);
    const auto above =
        std::ranges::find(step.declared_on->foreign_keys, key->parent, &ForeignKeyDescriptor::oid);
    CHECK(above != step.declared_on->foreign_keys.end());
    key = &*above;
  }
  const SchemaDescriptor* schema = context.catalog->schema(step.declared_on->schema);
  if (schema != nullptr) step.schema = schema->name;
  step.child = std::move(child);
  return step;
}

Result<std::unique_ptr<TableWrite>> QueryPlanner::table_write(const Relation& target) {
  RETURN_IF_ERROR(check_table_rules(state_.context.catalog, target.table));
  auto write = std::make_unique<TableWrite>();
  write->table = target.table;
  const SchemaDescriptor* schema = state_.context.catalog->schema(target.table->schema);
  if (schema != nullptr) write->schema = schema->name;
  write->codec = state_.context.codec(target.table);
  ASSIGN_OR_RETURN(write->expressions,
                   TableExpressions::compile(target.table, state_.context.catalog));
  Layout row;
  for (uint32_t i = 0; i < target.table->columns.size(); ++i) row.add_column(query_.target, i, i);
  for (const auto& [name, check] : query_.checks) {
    ASSIGN_OR_RETURN(CompiledExpr c, compile(*check, row));
    write->checks.push_back({name, std::move(c)});
  }
  std::sort(write->checks.begin(), write->checks.end(),
            [](const CheckStep& a, const CheckStep& b) { return a.name < b.name; });
  if (target.table->hidden_rowid) {
    const auto id = static_cast<uint32_t>(target.table->columns.size());
    row.add_column(query_.target, id, id);
  }
  for (const auto& [view, check] : query_.view_checks) {
    ASSIGN_OR_RETURN(CompiledExpr c, compile(*check, row));
    write->checks.push_back({view, std::move(c), true});
  }
  RETURN_IF_ERROR(add_policy_checks(write.get()));
  RETURN_IF_ERROR(add_partitions(write.get(), write.get()));
  RETURN_IF_ERROR(add_foreign_keys(write.get(), write.get()));
  // The list grows meanwhile.
  for (size_t i = 0, steps = 0; i < write->others.size(); ++i) {
    RETURN_IF_ERROR(add_partitions(write->others[i].get(), write.get()));
    RETURN_IF_ERROR(add_foreign_keys(write->others[i].get(), write.get()));
    steps += write->others[i]->children.size();
    if (steps > kChildStepsMax)
      return resource_exhausted("foreign keys connect too many pairs of partitions",
                                sqlstate::kStatementTooComplex)
          .with_hint("Name a partition instead of the partitioned table.");
  }
  for (const auto& other : write->others) other->remembers_rows = write->remembers_rows;
  RETURN_IF_ERROR(add_statement_triggers(write.get()));
  RETURN_IF_ERROR(add_identity_checks(*state_.context.catalog, query_, write.get()));
  return write;
}

// `root`: the statement's own table, which owns the tables that actions write.
Status QueryPlanner::add_foreign_keys(TableWrite* write, TableWrite* root) {
  if (!state_.context.foreign_keys || write->table->foreign_keys_disabled || write->partitions)
    return Status();
  const TablePtr table = write->table;
  const auto find = [&](Oid oid) {
    return oid == table->oid ? table
           : oid == root->table->oid && !is_family(*root->table)
               ? root->table
               : state_.context.catalog->table(oid);
  };
  for (const ForeignKeyDescriptor& fk : table->foreign_keys) {
    TablePtr parent = find(fk.referenced_table);
    if (parent == nullptr)
      return internal_error("the table behind foreign key " + fk.name + " is gone");
    auto& codec = state_.referenced_codecs[parent->oid];
    ASSIGN_OR_RETURN(ParentStep step,
                     parent_step(*table, fk, std::move(parent), state_.context, codec));
    codec = step.codec;
    write->parents.push_back(std::move(step));
  }
  // New rows leave no child behind: a step for each pair of partitions would be wasted.
  if (root->partitions && query_.command == Command::kInsert &&
      (!query_.on_conflict || query_.on_conflict->do_nothing)) {
    for (const ParentStep& step : write->parents)
      root->remembers_rows |= with_ancestors(*state_.context.catalog, step.parent).back()->oid ==
                              with_ancestors(*state_.context.catalog, table).back()->oid;
    return Status();
  }
  for (const TablePtr& referenced : with_ancestors(*state_.context.catalog, table))
    RETURN_IF_ERROR(add_referencing_keys(*referenced, write, root));
  // As in PostgreSQL, older keys act first.
  std::ranges::stable_sort(write->children, {}, [](const ChildStep& step) {
    const auto& declared = step.declared_on->foreign_keys;
    return std::ranges::find(declared, step.name, &ForeignKeyDescriptor::name)->oid;
  });
  return Status();
}

// `referenced`: the table that is written, or an ancestor.
Status QueryPlanner::add_referencing_keys(const TableDescriptor& referenced, TableWrite* write,
                                          TableWrite* root) {
  const TablePtr table = write->table;
  for (Oid oid : referenced.referenced_by) {
    TablePtr child = state_.context.catalog->table(oid);
    if (child == nullptr || child->partition_key) continue;
    for (ForeignKeyDescriptor fk : child->foreign_keys) {
      if (fk.referenced_table != referenced.oid) continue;
      fk.referenced_columns = same_columns(referenced, fk.referenced_columns, *table);
      ChildStep step = child_step(*table, child, fk, state_.context);
      if (referenced.oid != table->oid) step.ancestor = referenced.oid;
      if (oid == table->oid) write->remembers_rows = true;
      if (writes_child(fk.on_delete) || writes_child(fk.on_update)) {
        root->remembers_rows = true;
        ASSIGN_OR_RETURN(step.write, action_target(child, root));
      }
      if (fk.on_delete == ForeignKeyAction::kSetDefault ||
          fk.on_update == ForeignKeyAction::kSetDefault) {
        for (uint32_t c : step.columns) {
          const ColumnId id = same_columns(*child, {child->columns[c].id}, *step.declared_on)[0];
          ASSIGN_OR_RETURN(
              CompiledExpr e,
              column_default(step.declared_on, constraint_column(*step.declared_on, id)));
          step.defaults.push_back(std::move(e));
        }
      }
      RETURN_IF_ERROR(add_declared_key(fk, &step, root));
      write->children.push_back(std::move(step));
    }
  }
  return Status();
}

Result<const TableWrite*> QueryPlanner::action_target(TablePtr table, TableWrite* root) {
  if (table->oid == root->table->oid && !is_family(*root->table)) return root;
  for (const auto& other : root->others) {
    if (other->table->oid == table->oid) return other.get();
  }
  RETURN_IF_ERROR(check_table_rules(state_.context.catalog, table));
  root->others.push_back(std::make_unique<TableWrite>());
  TableWrite* write = root->others.back().get();
  write->table = table;
  const SchemaDescriptor* schema = state_.context.catalog->schema(table->schema);
  if (schema != nullptr) write->schema = schema->name;
  write->codec = state_.context.codec(table);
  ASSIGN_OR_RETURN(write->expressions, TableExpressions::compile(table, state_.context.catalog));
  for (const CheckDescriptor& check : table->checks) {
    ASSIGN_OR_RETURN(CompiledExpr c, table_expression(check.expression_sql, table, std::nullopt));
    write->checks.push_back({check.name, std::move(c)});
  }
  std::sort(write->checks.begin(), write->checks.end(),
            [](const CheckStep& a, const CheckStep& b) { return a.name < b.name; });
  return write;
}

// An expression of the catalog, over a row of the table.
Result<CompiledExpr> QueryPlanner::table_expression(std::string_view sql, const TablePtr& table,
                                                    std::optional<Type> type) const {
  static const IoContext kIo;
  AnalyzeContext context;
  context.catalog = state_.context.catalog;
  context.io = &kIo;
  ASSIGN_OR_RETURN(ExprPtr e, bind_table_expression(sql, table, type, context));
  Layout row;
  for (uint32_t i = 0; i < table->columns.size(); ++i) row.add_column(0, i, i);
  return ExprScope({nullptr, &row, nullptr, nullptr, nullptr}).compile(*e);
}

Result<CompiledExpr> QueryPlanner::column_default(const TablePtr& table, uint32_t column) const {
  const ColumnDescriptor& c = table->columns[column];
  const std::string sql = effective_default(*state_.context.catalog, c);
  if (sql.empty()) return CompiledExpr();
  return table_expression(sql, table, c.type);
}

// RETURNING sees the row as written, then whatever the statement joined it with.
Result<PlanPtr> QueryPlanner::add_returning(std::unique_ptr<WriteNode> node, const Layout& input,
                                            const std::vector<Type>& input_types) {
  node->counted = parents_.empty();
  if (query_.targets.empty()) return node;
  node->returning = true;
  const TableDescriptor& table = *node->write->table;
  const uint32_t table_width =
      static_cast<uint32_t>(table.columns.size()) + (table.partition_key ? 1 : 0);
  Layout layout;
  layout.append(input, table_width);
  for (uint32_t i = 0; i < table_width; ++i) layout.add_column(query_.target, i, i);
  node->returns_xmin = query_.command != Command::kDelete && uses_xmin(query_.target);
  if (node->returns_xmin)
    layout.add_column(query_.target, xmin_position(table),
                      table_width + static_cast<uint32_t>(input_types.size()));
  for (const Target& t : query_.targets) {
    ASSIGN_OR_RETURN(CompiledExpr c, compile(*t.expr, layout));
    node->returning_exprs.push_back(std::move(c));
    node->types.push_back(t.expr->type);
  }
  node->width = static_cast<uint32_t>(node->returning_exprs.size());
  return node;
}

// See InsertNode::draws_keys. A trigger could replace what was drawn.
static bool draws_keys(const Query& insert, const TableWrite& write) {
  const TableDescriptor& table = *write.table;
  std::set<ColumnId> drawn;
  for (const Assignment& a : insert.defaults) {
    walk(*a.expr, [&](const Expr& e) {
      if (is_volatile_call(e) && called_routine(e) == 0 &&
          (e.type.oid == oid::kUuid || e.function->name == "nextval"))
        drawn.insert(table.columns[a.column].id);
    });
  }
  const auto is_drawn = [&](const IndexColumn& c) {
    return c.column == kRowidColumn || drawn.contains(c.column);
  };
  const auto may_be_taken = [&](const IndexDescriptor& index) {
    return index.unique && std::ranges::none_of(index.columns, is_drawn);
  };
  const auto comes_before = [](const TriggerStep& s) {
    return s.trigger->for_each_row && s.trigger->timing != TriggerTiming::kAfter &&
           s.trigger->fires_on(TriggerEvent::kInsert);
  };
  return !drawn.empty() && !write.partitions && std::ranges::none_of(table.indexes, may_be_taken) &&
         std::ranges::none_of(write.triggers, comes_before);
}

Result<PlanPtr> QueryPlanner::plan_insert() {
  const Relation& target = query_.relations[query_.target];
  auto node = make_node<InsertNode>();
  ASSIGN_OR_RETURN(node->write, table_write(target));
  const size_t columns = target.table->columns.size();
  node->insert_slots.resize(columns);
  node->column_defaults.resize(columns);
  std::vector<const Query*> parents = parents_;
  parents.insert(parents.begin(), &query_);
  if (query_.source) {
    QueryPlanner source(state_, *query_.source, outer_, parents);
    ASSIGN_OR_RETURN(PlanPtr child, source.plan_select());
    node->rows = child->rows;
    node->children.push_back(std::move(child));
    for (uint32_t i = 0; i < query_.insert_columns.size(); ++i)
      node->insert_slots[query_.insert_columns[i]] = i;
  } else {
    node->children.push_back(make_node<ResultNode>());
  }
  Layout none;
  for (const Assignment& a : query_.defaults) {
    ASSIGN_OR_RETURN(node->column_defaults[a.column], compile(*a.expr, none));
  }
  node->draws_keys = draws_keys(query_, *node->write);
  if (query_.where) {
    Layout row;
    for (uint32_t i = 0; i < columns; ++i) row.add_column(query_.target, i, i);
    ASSIGN_OR_RETURN(node->condition, compile(*query_.where, row));
  }
  if (query_.on_conflict) {
    const OnConflict& oc = *query_.on_conflict;
    node->conflict = std::make_unique<InsertNode::Conflict>();
    node->conflict->do_nothing = oc.do_nothing;
    node->conflict->refusal = oc.refusal;
    node->conflict->arbiters = oc.arbiters;
    node->conflict->lock = conflict_lock(*target.table, oc.assignments);
    Layout both;
    for (uint32_t i = 0; i < columns; ++i) {
      both.add_column(query_.target, i, i);
      both.add_column(oc.excluded, i, static_cast<uint32_t>(columns) + i);
    }
    both.add_column(query_.target, xmin_position(*target.table),
                    static_cast<uint32_t>(2 * columns));
    for (const Assignment& a : oc.assignments) {
      ASSIGN_OR_RETURN(CompiledExpr c, compile(*a.expr, both));
      node->conflict->assignments.emplace_back(a.column, std::move(c));
    }
    if (oc.where) {
      ASSIGN_OR_RETURN(node->conflict->where, compile(*oc.where, both));
    }
  }
  node->label = target.alias;
  Layout mark;
  mark.add_column(query_.target, xmax_column(*target.table), 0);
  return add_returning(std::move(node), mark, {Type{oid::kXid, -1}});
}

Result<std::unique_ptr<ChangeNode>> QueryPlanner::make_change_node() {
  std::unique_ptr<ChangeNode> node;
  if (query_.command == Command::kMerge)
    node = make_node<MergeNode>();
  else if (query_.command == Command::kUpdate)
    node = make_node<UpdateNode>();
  else
    node = make_node<DeleteNode>();
  ASSIGN_OR_RETURN(node->write, table_write(query_.relations[query_.target]));
  return node;
}

// The SET list of an UPDATE, or the actions of a MERGE.
Status QueryPlanner::add_assignments(ChangeNode* node, const Layout& layout) {
  if (auto* merge = node->get_if<MergeNode>()) return add_merge_steps(merge, layout);
  for (const Assignment& a : query_.assignments) {
    ASSIGN_OR_RETURN(CompiledExpr c, compile(*a.expr, layout));
    node->as<UpdateNode>().assignments.emplace_back(a.column, std::move(c));
  }
  return Status();
}

Result<PlanPtr> QueryPlanner::plan_update_delete() {
  const Relation& target = query_.relations[query_.target];
  if (target.table->view) return plan_view_write();
  const bool merge = query_.command == Command::kMerge;
  lock_relation_ = query_.target;
  std::vector<const Expr*> conjuncts;
  split_conjuncts(query_.where.get(), &conjuncts);
  ASSIGN_OR_RETURN(Planned p, plan_where(conjuncts));
  ASSIGN_OR_RETURN(std::unique_ptr<ChangeNode> node, make_change_node());
  const uint32_t columns = static_cast<uint32_t>(target.table->columns.size());
  const uint32_t row_width = columns + (target.table->hidden_rowid ? 1 : 0);
  for (uint32_t i = 0; i < row_width; ++i) {
    auto slot = p.layout.column(query_.target, i);
    if (!slot) return internal_error("a target column is missing");
    node->target_slots.push_back(*slot);
  }
  node->cursor = query_.cursor;
  // plan_table puts the version right after the target's columns.
  node->version_slot = node->target_slots.back() + 1;
  // The lookup locks where it alone decides; otherwise the rows that are left are locked and looked
  // at again.
  const range::LockMode mode =
      keeps_keys(query_) ? range::LockMode::kNoKeyExclusive : range::LockMode::kExclusive;
  if ((query_.where && chooses_by_ctid(*query_.where, {query_.target})) ||
      !lock_in_lookups(p.node.get(), mode, range::WaitPolicy::kBlock)) {
    const std::vector<RowLock> locks{{mode, range::WaitPolicy::kBlock, {query_.target}}};
    RETURN_IF_ERROR(add_lock_rows(locks, &p));
    auto& locking = p.node->as<LockRowsNode>();
    locking.with_version = true;
    locking.version_slot = node->version_slot;
    locking.keeps_unmatched = merge;
  }
  RETURN_IF_ERROR(add_assignments(node.get(), p.layout));
  node->label = target.alias;
  node->rows = p.node->rows;
  const std::vector<Type> input_types = p.node->types;
  node->children.push_back(std::move(p.node));
  return add_returning(std::move(node), p.layout, input_types);
}

Result<PlanPtr> QueryPlanner::plan_write() {
  state_.read_only = false;
  switch (query_.command) {
    case Command::kInsert:
      return plan_insert();
    case Command::kUpdate:
    case Command::kDelete:
    case Command::kMerge:
      return plan_update_delete();
    case Command::kSelect:
    case Command::kValues:
      break;
  }
  return plan_select();
}

}  // namespace quorate::sql
