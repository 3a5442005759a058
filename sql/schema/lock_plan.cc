#include "sql/schema/lock_plan.h"

#include "sql/analyze/routine/statement.h"
#include "sql/catalog/change_record.h"
#include "sql/catalog/partition.h"
#include "sql/catalog/temporary_schema.h"
#include "sql/schema/access/access.h"
#include "sql/schema/key_partners.h"
#include "sql/schema/names.h"
#include "sql/schema/partition/partition.h"
#include "sql/statistics/usage.h"
#include "values/types/user_oid.h"

namespace quorate::sql {
namespace {

TableMode mode_of_action(const AlterAction& action) {
  using enum TableMode;
  if (std::holds_alternative<ValidateConstraint>(action)) return kShareUpdateExclusive;
  if (std::holds_alternative<SetTablespace>(action)) return kShareUpdateExclusive;
  if (std::holds_alternative<SetTriggerMode>(action)) return kShareRowExclusive;
  if (const auto* a = std::get_if<AddConstraint>(&action))
    if (std::holds_alternative<ForeignKeyDefinition>(a->constraint)) return kShareRowExclusive;
  if (const auto* a = std::get_if<SetHint>(&action))
    if (a->kind != SetHint::Kind::kStorage && a->kind != SetHint::Kind::kUnlogged &&
        a->kind != SetHint::Kind::kReplicaIdentity)
      return kShareUpdateExclusive;
  return kAccessExclusive;
}

// The other ends of the foreign keys that the action is checked against.
std::vector<Oid> checked_partners(const CatalogData& data, const TableDescriptor& t,
                                  const AlterAction& action) {
  const auto* hint = std::get_if<SetHint>(&action);
  const bool turns = hint != nullptr && hint->kind == SetHint::Kind::kUnlogged &&
                     (hint->value != 0) != t.hints.unlogged;
  const auto* retype = std::get_if<SetColumnType>(&action);
  const ColumnDescriptor* column = retype ? t.column(std::string_view(retype->column)) : nullptr;
  if (!turns && column == nullptr) return {};
  std::vector<Oid> out;
  for (const KeyPartner& partner : key_partners(data, t))
    if (turns ? partner.is_child != t.hints.unlogged
              : std::ranges::count(partner.columns, column->id) > 0)
      out.push_back(partner.table->oid);
  return out;
}

// Of the tables that tables_of() gives.
TableMode usual_mode(const Ddl& ddl) {
  if (const auto* s = std::get_if<AlterType>(&ddl); s != nullptr && !is_composite(s->type))
    return TableMode::kShare;
  if (const auto* s = std::get_if<RoutineChange>(&ddl)) {
    if (std::holds_alternative<CreateTrigger>(s->statement->body))
      return TableMode::kShareRowExclusive;
    const auto* trigger = std::get_if<AlterTrigger>(&s->statement->body);
    if (trigger != nullptr && trigger->action == AlterTrigger::Action::kComment)
      return TableMode::kShareUpdateExclusive;
  }
  return TableMode::kAccessExclusive;
}

}  // namespace

LockPlan::LockPlan(CatalogWriter& w, const DdlContext& c, const Ddl& ddl) : w_(w), c_(c) {
  using enum TableMode;
  const CatalogData& data = w.data();
  if (const auto* s = std::get_if<AlterTable>(&ddl)) {
    add_alter(*s);
  } else if (const auto* s = std::get_if<CreateIndex>(&ddl)) {
    add_tree(lookup_table(data, c, s->table), kShare);
  } else if (const auto* s = std::get_if<CreateTable>(&ddl)) {
    for (const LikeSource& like : s->likes)
      if (like.table != nullptr) add(like.table->oid, kAccessShare);
    if (s->partition_of) add(s->partition_of->parent, kAccessExclusive);
  } else if (const auto* s = std::get_if<CreateView>(&ddl)) {
    for (const TablePtr& source : s->sources) add(source->oid, kAccessShare);
    const TablePtr old = s->replace ? lookup_table(data, c, s->name) : nullptr;
    if (old != nullptr && old->view && rights_in(data, c).acts_as(old->ownership.owner))
      add(old->oid, kAccessExclusive);
  } else if (const auto* s = std::get_if<AlterSequence>(&ddl)) {
    if (const SequencePtr sequence = lookup_sequence(data, c, s->name))
      add(sequence->oid, kShareRowExclusive);
  } else if (const auto* s = std::get_if<Rename>(&ddl)) {
    const bool of_table = s->kind != Rename::Kind::kSchema && s->kind != Rename::Kind::kDatabase;
    if (const TablePtr t = of_table ? lookup_table(data, c, s->name) : nullptr)
      add(t->oid, kAccessExclusive);
  } else {
    for (const Oid table : tables_of(data, c, ddl)) add(table, usual_mode(ddl));
  }
}

void LockPlan::add(Oid table, TableMode mode) {
  const TablePtr t = w_.published().table(table);
  const SequencePtr sequence = w_.published().sequence(table);
  if (t == nullptr && sequence == nullptr) return;
  const SchemaDescriptor* schema = w_.published().schema(t ? t->schema : sequence->schema);
  if (schema->name != own_temporary_schema(c_.search_path)) tables_.push_back({table, mode});
}

void LockPlan::add_tree(const TablePtr& table, TableMode mode) {
  for (const TablePtr& t : with_partitions(w_.data(), table)) add(t->oid, mode);
}

void LockPlan::add_partition_command(const TablePtr& parent, const PartitionCommand& command) {
  if (parent == nullptr) return;
  const bool attaches = command.kind == PartitionCommand::Kind::kAttach;
  const bool in_steps = detaches_in_steps(command);
  add(parent->oid,
      attaches || in_steps ? TableMode::kShareUpdateExclusive : TableMode::kAccessExclusive);
  const bool only_marks = in_steps && command.kind != PartitionCommand::Kind::kFinalize;
  const TablePtr partition = lookup_table(w_.data(), c_, command.name);
  if (partition != nullptr && rights_in(w_.data(), c_).acts_as(partition->ownership.owner))
    add_tree(partition,
             only_marks ? TableMode::kShareUpdateExclusive : TableMode::kAccessExclusive);
  if (only_marks) return;  // it fails if there is a default partition
  // Its bound changes, though its descriptor does not.
  add_tree(default_partition(w_.data(), *parent), TableMode::kAccessExclusive);
}

void LockPlan::add_alter(const AlterTable& s) {
  // Whether the indexes above become valid rests on those of all other partitions.
  if (size_t at = 0; s.partition && s.partition->kind == PartitionCommand::Kind::kAttachIndex) {
    const TablePtr parent = lookup_index(w_.data(), c_, s.name, &at);
    if (parent == nullptr || !rights_in(w_.data(), c_).acts_as(parent->ownership.owner)) return;
    for (const TablePtr& t : with_ancestors(w_.data(), parent))
      add(t->oid, TableMode::kShareUpdateExclusive);
    return;
  }
  const TablePtr table = lookup_table(w_.data(), c_, s.name);
  if (s.partition) return add_partition_command(table, *s.partition);
  for (const AlterAction& action : s.actions) {
    const TablePtr altered = s.only && table ? without_partitions(table) : table;
    add_tree(altered, mode_of_action(action));
    for (const TablePtr& t : with_partitions(w_.data(), altered))
      for (const Oid other : checked_partners(w_.data(), *t, action))
        add(other, TableMode::kAccessShare);
  }
  only_validates_ = std::ranges::all_of(s.actions, [](const AlterAction& a) {
    return std::holds_alternative<ValidateConstraint>(a);
  });
}

// Whether other transactions know the job's constraints, and see the same rows as this one.
bool LockPlan::can_scan_apart(const BackfillJob& job) const {
  const auto is_untouched = [this](const TablePtr& t) {
    const TablePtr known = w_.published().table(t->oid);
    return known != nullptr && known->storage == t->storage && c_.usage != nullptr &&
           !c_.usage->has_written(t->oid);
  };
  if (!is_untouched(job.from)) return false;
  const TablePtr known = w_.published().table(job.from->oid);
  const auto is_known_check = [&](const auto& check) {
    const Oid oid = std::ranges::find(job.to->checks, check.first, &CheckDescriptor::name)->oid;
    return std::ranges::count(known->checks, oid, &CheckDescriptor::oid) > 0;
  };
  const auto is_known_key = [&](const auto& key) {
    const TablePtr parent = w_.data().table(key.second->oid);
    return std::ranges::count(known->foreign_keys, key.first.oid, &ForeignKeyDescriptor::oid) > 0 &&
           std::ranges::all_of(with_partitions(w_.data(), parent), is_untouched);
  };
  return std::ranges::all_of(job.checks, is_known_check) &&
         std::ranges::all_of(job.foreign_keys, is_known_key);
}

void LockPlan::add(const TableUses& changed, const Change& change) {
  for (const TableUse& use : changed) {
    if (use.table == kPublicationsLock) tables_.push_back(use);
    add(use.table, use.mode);
    // Who writes a partition holds only ACCESS SHARE on the tables above it.
    if (use.mode == TableMode::kShare || use.mode == TableMode::kShareRowExclusive)
      add_tree(w_.data().table(use.table), use.mode);
  }
  // All writers obey a constraint that is validated. At SERIALIZABLE each of them would fail the scan.
  const bool serializable = w_.txn()->isolation() == txn::Isolation::kSerializable;
  validates_apart_ =
      only_validates_ && serializable && !change.jobs.empty() &&
      std::ranges::all_of(change.jobs, [this](auto& job) { return can_scan_apart(*job); });
  const bool beside_writers = only_validates_ && (!serializable || validates_apart_);
  const TableMode scan = beside_writers ? TableMode::kRowShare : TableMode::kShare;
  for (const auto& job : change.jobs) {
    add(job->from->oid, scan);
    for (const auto& [key, parent] : job->foreign_keys)
      add_tree(w_.data().table(parent->oid), job->detached ? TableMode::kRowShare : scan);
  }
}

TableUses LockPlan::tables() {
  normalize(&tables_);
  return tables_;
}

}  // namespace quorate::sql
