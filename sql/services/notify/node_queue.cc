#include "sql/services/notify/node_queue.h"

#include <algorithm>

#include "runtime/contain.h"

namespace quorate::sql::notify {

using runtime::Duration;
using runtime::Instant;
using runtime::Task;

namespace {

// The time that a commit has at least. Each poll passes over the keys of this much time again.
constexpr int64_t kCommitMicros = 3'000'000;
constexpr Duration kPollInterval = std::chrono::milliseconds(25);
constexpr Duration kRestMax = std::chrono::milliseconds(200);
constexpr Duration kSweepInterval = std::chrono::seconds(20);
constexpr size_t kRowsPerRead = 128;

}  // namespace

void NodeQueue::subscribe(Subscriber* subscriber) {
  subscribers_.push_back(subscriber);
  if (!std::exchange(following_, true)) scope_.spawn(follow());
}

Task<Status> NodeQueue::catch_up(Duration patience, runtime::CancelToken cancel) {
  const Instant give_up = executor_.now() + patience;
  poll_soon();
  for (const uint64_t begun = polls_; last_complete_poll_ <= begun;) {
    const Status woken = co_await polled_.wait(cancel, give_up);
    CO_RETURN_IF_ERROR(cancel.status());
    if (!woken.ok()) co_return unavailable("could not read the queue of notifications");
  }
  co_return Status();
}

Task<void> NodeQueue::follow() {
  const std::string work = "reading notifications";
  const runtime::CancelToken never;
  position_ = Position();
  while (!subscribers_.empty()) {
    hurry_.reset();
    const Instant began = executor_.now();
    Task<Status> job = poll();
    (void)co_await runtime::contained(&client_.env(), work, std::move(job));
    // A busy queue is read in larger steps, and leaves time for the sessions.
    const Duration rest = std::min<Duration>((executor_.now() - began) * 4, kRestMax);
    (void)co_await runtime::sleep_for(executor_, rest);
    const Instant next = began + kPollInterval;
    if (executor_.now() < next) (void)co_await hurry_.wait(never, next);
  }
  following_ = false;
}

Task<Status> NodeQueue::poll() {
  const uint64_t number = ++polls_;
  const Timestamp now = client_.now();
  const bool behind = position_.committed.add_micros(kRetentionMicros) <= now;
  if (behind && position_.committed) {
    for (Subscriber* s : subscribers_) s->lose();
    position_ = Position();
  }
  const Position after = position_.committed ? position_ : Position::after(now);
  txn::TxnOptions options;
  options.read_only = true;
  options.as_of = now;
  auto txn = client_.begin(options);
  txn->begin_statement();
  const Timestamp from = client_.planted.has<"notify_skips_late_commit">()
                             ? after.committed.add_micros(kCommitMicros)
                             : after.committed;
  CO_ASSIGN_OR_RETURN(const std::set<Position> found, co_await find_rows(txn.get(), from, after));
  for (auto it = found.begin(); it != found.end();) {
    std::vector<Bytes> keys;
    for (; it != found.end() && keys.size() < kRowsPerRead; ++it) keys.push_back(it->key);
    CO_ASSIGN_OR_RETURN(std::vector<Notification> list,
                        co_await read_rows(txn.get(), std::move(keys)));
    for (Notification& n : list) {
      const auto shared = std::make_shared<const Notification>(std::move(n));
      for (Subscriber* s : subscribers_) s->receive(shared);
    }
    position_ = *std::prev(it);
    // Connections send what they have got.
    const Duration pause = std::chrono::milliseconds(1);
    if (it != found.end()) (void)co_await runtime::sleep_for(executor_, pause);
  }
  if (found.size() == kPositionsMax || now < after.committed) co_return Status();
  position_ = Position::after(now);
  last_complete_poll_ = number;
  polled_.wake_all();
  co_return Status();
}

Result<Timestamp> NodeQueue::write(txn::Transaction* txn, std::span<const Notification* const> list,
                                   int64_t extra_micros) {
  const Timestamp deadline = client_.now().add_micros(kCommitMicros + extra_micros);
  RETURN_IF_ERROR(append(txn, deadline, list));
  last_deadline_ = std::max(last_deadline_, deadline);
  if (!std::exchange(sweeping_, true)) scope_.spawn(sweep());
  return deadline;
}

Task<void> NodeQueue::sweep() {
  const std::string work = "removing old notifications";
  while (sweeping_) {
    (void)co_await runtime::sleep_for(executor_, kSweepInterval);
    const Timestamp now = client_.now();
    Task<Status> job = remove_old_rows(&client_, now);
    const Status removed = co_await runtime::contained(&client_.env(), work, std::move(job));
    sweeping_ = !removed.ok() || now <= last_deadline_.add_micros(kRetentionMicros);
  }
}

}  // namespace quorate::sql::notify
