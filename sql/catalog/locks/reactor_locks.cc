#include "sql/catalog/locks/reactor_locks.h"

#include "base/mark.h"
#include "runtime/contain.h"
#include "sql/catalog/catalog_manager.h"

namespace quorate::sql::locks {

using runtime::Task;

namespace {

constexpr runtime::Duration kWithdrawPause = std::chrono::milliseconds(20);

// A weak request that waits keeps its place before later claims. But one whose owner it waits for
// anyway goes first, or neither would ever go on.
bool keeps_out(Holder* waiter, const Claim& claim, const Claims& all) {
  const Entry& request = waiter->entries.back();
  if (!request.waiting || request.serial != 0 || !request.is_before(claim) || !claim.closes ||
      conflict(*request.tables, claim.tables) == 0 ||
      std::ranges::count(waiter->let_pass, claim.number) > 0)
    return false;
  const auto rests_on_owner = [&](const Claim& other) {
    return (other.owner == claim.owner || std::ranges::count(claim.passes, other.number) > 0) &&
           waiter->waits_for(other);
  };
  if (std::ranges::none_of(all.list, rests_on_owner)) return true;
  MARK("sql: a claim passes a statement that waits for its owner");
  waiter->let_pass.push_back(claim.number);
  return false;
}

}  // namespace

bool Holder::blocks(const Claim& claim) const {
  return claim.owner != owner && std::ranges::any_of(entries, [&](const Entry& e) {
           return !e.waiting && e.is_before(claim) && conflict(*e.tables, claim.tables) != 0;
         });
}

bool Holder::waits_for(const Claim& claim) const {
  const Entry& request = entries.back();
  if (request.is_before(claim) && std::ranges::count(let_pass, claim.number) == 0) return false;
  return claim.closes && claim.owner != owner && conflict(*request.tables, claim.tables) != 0 &&
         !blocks(claim);
}

ReactorLocks::ReactorLocks(CatalogManager& catalog)
    : catalog_(catalog), scope_(*catalog.client().env().executor) {}

void ReactorLocks::add(Holder* holder) {
  holder->previous = nullptr;
  holder->next = std::exchange(first_, holder);
  if (holder->next != nullptr) holder->next->previous = holder;
}

void ReactorLocks::remove(Holder* holder) {
  (holder->previous != nullptr ? holder->previous->next : first_) = holder->next;
  if (holder->next != nullptr) holder->next->previous = holder->previous;
}

void ReactorLocks::forget_doubts() {
  if (in_doubt_.empty()) return;
  std::erase_if(in_doubt_, [now = catalog_.client().now()](auto& d) { return d.first < now; });
}

std::vector<uint64_t> ReactorLocks::blocked_claims() {
  forget_doubts();
  const ClaimsPtr claims = catalog_.claims();
  std::vector<uint64_t> out;
  for (const Claim& claim : claims->list) {
    bool blocked = std::ranges::any_of(in_doubt_, [&](auto& d) { return d.second.blocks(claim); });
    // Those of a lease that was ended can commit nothing any more.
    for (Holder* h = first_; h != nullptr && !blocked; h = h->next)
      blocked = h->term == catalog_.term() && (h->blocks(claim) || keeps_out(h, claim, *claims));
    if (blocked) out.push_back(claim.number);
  }
  return out;
}

void ReactorLocks::keep_until(const Holder& holder, Timestamp until) {
  MARK("sql: table locks outlast a commit of unknown outcome");
  forget_doubts();
  holder.term->prolonged = true;
  in_doubt_.emplace_back(until, holder);
}

std::shared_ptr<runtime::Event> ReactorLocks::withdraw(const Owner& owner, uint32_t first,
                                                       uint32_t last, Timestamp not_before) {
  auto done = std::make_shared<runtime::Event>(*catalog_.client().env().executor);
  scope_.spawn(keep_withdrawing({owner, first, last, not_before, done}));
  return done;
}

Task<void> ReactorLocks::keep_withdrawing(Withdrawal w) {
  const std::string work = "releasing table locks";
  txn::Client& client = catalog_.client();
  while (catalog_.term()->id == w.owner.lease) {
    if (client.now() > w.not_before) {
      const Status s = co_await runtime::contained(&client.env(), work, withdraw_once(&w));
      if (s.ok()) break;
    }
    (void)co_await runtime::sleep_for(*client.env().executor, kWithdrawPause);
  }
  w.done->set();
}

Task<Status> ReactorLocks::withdraw_once(const Withdrawal* w) {
  txn::CommitDeadline deadline;
  deadline.after = catalog_.client().now();
  auto txn = catalog_.client().begin({});
  txn->begin_statement();
  std::function<Status(Claims&)> drop = [w](Claims& claims) {
    std::erase_if(claims.list, [w](const Claim& c) {
      return c.owner == w->owner && c.serial >= w->first && c.serial <= w->last;
    });
    return Status();
  };
  CO_ASSIGN_OR_RETURN(const Claims left, co_await update_claims(txn.get(), std::move(drop)));
  txn->set_deadline(std::move(deadline));
  CO_RETURN_IF_ERROR(co_await txn->commit());
  catalog_.node_locks().tell_all(*catalog_.client().env().executor, left.sequence);
  (void)co_await catalog_.follow_claims(left.sequence);  // else at the next poll
  co_return Status();
}

}  // namespace quorate::sql::locks
