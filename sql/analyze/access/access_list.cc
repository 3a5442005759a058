#include "sql/analyze/access/access_list.h"

#include "sql/analyze/analyzer.h"
#include "sql/analyze/routines.h"
#include "sql/catalog/inheritance.h"
#include "sql/catalog/language.h"
#include "sql/catalog/partition.h"
#include "sql/catalog/privileges.h"
#include "sql/catalog/subscription.h"

namespace quorate::sql {
namespace {

bool is_same_view(const TableDescriptor& then, const TablePtr& now) {
  return now && now->view && encode(*now->view) == encode(*then.view) &&
         now->view->security_barrier == then.view->security_barrier;
}

Oid role_lent_by(const TablePtr& view, const AnalyzeContext& context) {
  return view && !view->view->security_invoker ? view->ownership.owner : context.role;
}

Status lacked_then(Status refusal) {
  if (refusal.ok()) return refusal;
  return std::move(refusal).with_detail(
      "The privilege was not held at the time that the transaction reads.");
}

// Whose rights count today for what a view reads. A view of the past lends its present owner's,
// and only if it is still the same.
Oid role_behind(TablePtr view, const AnalyzeContext& context) {
  if (view && context.present) {
    TablePtr now = context.present->table(view->oid);
    view = is_same_view(*view, now) ? std::move(now) : nullptr;
  }
  return role_lent_by(view, context);
}

std::map<Oid, TablePtr> parts_of_parent(const CatalogSnapshot& catalog, const TablePtr& top) {
  std::map<Oid, TablePtr> out;
  const bool has_partitions = top->partition_key.has_value();
  for (TablePtr& t :
       has_partitions ? with_partitions(catalog, top) : with_descendants(catalog, top))
    out.emplace(t->oid, std::move(t));
  return out;
}

// The rows of a partition or a child that has left its parent are its owner's, like a dropped table's.
Status check_former_parts(const TablePtr& then, const AnalyzeContext& context) {
  if (then->partitions.empty() && then->children.empty()) return {};
  const std::map<Oid, TablePtr> now =
      parts_of_parent(*context.present, present_table(context, then));
  const Rights reader(*context.present, context.database, context.reader);
  for (const auto& [oid, part] : parts_of_parent(*context.catalog, then))
    if (!now.contains(oid) && !reader.acts_as(present_table(context, part)->ownership.owner))
      return denied_in_past(part->noun(), part->name);
  return {};
}

constexpr Oid kNextval = 1574;
Result<Datum> identity_value(EvalContext& ctx, std::span<const Datum> args) {
  ASSIGN_OR_RETURN(const int64_t value,
                   ctx.session->identity_value(static_cast<Oid>(args[0].as_int())));
  return Datum::of_int(value);
}
// Not in the registry, so no statement can name it.
constexpr FunctionInfo kIdentityValue{.oid = kNextval,
                                      .name = "nextval",
                                      .result = oid::kInt8,
                                      .args = {oid::kRegclass},
                                      .volatility = Volatility::kVolatile,
                                      .fn = identity_value,
                                      .waits_seldom = true};

}  // namespace

AccessList::Entry AccessList::add(TablePtr table, const SystemTable* system,
                                  const std::vector<TablePtr>& views, uint32_t privileges) {
  entries_.push_back({std::move(table), system, views.empty() ? nullptr : views.back(), {}, {}});
  entries_.back().needs[0] = privileges;
  return last();
}

void AccessList::expanded(Entry view, const Query& query) {
  if (view == 0) return;
  for (const Target& t : query.targets)
    entries_[view - 1].base_columns.push_back(t.expr->kind == ExprKind::kColumn ? t.expr->index + 1
                                                                                : kRowidColumn);
}

void AccessList::need(Entry entry, uint32_t privilege, ColumnId column) {
  for (; entry != 0 && entry <= entries_.size(); ++entry) {
    Use& use = entries_[entry - 1];
    use.needs[column] |= privilege;
    if (privilege == privilege::kSelect || !use.table || !use.table->view) return;
    if (has_instead_trigger(*use.table, privilege == privilege::kInsert   ? Command::kInsert
                                        : privilege == privilege::kUpdate ? Command::kUpdate
                                                                          : Command::kDelete))
      return;
    if (column != 0)
      column = column <= use.base_columns.size() ? use.base_columns[column - 1] : kRowidColumn;
  }
}

void AccessList::need_lock(const Relation& r) {
  if (r.access != 0) entries_[r.access - 1].needs[0] |= privilege::kUpdate;
  if (r.kind == Relation::Kind::kSubquery && r.subquery)
    for (const Relation& inner : r.subquery->relations) need_lock(inner);
}

// Reading the past gives no role more than it has now.
Status AccessList::check_past(const Use& use, const AnalyzeContext& context) {
  const CatalogSnapshot& present = *context.present;
  const TableDescriptor& then = *use.table;
  const TablePtr now = present.table(then.oid);
  const bool lost = !now || std::ranges::any_of(use.needs, [&](const auto& need) {
    const ColumnDescriptor* c = now->column(need.first);
    return c != nullptr && c->dropped;
  });
  const bool moved = !lost && !use.view && (now->name != then.name || now->schema != then.schema);
  if (!lost && !moved && (!then.view || is_same_view(then, now))) return {};
  // A SECURITY DEFINER routine would show its caller what it no longer does.
  const bool borrowed = !Rights(present, context.database, context.reader).acts_as(context.role);
  const Rights rights(present, context.database, context.role);
  if (borrowed || (lost && !rights.acts_as((now ? *now : then).ownership.owner)))
    return denied_in_past(then.noun(), then.name);
  return moved ? rights.require(present, now->schema, privilege::kUsage) : Status();
}

Status AccessList::check_held(const Use& use, const AnalyzeContext& context,
                              const CatalogSnapshot& catalog, Oid role) {
  const Rights rights(catalog, context.database, role);
  if (rights.superuser()) return {};
  const TablePtr table = use.table ? catalog.table(use.table->oid) : nullptr;
  if (use.table && !table && context.present && rights.acts_as(use.table->ownership.owner))
    return {};
  if (use.table && !table) return denied("permission denied for table " + use.table->name);
  const Securable object = table ? *find_securable(catalog, table->oid)
                                 : system_securable(use.system->schema(), use.system->name());
  if (!table && use.system->oid() == kSubscriptionClass &&
      use.needs.contains(kSubscriptionConnectionColumn))
    return denied("permission denied for table pg_subscription");
  const uint32_t held = rights.held(object);
  for (const auto& [column, needed] : use.needs) {
    uint32_t missing = needed & ~held;
    if (missing != 0 && table)
      missing &= ~(column == 0 ? rights.held_on_any_column(*table) : rights.held(*table, column));
    if (missing != 0) return denied_for(object);
  }
  return {};
}

// A value may have been erased before the role got its privilege.
Status AccessList::check_held_then(const Use& use, const AnalyzeContext& context, Oid role) {
  return lacked_then(check_held(use, context, *context.catalog, role));
}

// A view or a SECURITY DEFINER routine that reads several relations may consult one for the right to
// see another. In the past that would bring back a withdrawn right, so the reader needs its own.
Status AccessList::check_lent_in_past(const Use& use, const AnalyzeContext& context) const {
  const Rights reader(*context.present, context.database, context.reader);
  if (reader.acts_as(role_behind(use.view, context))) return {};
  const auto is_named = [](const Use& u) { return !u.view && !u.needs.empty(); };
  if (use.view ? routines_of_closed(*context.catalog, *use.view->view).has_value()
               : std::ranges::count_if(entries_, is_named) == 1)
    return {};
  const Rights then(*context.catalog, context.database, context.reader);
  const bool filtered = use.table && (then.is_under_policies(*use.table) ||
                                      reader.is_under_policies(*present_table(context, use.table)));
  if (!filtered && check_held(use, context, *context.present, context.reader).ok() &&
      check_held_then(use, context, context.reader).ok())
    return {};
  return denied(use.view ? "permission denied for view " + use.view->name
                         : "permission denied for a SECURITY DEFINER function")
      .with_detail(
          "It reads several relations, or calls a function that may read one. In the past, only "
          "a role that may read all their rows itself can use it.");
}

Status AccessList::check(const AnalyzeContext& context) const {
  for (const Use& use : entries_) {
    if (use.needs.empty()) continue;
    if (context.present && use.table) RETURN_IF_ERROR(check_past(use, context));
    const CatalogSnapshot& present = present_catalog(context);
    // check_past() has left a dropped relation to its owner.
    if (!context.present || !use.table || present.table(use.table->oid))
      RETURN_IF_ERROR(check_held(use, context, present, role_behind(use.view, context)));
    if (!context.chosen_past) continue;
    RETURN_IF_ERROR(check_role_in_past(*context.catalog, present, context.database,
                                       context.session_role, context.reader));
    if (use.table && present.table(use.table->oid))
      RETURN_IF_ERROR(check_former_parts(use.table, context));
    if (needs_past_rights(context))
      RETURN_IF_ERROR(check_held_then(use, context, role_lent_by(use.view, context)));
    RETURN_IF_ERROR(check_lent_in_past(use, context));
  }
  return {};
}

bool AccessList::has_row_security(const AnalyzeContext& context) const {
  return std::ranges::any_of(entries_, [&](const Use& use) {
    return use.table && (use.table->row_security.enabled ||
                         present_table(context, use.table)->row_security.enabled);
  });
}

AccessList::Entry AccessList::table_below(Entry entry) const {
  CHECK(entry != 0);
  while (entries_[entry - 1].table->view) ++entry;
  return entry;
}

Oid AccessList::role_of(Entry entry, const AnalyzeContext& context, bool in_past) const {
  const TablePtr& view = entries_[entry - 1].view;
  return in_past ? role_lent_by(view, context) : role_behind(view, context);
}

bool AccessList::needs(Entry entry, uint32_t privilege) const {
  return std::ranges::any_of(entries_[entry - 1].needs,
                             [=](const auto& need) { return (need.second & privilege) != 0; });
}

void AccessList::adopt_policy(Entry first, Entry table) {
  const TablePtr policy = entries_[first - 1].view;
  entries_[first - 1].needs.clear();
  for (Use& use : std::span(entries_).subspan(first))
    if (use.view == policy) use.view = entries_[table - 1].view;
}

bool needs_past_rights(const AnalyzeContext& context) {
  return context.chosen_past &&
         !Rights(*context.present, context.database, context.role).superuser();
}

Status check_role_in_past(const CatalogSnapshot& past, const CatalogSnapshot& present, Oid database,
                          Oid session, Oid outer) {
  const auto is_superuser = [&](Oid role) { return Rights(present, database, role).superuser(); };
  if (is_superuser(outer)) return {};
  // Policies and views compare current_user with the names in old rows, which were another role's.
  for (const Oid role : {outer, session}) {
    const RolePtr then = find_role(past, role);
    if (then && !is_superuser(role) && then->name != role_name(present, role))
      return denied_in_past("role", then->name);
  }
  // A role that did not exist had not even the privileges of PUBLIC.
  if (find_role(past, outer) &&
      (session == outer || is_superuser(session) || is_role_member(past, database, session, outer)))
    return {};
  return lacked_then(denied("permission denied to use role \"" + role_name(present, outer) + "\""));
}

std::optional<std::vector<RoutinePtr>> routines_of_closed(const CatalogSnapshot& catalog,
                                                          const ViewDefinition& condition) {
  if (condition.sources.size() > 1) return std::nullopt;
  std::vector<RoutinePtr> out;
  for (size_t i = 0; i <= out.size(); ++i) {
    const ViewDefinition& names = i == 0 ? condition : out[i - 1]->bound->names;
    for (const auto& [object, column] : names.dependencies) {
      const RoutinePtr r = find_routine(catalog, object);
      if (!r || std::ranges::count(out, r) > 0) continue;
      if (!r->bound || !r->bound->names.sources.empty()) return std::nullopt;
      out.push_back(r);
    }
  }
  return out;
}

TablePtr present_table(const AnalyzeContext& context, const TablePtr& table) {
  const TablePtr now = context.present ? context.present->table(table->oid) : nullptr;
  return now ? now : table;
}

Status require_privilege(const AnalyzeContext& context, Oid object, uint32_t privileges) {
  if (context.role == kPostgresRole) return {};
  const auto require_in = [&](const CatalogSnapshot& catalog) {
    return Rights(catalog, context.database, context.role).require(catalog, object, privileges);
  };
  RETURN_IF_ERROR(require_in(present_catalog(context)));
  return needs_past_rights(context) ? lacked_then(require_in(*context.catalog)) : Status();
}

Status require_schema_usage(const AnalyzeContext& context, std::string_view schema) {
  if (context.role == kPostgresRole) return {};
  const SchemaDescriptor* d = context.catalog->schema(context.database, schema);
  return d != nullptr ? require_privilege(context, d->oid, privilege::kUsage) : Status();
}

Status require_language(const AnalyzeContext& context, std::string_view name) {
  const Oid stored = stored_language(present_catalog(context), context.database, name);
  return require_privilege(context, stored, privilege::kUsage);
}

Status require_checkpoint_role(const AnalyzeContext& context) {
  if (Rights(present_catalog(context), context.database, context.role).acts_as(kCheckpointRole))
    return {};
  return denied("must be superuser or have privileges of pg_checkpoint to do CHECKPOINT");
}

void trust_identity_default(const TableDescriptor& table, std::string_view sql, Expr* e) {
  for (const ColumnDescriptor& c : table.columns)
    if (c.identity != Identity::kNone && c.default_sql == sql && e->function != nullptr &&
        e->function->oid == kNextval)
      e->function = &kIdentityValue;
}

void Analyzer::need_target_column(uint32_t privilege, uint32_t position) {
  ColumnId column = target_table().columns[position].id;
  if (const ViewTarget* view = scope_->view_target.get()) {
    column = kRowidColumn;
    for (size_t i = view->columns.size(); i-- > 0;)
      if (view->columns[i]->kind == ExprKind::kColumn && view->columns[i]->index == position)
        column = static_cast<ColumnId>(i + 1);
  }
  access.need(scope_->target_access, privilege, column);
  if (column != kRowidColumn)
    note_dependency(scope_->view_target ? scope_->view_target->view->oid : target_table().oid,
                    column);
}

void Analyzer::need_written_columns() {
  const Query& q = *scope_->query;
  for (uint32_t c : q.insert_columns) need_target_column(privilege::kInsert, c);
  if (!q.on_conflict) return;
  // A conflict tells that a key exists.
  for (uint32_t index : q.on_conflict->arbiters)
    for (const IndexColumn& key : target_table().indexes[index].columns)
      if (target_table().column(key.column) != nullptr)
        need_target_column(privilege::kSelect, key.column - 1);
}

}  // namespace quorate::sql
