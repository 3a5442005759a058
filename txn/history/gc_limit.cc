#include "txn/history/gc_limit.h"

#include <algorithm>

#include "base/mark.h"

namespace quorate::txn {

using runtime::Task;

namespace {

constexpr int kReadingsAPeriodMax = 10;
constexpr runtime::Duration kReadingPatience = std::chrono::seconds(1);

bool has_age_limit(const Protection& p) { return !p.id.starts_with(kSlotProtectionPrefix); }

}  // namespace

GcLimit::GcLimit(Client& client, runtime::Duration period, std::function<bool()> is_short_of_space)
    : client_(client),
      env_(client.env()),
      period_(period),
      is_short_of_space_(std::move(is_short_of_space)),
      oldest_age_(env_.metrics->counter("quorate_oldest_protection_seconds",
                                        "Age of the oldest timestamp that a job protects from "
                                        "garbage collection; 0 if there is none")),
      ended_(env_.metrics->counter(
          "quorate_protections_ended_total",
          "Protected timestamps that this node released because of their age or a lack of space")),
      wanted_(*env_.executor),
      rests_(*env_.executor),
      scope_(*env_.executor) {
  scope_.spawn(loop());
}

Task<Timestamp> GcLimit::get() {
  const runtime::Instant now = env_.executor->now();
  if (rests_.is_set() && now - began_ >= period_ / kReadingsAPeriodMax) {
    began_ = now;
    rests_.reset();
    wanted_.set();
  }
  const runtime::CancelToken none;
  const runtime::Instant deadline = began_ + kReadingPatience;
  if (now < deadline) (void)co_await rests_.wait(none, deadline);
  co_return limit_;
}

Task<void> GcLimit::loop() {
  const runtime::CancelToken none;
  for (Status last;;) {
    began_ = env_.executor->now();
    rests_.reset();
    const Status done = co_await read();
    MARK_IF(!done.ok(), "txn: the GC limit can't be read");
    if (!done.ok() && last.ok()) env_.log.info("garbage collection waits: {}", done.message());
    last = done;
    wanted_.reset();
    rests_.set();
    const runtime::Instant next =
        env_.executor->now() + (done.ok() ? period_ : period_ / kReadingsAPeriodMax);
    (void)co_await wanted_.wait(none, next);
  }
}

Timestamp GcLimit::aged(runtime::Duration age, Timestamp now) const {
  return client_.clock_offsets()->running_for(age / std::chrono::microseconds(1), now);
}

Task<Status> GcLimit::read() {
  const auto txn = client_.begin({});
  txn->begin_statement();
  CO_ASSIGN_OR_RETURN(const HistorySettings settings,
                      co_await read_history_settings(&client_, txn.get()));
  CO_ASSIGN_OR_RETURN(const std::vector<Protection> all, co_await list_protections(txn.get()));
  const Timestamp now = txn->read_timestamp();
  const runtime::Duration history = std::chrono::seconds(settings.history);
  const Timestamp kept = aged(std::max(history, client_.least_history), now);
  const Timestamp oldest = all.empty() ? now : std::min(now, all.front().at);
  limit_ = client_.planted.has<"protection_ignored">() ? kept : std::min(kept, oldest);
  oldest_age_.set((now.micros() - oldest.micros()) / 1'000'000);
  MARK_IF(oldest < kept, "txn: a protection holds garbage collection back");

  if (env_.executor->now() < next_end_) co_return Status();
  const std::chrono::seconds longest(settings.max_protection != 0
                                         ? settings.max_protection
                                         : HistorySettings::kDefaultMaxProtection);
  auto ended = std::ranges::find_if(all, has_age_limit);
  std::string_view reason = "it is older than quorate.max_protection";
  if (ended == all.end() || ended->at >= aged(longest, now)) {
    if (oldest >= kept || !is_short_of_space_()) co_return Status();
    ended = all.begin();
    reason = "the cluster is short of space";
  }
  Task<Status> ending = end(txn.get(), ended->id, reason);
  co_return co_await ending;
}

// The limit passes it only at the next reading, so no protection stands that has been overtaken.
Task<Status> GcLimit::end(Transaction* txn, std::string id, std::string_view reason) {
  next_end_ = env_.executor->now() + period_;
  CO_RETURN_IF_ERROR(co_await release_protection(txn, id));
  CO_RETURN_IF_ERROR(co_await txn->commit());
  ended_.add();
  env_.log.warning("ended the protected timestamp of {}: {}", id, reason);
  co_return Status();
}

}  // namespace quorate::txn
