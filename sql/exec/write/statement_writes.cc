#include "sql/exec/write/statement_writes.h"

#include "base/conflicts.h"
#include "range/keys.h"
#include "sql/exec/operators/operator.h"
#include "sql/exec/write/deferred_checks.h"
#include "sql/exec/write/row_checks.h"
#include "sql/exec/write/row_image.h"

namespace quorate::sql {

StatementWrites::StatementWrites(const TableWrite& write, ExecContext& context)
    : write_(write), context_(context) {
  if (write.partitions) {
    target_ = &own_router_.emplace(*this, write, nullptr);
  } else {
    target_ = &own_table_.emplace(*this, write, nullptr);
    add_table(&*own_table_);
  }
  targets_.push_back(target_);
}

void StatementWrites::add_table(TableWriter* table) {
  tables_.push_back(table);
  has_exclusions_ |= table->exclusions() != nullptr;
}

RowTarget& StatementWrites::target_for(const TableWrite& write) {
  if (&write == &write_) return *target_;
  std::unique_ptr<RowTarget>& other = others_[&write];
  if (other != nullptr) return *other;
  if (write.partitions) {
    other = std::make_unique<PartitionRouter>(*this, write, target_);
  } else {
    auto table = std::make_unique<TableWriter>(*this, write, target_);
    add_table(table.get());
    other = std::move(table);
  }
  targets_.push_back(other.get());
  return *other;
}

void StatementWrites::join(Shared* with) {
  keys_.share(&with->keys);
  places_ = &with->checks;
  if (has_triggers()) target_->triggers()->join(&with->triggers);
}

Status StatementWrites::begin() {
  return has_triggers() ? target_->triggers()->begin(write_.events, write_.assigned) : Status();
}

void StatementWrites::begin_without_statement_triggers() {
  if (has_triggers()) target_->triggers()->set_assigned(write_.assigned);
}

Status StatementWrites::check_policies(PolicyRow which, std::span<const Datum> row) const {
  return has_policies() ? sql::check_policies(context_, write_, which, row) : Status();
}

bool StatementWrites::is_deferred(const Deferral& deferral) const {
  return deferral.deferrable != Deferrable::kNo && context_.deferred != nullptr &&
         context_.deferred->is_deferred(deferral);
}

// --- while the statement runs ---

Status StatementWrites::naming_taken_key(Status sent) const {
  if (sent.code() != StatusCode::kAlreadyExists) return sent;
  const auto& [key, value] = context_.txn->taken();
  const TableDescriptor& table = *holder_of_key(write_, key).table;
  TableId storage;
  IndexId id;
  BytesView rest;
  if (!range::keys::parse_table_key(key, storage, id, rest))
    return internal_error("a key that is taken is no row's");
  const auto index = static_cast<size_t>(
      std::ranges::find(table.indexes, id, &IndexDescriptor::id) - table.indexes.begin());
  if (index == table.indexes.size()) return internal_error("a key that is taken is of no index");
  if (index == 0 && table.hidden_rowid) return serialization_failure(ConflictKind::kUpdate);
  return unique_violation(context_, write_, index, key, value);
}

runtime::Task<Status> StatementWrites::relieve() {
  constexpr size_t kParentsMax = 8192;
  if (record_needs_relief(context_)) CO_RETURN_IF_ERROR(co_await context_.changes->relieve());
  Status sent = co_await context_.txn->relieve();
  CO_RETURN_IF_ERROR(naming_taken_key(std::move(sent)));
  if (has_exclusions_) CO_RETURN_IF_ERROR(co_await check_exclusions());
  if (may_load() && has_parents_to_check(kParentsMax)) co_return co_await check_parents();
  co_return Status();
}

runtime::Task<Status> StatementWrites::relieve_entries() {
  gin_entries_ = 0;
  CO_RETURN_IF_ERROR(co_await breathe(context_));
  Status sent = co_await context_.txn->relieve();
  co_return naming_taken_key(std::move(sent));
}

// Loaded rows can be read only once they are sent, so they are checked many at a time.
runtime::Task<Status> StatementWrites::check_exclusions() {
  for (TableWriter* const table : tables_) {
    ExclusionChecks* const checks = table->exclusions();
    if (checks == nullptr || (has_loaded_ && !checks->is_full())) continue;
    Status settled = co_await context_.txn->settle();
    CO_RETURN_IF_ERROR(naming_taken_key(std::move(settled)));
    CO_RETURN_IF_ERROR(co_await checks->run(false));
  }
  co_return Status();
}

bool StatementWrites::has_parents_to_check(size_t least) const {
  size_t pending = 0;
  for (TableWriter* const table : tables_) pending += table->parents().size();
  return pending >= least;
}

runtime::Task<Status> StatementWrites::check_parents() {
  for (TableWriter* const table : tables_)
    if (table->parents().size() > 0) CO_RETURN_IF_ERROR(co_await table->parents().run());
  co_return Status();
}

// --- its end ---

runtime::Task<Status> StatementWrites::finish(std::span<StatementWrites* const> later_parts) {
  Status settled = co_await context_.txn->settle();
  CO_RETURN_IF_ERROR(naming_taken_key(std::move(settled)));
  absl::InlinedVector<StatementWrites*, 1> parts(1, this);
  parts.insert(parts.end(), later_parts.begin(), later_parts.end());
  const auto has_actions = [](const StatementWrites* part) { return !part->actions_.empty(); };
  const bool acts = std::ranges::any_of(parts, has_actions);
  bool writes = false;
  for (StatementWrites* part : parts) {
    part->finishing_ = true;
    writes = writes || part->actions_.will_write();
  }
  for (bool first = true; first || std::ranges::any_of(parts, has_actions); first = false) {
    for (StatementWrites* part : parts) {
      const NewestRows newest = part->keys_.read_again(acts);
      CO_RETURN_IF_ERROR(part->fire_before_actions());
      // An action may still mend a row whose parent is missing.
      if (first && !(writes && part->may_write_rows_again()) && part->has_parents_to_check())
        CO_RETURN_IF_ERROR(co_await part->check_parents());
      if (has_actions(part)) CO_RETURN_IF_ERROR(co_await part->actions_.run_level());
    }
  }
  places_->clear();
  for (StatementWrites* part : parts) {
    const NewestRows newest = part->keys_.read_again(acts);
    for (TableWriter* const table : part->tables_) {
      if (table->parents().size() > 0) CO_RETURN_IF_ERROR(co_await table->parents().run());
      if (table->has_deferrable_keys()) CO_RETURN_IF_ERROR(co_await table->check_deferrable_keys());
      if (table->exclusions()) CO_RETURN_IF_ERROR(co_await table->exclusions()->run(true));
    }
    part->finishing_ = false;
  }
  for (StatementWrites* part : parts) {
    const NewestRows newest(parts.size() > 1 ? context_.txn : nullptr);
    CO_RETURN_IF_ERROR(part->fire_before_actions());  // those for which no action was due
    CO_RETURN_IF_ERROR(part->finish_triggers());
  }
  co_return Status();
}

Status StatementWrites::fire_before_actions() {
  if (!has_triggers()) return {};
  for (RowTarget* const target : targets_)
    RETURN_IF_ERROR(target->triggers()->fire_before_actions());
  return {};
}

Status StatementWrites::finish_triggers() {
  if (!has_triggers()) return {};
  RETURN_IF_ERROR(target_->triggers()->finish());
  for (const auto& write : write_.others)
    if (const auto other = others_.find(write.get()); other != others_.end())
      RETURN_IF_ERROR(other->second->triggers()->finish());
  return {};
}

}  // namespace quorate::sql
