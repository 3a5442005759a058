#include "sql/services/notify/session_channels.h"

#include <algorithm>
#include <map>

#include "txn/retry.h"

namespace quorate::sql::notify {

using runtime::CancelToken;
using runtime::Task;

namespace {

constexpr size_t kNameBytesMax = 63, kPayloadBytesMax = 7999;
constexpr runtime::Duration kListenPatience = std::chrono::seconds(10);
constexpr runtime::Duration kEchoPatience = std::chrono::seconds(2);
constexpr int64_t kExtraMicrosMax = 600'000'000;
constexpr uint64_t kSendsMax = 10;

Status too_many(const std::string& what) {
  return resource_exhausted("too many " + what, sqlstate::kProgramLimitExceeded);
}

}  // namespace

Status SessionChannels::notify(Notification n) {
  if (n.channel.empty()) return invalid_argument("channel name cannot be empty");
  if (n.channel.size() > kNameBytesMax) return invalid_argument("channel name too long");
  if (n.payload.size() > kPayloadBytesMax) return invalid_argument("payload string too long");
  if (distinct_.contains(n)) return Status();
  if (sent_bytes_ + n.bytes() > kTransactionBytesMax)
    return too_many("notifications in the NOTIFY queue");
  sent_bytes_ += n.bytes();
  sent_.push_back(&*distinct_.insert(std::move(n)).first);
  return Status();
}

Status SessionChannels::listen(uint32_t database, std::string channel) {
  if (channels_.size() + changes_.size() >= kChannelsMax) return too_many("channels in a session");
  database_ = database;
  changes_.push_back({std::move(channel), true});
  return Status();
}

Status SessionChannels::unlisten(std::string channel) {
  if (changes_.size() >= kChannelsMax) return too_many("UNLISTEN commands in a transaction");
  if (!channels_.empty() || !changes_.empty()) changes_.push_back({std::move(channel), false});
  return Status();
}

void SessionChannels::rollback_to(Mark mark) {
  for (; sent_.size() > mark.sent; sent_.pop_back()) {
    sent_bytes_ -= sent_.back()->bytes();
    distinct_.erase(distinct_.find(*sent_.back()));
  }
  if (changes_.size() > mark.changes) changes_.resize(mark.changes);
}

Task<Status> SessionChannels::prepare(txn::Transaction* txn, int64_t age_micros,
                                      Timestamp* deadline, CancelToken cancel) {
  if (std::ranges::any_of(changes_, &Change::listens)) {
    if (!std::exchange(subscribed_, true)) queue_.subscribe(this);
    CO_RETURN_IF_ERROR(co_await queue_.catch_up(kListenPatience, cancel));
    for (const Change& c : changes_)
      if (c.listens) wanted_.insert(c.channel);
  }
  if (sent_.empty()) co_return Status();
  if (!txn->has_writes()) co_return co_await send_alone(*deadline, cancel);
  // A large transaction needs longer to commit.
  const int64_t extra = std::clamp<int64_t>(2 * age_micros, 0, kExtraMicrosMax);
  CO_ASSIGN_OR_RETURN(const Timestamp latest, queue_.write(txn, sent_, extra));
  *deadline = std::min(*deadline, latest);
  co_return co_await hold_back(&queue_.client(), latest, cancel);
}

// A transaction that wrote nothing can't fail any more, and may be read-only. Its notifications
// get one of their own, which can be repeated.
Task<Status> SessionChannels::send_alone(Timestamp deadline, CancelToken cancel) {
  runtime::Env& env = queue_.client().env();
  for (uint64_t attempt = 0;; ++attempt) {
    auto txn = queue_.client().begin({});
    txn->begin_statement();
    const int64_t extra = static_cast<int64_t>(attempt) * 1'000'000;
    CO_ASSIGN_OR_RETURN(const Timestamp latest, queue_.write(txn.get(), sent_, extra));
    txn->set_deadline({std::min(deadline, latest), nullptr});
    const Status s = co_await txn->commit();
    if (s.code() != StatusCode::kAborted || attempt == kSendsMax) co_return s;
    const runtime::Duration pause = txn::backoff(attempt, *env.random);
    CO_RETURN_IF_ERROR(co_await runtime::sleep_for(*env.executor, pause, cancel));
  }
}

void SessionChannels::apply_changes(bool committed) {
  std::map<std::string, size_t> places;
  size_t next = 0;
  for (std::string& channel : channels_) places.emplace(std::move(channel), next++);
  if (!committed) changes_.clear();
  for (const Change& c : changes_) {
    if (c.listens)
      places.emplace(c.channel, next++);
    else if (c.channel.empty())
      places.clear();
    else
      places.erase(c.channel);
  }
  channels_.assign(next, std::string());
  for (const auto& [channel, place] : places) channels_[place] = channel;
  std::erase(channels_, std::string());
  wanted_ = std::set<std::string>(channels_.begin(), channels_.end());
  if (channels_.empty() && std::exchange(subscribed_, false)) queue_.unsubscribe(this);
}

Task<void> SessionChannels::finish(bool committed, CancelToken cancel) {
  if (!changes_.empty()) apply_changes(committed);
  bool echo = false;
  for (const Notification* n : sent_) echo |= wanted_.contains(n->channel);
  if (committed && !sent_.empty()) queue_.poll_soon();
  rollback_to(Mark());
  // A client gets its own notifications with the answer to its commit.
  if (committed && echo) (void)co_await queue_.catch_up(kEchoPatience, cancel);
}

void SessionChannels::receive(const NotificationPtr& n) {
  if (lost_ || n->database != database_ || !wanted_.contains(n->channel)) return;
  if (inbox_bytes_ + n->bytes() > kInboxBytesMax) return lose();
  inbox_bytes_ += n->bytes();
  inbox_.push_back(n);
  if (on_arrival) on_arrival();
}

void SessionChannels::lose() {
  if (std::exchange(lost_, true)) return;
  inbox_.clear();
  inbox_bytes_ = 0;
  on_lost();
}

NotificationPtr SessionChannels::take() {
  while (!inbox_.empty()) {
    NotificationPtr n = std::move(inbox_.front());
    inbox_.pop_front();
    inbox_bytes_ -= n->bytes();
    if (wanted_.contains(n->channel)) return n;
  }
  return nullptr;
}

}  // namespace quorate::sql::notify
