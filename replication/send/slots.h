// The cluster's replication slots. Each is a system row beside its protected timestamp, so the two commit
// in one range, a full disk does not stop them, and no backup has them.
//
// A session that uses a slot has a lease in the row, which its node renews (safety: one-consumer).
// One a node, on the store's reactor.
#pragma once

#include <map>
#include <memory>
#include <set>

#include "base/shared.h"
#include "range/route/range_router.h"
#include "replication/send/log_growth.h"
#include "sql/catalog/catalog_manager.h"
#include "sql/system/replication_slots.h"

namespace quorate::sql {
class ServerDefaults;
}

namespace quorate::replication {

using Slot = sql::ReplicationSlot;

// A slot in use. Its session writes `position`, `quiet_until`, `stream` and `publications`,
// which are saved within a second.
// When the session drops its pointer, the slot is released; a temporary one is removed.
struct HeldSlot {
  Slot slot;
  sql::SlotHolder holder;
  std::optional<sql::SlotPublications> publications;  // none: those of `slot` stay
  Status ended;                                       // it is not held any more, and why
};
using SlotHold = std::shared_ptr<Guarded<HeldSlot>>;

// 55000 if the slot is lost.
Status check_not_lost(const Slot& slot);

class Slots {
 public:
  using Token = runtime::CancelToken;
  static constexpr size_t kSlotsMax = 64;

  Slots(range::RangeRouter& router, txn::Client& client, sql::CatalogManager& catalog,
        std::shared_ptr<const sql::ServerDefaults> settings);
  Slots(const Slots&) = delete;

  // Takes all of `slot` but position and mark. Its position is closed (safety: slot-position).
  runtime::Task<Result<SlotHold>> create(Slot slot, int32_t pid, Token token);
  // 42704; 55006 if another session has it for longer than `patience`. It may be lost.
  runtime::Task<Result<SlotHold>> acquire(std::string name, int32_t pid, runtime::Duration patience,
                                          Token token);
  enum class Then : uint8_t { kKeep, kRelease, kRemove };
  // Also finds out whether the slot is lost.
  runtime::Task<Status> save(SlotHold hold, Then then, Token token);
  runtime::Task<Result<std::vector<Slot>>> list(Token token);
  // By this node's sessions.
  std::vector<HeldSlot> held() const;

 private:
  using Body = std::function<runtime::Task<Status>(txn::Transaction*)>;

  SlotHold new_hold(int32_t pid);
  bool is_held(const Slot& slot, Timestamp now) const;
  bool is_void(const Slot& slot, Timestamp now) const;
  runtime::Task<Result<std::vector<Slot>>> read(txn::Transaction* txn, KeySpan span, Token token);
  runtime::Task<Status> commit(SlotHold hold, Slot* row, const Body* body, Token token);
  Status put_held(txn::Transaction* txn, const SlotHold& hold, Slot* row);
  runtime::Task<Status> insert(SlotHold hold, Slot* row, Token token, txn::Transaction* txn);
  runtime::Task<Status> claim(SlotHold hold, Slot* row, Token token, txn::Transaction* txn);
  runtime::Task<Status> update(SlotHold hold, Then then, Slot* row, Token token,
                               txn::Transaction* txn);
  runtime::Task<void> keep(SlotHold hold);
  // Whether the slot is further behind than max_slot_wal_keep_size allows.
  bool keeps_too_much(const Slot& slot, Timestamp now) const;
  // Adds the databases that need a hidden publication.
  runtime::Task<Status> tidy(std::set<sql::Oid>* decoded_whole, txn::Transaction* txn);
  runtime::Task<Status> sweep();

  range::RangeRouter& router_;
  txn::Client& client_;
  sql::CatalogManager& catalog_;
  const std::shared_ptr<const sql::ServerDefaults> settings_;
  runtime::Env& env_;
  std::map<uint64_t, SlotHold::weak_type> holds_;  // by token
  LogGrowth log_growth_;
  Counter &log_bytes_, &count_, &lost_, &lag_;
  runtime::TaskScope scope_;
};

}  // namespace quorate::replication
