#include "replication/send/slots.h"

#include <fmt/format.h>

#include "base/archive.h"
#include "base/feature.h"
#include "range/keys.h"
#include "replication/lsn.h"
#include "replication/send/hidden_publication.h"
#include "replication/send/positions.h"
#include "runtime/contain.h"
#include "runtime/hlc.h"
#include "sql/catalog/change_record.h"
#include "sql/catalog/role.h"
#include "sql/jobs/job_table.h"
#include "sql/jobs/periodic.h"
#include "sql/settings/cluster_settings.h"
#include "sql/settings/server_defaults.h"
#include "txn/history/protection.h"

namespace quorate::replication {

using runtime::Task;

namespace {

constexpr int64_t kSlotLeaseMicros = 8'000'000;
// A temporary slot outlasts an outage of this length, in which its lease can't be renewed.
constexpr int64_t kTemporaryGraceMicros = 30'000'000;
constexpr runtime::Duration kSlotSaveInterval = std::chrono::seconds(1);
constexpr runtime::Duration kSlotPoll = std::chrono::milliseconds(100);
constexpr runtime::Duration kSlotSweepInterval = std::chrono::seconds(10);
constexpr int kSlotCreationsMax = 3;
constexpr Feature kSlotPublications{Version::kFifthRelease, "a slot's list of publications"};

KeySpan all_slots() { return KeySpan::prefix(range::keys::system_key("slot/")); }
// No row's key may begin another's.
Bytes slot_key(const std::string& name) { return all_slots().start + name + '\0'; }
std::string protection_of(const Slot& slot) {
  return std::string(txn::kSlotProtectionPrefix) + slot.name;
}

Status put_slot(txn::Transaction* txn, const Slot& slot) {
  return txn->put(slot_key(slot.name), encode(slot), range::kAllColumns, std::nullopt);
}

Task<Status> remove_slot(txn::Transaction* txn, const Slot* slot) {
  CO_RETURN_IF_ERROR(txn->remove(slot_key(slot->name), std::nullopt));
  Task<Status> releasing = txn::release_protection(txn, protection_of(*slot));
  co_return co_await releasing;
}

Task<Status> into(std::vector<Slot>* out, Task<Result<std::vector<Slot>>> reading) {
  CO_ASSIGN_OR_RETURN(*out, co_await reading);
  co_return Status();
}

Status no_such_slot(const std::string& name) {
  return not_found(fmt::format("replication slot \"{}\" does not exist", name));
}

Status slot_not_held(const std::string& name) {
  return failed_precondition(
      fmt::format("replication slot \"{}\" is no longer held by this session", name),
      sqlstate::kObjectInUse);
}

}  // namespace

Status check_not_lost(const Slot& slot) {
  if (slot.lost.empty()) return Status();
  return failed_precondition(
             fmt::format("cannot read from logical replication slot \"{}\"", slot.name))
      .with_detail("This slot has been invalidated because " + slot.lost + ".")
      .with_hint("Drop the slot, create it again, and copy the tables anew.");
}

Slots::Slots(range::RangeRouter& router, txn::Client& client, sql::CatalogManager& catalog,
             std::shared_ptr<const sql::ServerDefaults> settings)
    : router_(router),
      client_(client),
      catalog_(catalog),
      settings_(std::move(settings)),
      env_(client.env()),
      log_bytes_(env_.metrics->counter("quorate_log_bytes_total", "Bytes written to the log")),
      count_(env_.metrics->counter("quorate_replication_slots", "The cluster's replication slots")),
      lost_(env_.metrics->counter("quorate_replication_slots_lost",
                                  "Replication slots that can no longer be read")),
      lag_(env_.metrics->counter(
          "quorate_replication_slot_lag_seconds",
          "Age of the oldest position among the slots that can still be read")),
      scope_(*env_.executor) {
  scope_.spawn(sql::run_periodically(&env_, {.name = "looking after replication slots",
                                             .interval = kSlotSweepInterval,
                                             .round = [this] { return sweep(); }}));
}

// This node knows its own sessions, so after a restart their slots are free at once.
bool Slots::is_held(const Slot& slot, Timestamp now) const {
  if (!slot.holder) return false;
  if (slot.holder->node == catalog_.node()) return holds_.contains(slot.holder->token);
  return now <= slot.holder->expiry.add_micros(slot.temporary ? kTemporaryGraceMicros : 0);
}

// Its row only waits for sweep().
bool Slots::is_void(const Slot& slot, Timestamp now) const {
  if (slot.temporary && !is_held(slot, now)) return true;
  const sql::CatalogPtr catalog = catalog_.last_known();
  return catalog->version() > slot.catalog_version &&
         sql::database_by_oid(*catalog, slot.database) == nullptr;
}

Task<Result<std::vector<Slot>>> Slots::read(txn::Transaction* txn, KeySpan span, Token token) {
  std::vector<Slot> slots;
  txn::ScanOptions options;
  while (!span.empty()) {
    options.span = span;
    CO_ASSIGN_OR_RETURN(const range::RowSet rows, co_await txn->scan(options, &span));
    for (size_t i = 0; i < rows.size(); ++i)
      CO_RETURN_IF_ERROR(decode(rows.value(i), slots.emplace_back()));
  }
  if (slots.empty()) co_return std::move(slots);
  CO_ASSIGN_OR_RETURN(const Timestamp recovered, co_await recovery_mark(&router_, token));
  for (Slot& slot : slots) {
    const std::string protection = protection_of(slot);
    CO_ASSIGN_OR_RETURN(slot.quiet_until, co_await txn::protected_time(txn, protection));
    if (slot.recovered != recovered)
      slot.lost = kLostByRecovery;
    else if (!slot.quiet_until)
      slot.lost = "it exceeded max_slot_wal_keep_size, or the cluster was short of space";
  }
  co_return std::move(slots);
}

SlotHold Slots::new_hold(int32_t pid) {
  auto hold = std::make_shared<Guarded<HeldSlot>>();
  sql::SlotHolder holder;
  holder.node = catalog_.node();
  holder.token = env_.random->below(UINT64_MAX);
  holder.pid = pid;
  holds_[holder.token] = hold;
  hold->lock()->holder = std::move(holder);
  scope_.spawn(keep(hold));
  return hold;
}

Status Slots::put_held(txn::Transaction* txn, const SlotHold& hold, Slot* row) {
  row->holder.emplace(hold->lock()->holder).expiry = client_.now().add_micros(kSlotLeaseMicros);
  return put_slot(txn, *row);
}

// `body` leaves in `row` what it has written. Only after the commit may the holder rely on that.
Task<Status> Slots::commit(SlotHold hold, Slot* row, const Body* body, Token token) {
  CO_RETURN_IF_ERROR(co_await sql::in_transaction(&client_, body, token));
  log_growth_.sample(client_.now(), log_bytes_.value());
  const auto held = hold->lock();
  row->position.forward(held->slot.position);
  row->quiet_until.forward(held->slot.quiet_until);
  held->slot = *row;
  if (row->holder)
    held->holder.expiry.forward(row->holder->expiry);
  else
    held->ended = slot_not_held(row->name);
  co_return Status();
}

Task<Status> Slots::insert(SlotHold hold, Slot* row, Token token, txn::Transaction* txn) {
  const KeySpan all = all_slots();
  CO_ASSIGN_OR_RETURN(std::vector<Slot> others, co_await read(txn, all, token));
  std::erase_if(others, [&](const Slot& s) { return is_void(s, txn->read_timestamp()); });
  if (std::ranges::count(others, row->name, &Slot::name) > 0) {
    co_return Status(StatusCode::kAlreadyExists, sqlstate::kDuplicateObject,
                     fmt::format("replication slot \"{}\" already exists", row->name));
  }
  if (others.size() >= kSlotsMax) {
    co_return resource_exhausted("all replication slots are in use",
                                 sqlstate::kConfigurationLimitExceeded);
  }
  CO_RETURN_IF_ERROR(put_held(txn, hold, row));
  const std::string protection = protection_of(*row);
  co_return co_await txn::protect(&client_, txn, protection, row->position);
}

Task<Result<SlotHold>> Slots::create(Slot slot, int32_t pid, Token token) {
  const SlotHold hold = new_hold(pid);
  const Body body = std::bind_front(&Slots::insert, this, hold, &slot, token);
  // After a long wait for a large transaction, the position is too old to be protected.
  for (int attempt = 1;; ++attempt) {
    CO_ASSIGN_OR_RETURN(slot.recovered, co_await recovery_mark(&router_, token));
    CO_ASSIGN_OR_RETURN(slot.position, co_await reach_present(&router_, token));
    if (!client_.planted.has<"slot_not_closed">())
      CO_RETURN_IF_ERROR(co_await close_tables(&router_, slot.position, token));
    const Status done = co_await commit(hold, &slot, &body, token);
    if (done.ok()) co_return hold;
    if (done.code() != StatusCode::kAborted || attempt == kSlotCreationsMax) co_return done;
  }
}

Task<Status> Slots::claim(SlotHold hold, Slot* row, Token token, txn::Transaction* txn) {
  const KeySpan key = KeySpan::point(slot_key(row->name));
  CO_ASSIGN_OR_RETURN(const std::vector<Slot> found, co_await read(txn, key, token));
  if (found.empty() || is_void(found[0], txn->read_timestamp())) co_return no_such_slot(row->name);
  *row = found[0];
  if (row->holder && is_held(*row, txn->read_timestamp()) &&
      !client_.planted.has<"slot_shared">()) {
    co_return failed_precondition(
        fmt::format("replication slot \"{}\" is active for PID {}", row->name, row->holder->pid),
        sqlstate::kObjectInUse);
  }
  co_return put_held(txn, hold, row);
}

Task<Result<SlotHold>> Slots::acquire(std::string name, int32_t pid, runtime::Duration patience,
                                      Token token) {
  const SlotHold hold = new_hold(pid);
  Slot row;
  row.name = std::move(name);
  const Body body = std::bind_front(&Slots::claim, this, hold, &row, token);
  for (const runtime::Instant began = env_.executor->now();;) {
    const Status done = co_await commit(hold, &row, &body, token);
    if (done.ok()) co_return hold;
    if (done.sqlstate() != sqlstate::kObjectInUse || env_.executor->now() - began >= patience)
      co_return done;
    CO_RETURN_IF_ERROR(co_await runtime::sleep_for(*env_.executor, kSlotPoll, token));
  }
}

Task<Status> Slots::update(SlotHold hold, Then then, Slot* row, Token token,
                           txn::Transaction* txn) {
  const HeldSlot held = *hold->lock();
  const KeySpan key = KeySpan::point(slot_key(held.slot.name));
  CO_ASSIGN_OR_RETURN(const std::vector<Slot> found, co_await read(txn, key, token));
  *row = found.empty() ? Slot() : found[0];
  if (!row->holder || row->holder->token != held.holder.token) {
    const Status why = found.empty() ? no_such_slot(held.slot.name) : slot_not_held(row->name);
    hold->lock()->ended = why;
    co_return why;
  }
  row->holder.reset();
  if (then == Then::kRemove) co_return co_await remove_slot(txn, row);
  if (held.publications && client_.active(kSlotPublications)) {
    row->format = 2;
    row->publications = *held.publications;
  }
  const Timestamp needed =
      std::max(streamed_after(held.slot.position.packed), held.slot.quiet_until);
  if (row->lost.empty()) row->position.forward(held.slot.position);
  if (row->lost.empty() && row->quiet_until < needed) {
    const std::string protection = protection_of(*row);
    CO_RETURN_IF_ERROR(co_await txn::advance_protection(txn, protection, needed));
  }
  co_return then == Then::kKeep ? put_held(txn, hold, row) : put_slot(txn, *row);
}

Task<Status> Slots::save(SlotHold hold, Then then, Token token) {
  Slot row;
  const Body body = std::bind_front(&Slots::update, this, hold, then, &row, token);
  co_return co_await commit(hold, &row, &body, token);
}

Task<void> Slots::keep(SlotHold hold) {
  const Token never;
  runtime::Instant due = env_.executor->now() + kSlotSaveInterval;
  for (bool wanted = true; wanted;) {
    (void)co_await runtime::sleep_for(*env_.executor, kSlotPoll, never);
    wanted = hold.use_count() > 1;
    const HeldSlot held = *hold->lock();
    if (!held.ended.ok()) break;
    if (!held.holder.expiry || (wanted && env_.executor->now() < due)) continue;
    due = env_.executor->now() + kSlotSaveInterval;
    const Then last = held.slot.temporary ? Then::kRemove : Then::kRelease;
    Task<Status> saving = runtime::contained(&env_, "saving a replication slot",
                                             save(hold, wanted ? Then::kKeep : last, never));
    (void)co_await saving;  // if the last one fails, the lease expires
  }
  holds_.erase(hold->lock()->holder.token);
}

Task<Result<std::vector<Slot>>> Slots::list(Token token) {
  std::vector<Slot> slots;
  const KeySpan all = all_slots();
  const Body body = [&](txn::Transaction* txn) { return into(&slots, read(txn, all, token)); };
  CO_RETURN_IF_ERROR(co_await sql::in_transaction(&client_, &body, token));
  const Timestamp now = client_.now();
  std::erase_if(slots, [&](const Slot& slot) { return is_void(slot, now); });
  for (Slot& slot : slots) {
    if (!is_held(slot, now)) slot.holder.reset();
  }
  co_return std::move(slots);
}

std::vector<HeldSlot> Slots::held() const {
  std::vector<HeldSlot> out;
  for (const auto& [token, weak] : holds_) {
    if (const SlotHold hold = weak.lock()) out.push_back(*hold->lock());
  }
  return out;
}

// Giving up a slot that is within the history would free nothing.
bool Slots::keeps_too_much(const Slot& slot, Timestamp now) const {
  const std::optional<uint64_t> most = sql::slot_keep_bytes(settings_->known().row.values);
  return most && slot.quiet_until < runtime::earlier_by(now, client_.least_history) &&
         log_growth_.bytes_since(slot.quiet_until) > *most;
}

Task<Status> Slots::tidy(std::set<sql::Oid>* decoded_whole, txn::Transaction* txn) {
  const KeySpan all = all_slots();
  const Token never;
  CO_ASSIGN_OR_RETURN(const std::vector<Slot> slots, co_await read(txn, all, never));
  const Timestamp now = txn->read_timestamp();
  log_growth_.sample(client_.now(), log_bytes_.value());
  Timestamp oldest = now;
  uint64_t count = 0, lost = 0;
  for (const Slot& slot : slots) {
    if (is_void(slot, now)) {
      CO_RETURN_IF_ERROR(co_await remove_slot(txn, &slot));
      continue;
    }
    ++count;
    if (slot.lost.empty() && !keeps_too_much(slot, now)) {
      if (needs_hidden_publication(slot.plugin)) decoded_whole->insert(slot.database);
      oldest = std::min(oldest, std::max(slot.position, slot.quiet_until));
      continue;
    }
    ++lost;
    if (slot.lost.empty())
      env_.log.warning("giving up replication slot {}: it exceeds max_slot_wal_keep_size",
                       slot.name);
    const std::string protection = protection_of(slot);
    CO_ASSIGN_OR_RETURN(const bool stands, co_await txn::protection_stands(txn, protection));
    if (stands) CO_RETURN_IF_ERROR(co_await txn::release_protection(txn, protection));
  }
  log_growth_.forget_before(oldest);
  count_.set(count);
  lost_.set(lost);
  lag_.set((now.micros() - oldest.micros()) / 1'000'000);
  co_return Status();
}

// Removes void slots, and the protections of those that are lost or keep too much. Sets the metrics, and
// looks after hidden publications.
Task<Status> Slots::sweep() {
  const Timestamp began = client_.now();
  std::set<sql::Oid> decoded_whole;
  const Body body = std::bind_front(&Slots::tidy, this, &decoded_whole);
  const Token never;
  CO_RETURN_IF_ERROR(co_await sql::in_transaction(&client_, &body, never));
  co_return co_await settle_hidden_publications(&catalog_, std::move(decoded_whole), began);
}

}  // namespace quorate::replication
