#include "range/concurrency/latches.h"

#include <algorithm>
#include <bit>
#include <span>

#include "range/concurrency/key_hash.h"
#include "runtime/range_lock.h"

namespace quorate::range {

struct Latches::Group {
  explicit Group(Latches& o) : owner(o), wake(o.executor_) {}
  Latches& owner;
  uint64_t sequence = 0;
  TxnId txn;
  NodeId coordinator;
  std::vector<Latch> latches;
  std::vector<Point> points;
  std::span<Point> written;      // the first of them, by space and key
  std::vector<Group*> blockers;  // earlier ones that are waited for
  std::vector<Group*> blocked;   // later ones that wait for this one
  runtime::WaitList wake;
  bool keep = false;
  bool listed = false;
  bool evaluated = false;  // and its batch still exists
  bool follows = false, lets_follow = false;
  // A copy of a commit must find the record of the first one (safety: commit-once).
  bool passes(const Group& earlier) const {
    return follows && earlier.lets_follow && txn != earlier.txn;
  }
};

struct Latches::Probe {
  LatchSpace space;
  LatchMode mode;
  bool point;
  BytesView start, end;
  Timestamp ts;
  const ReadSpan* arrivals = nullptr;

  static Probe of(const Latch& l) {
    return {l.space, l.mode, l.point, l.start, l.end, l.ts, l.arrivals};
  }
  bool ends_above(BytesView key) const { return point ? key <= start : end.empty() || key < end; }
  bool conflicts(const Latch& other) const {
    if (space != other.space) return false;
    if (mode == LatchMode::kRead && (other.mode == LatchMode::kRead || other.ts > ts)) return false;
    if (other.mode == LatchMode::kRead && ts > other.ts) return false;
    if (point && other.point) return start == other.start;
    return ends_above(other.start) && of(other).ends_above(start);
  }
};

namespace {

constexpr size_t kLatchChainsKept = 1024;  // while no latch is held

std::pair<LatchSpace, BytesView> latch_order(const Latch& latch) {
  return {latch.space, latch.start};
}

template <class T>
void erase_one(std::vector<T*>& list, T* item) {
  auto at = std::find(list.begin(), list.end(), item);
  if (at != list.end()) list.erase(at);
}

}  // namespace

Latches::Guard::Guard() = default;
Latches::Guard::Guard(std::unique_ptr<Group> group) : group_(std::move(group)) {}
Latches::Guard::Guard(Guard&&) noexcept = default;
Latches::Guard& Latches::Guard::operator=(Guard&& o) noexcept {
  if (this != &o) {
    Guard old(std::move(*this));
    group_ = std::move(o.group_);
  }
  return *this;
}
Latches::Guard::~Guard() {
  if (group_ == nullptr) return;
  if (group_->keep) {
    forget_batch();
    Latches& owner = group_->owner;
    owner.kept_.push_back(std::move(group_));
  } else {
    release();
  }
}
bool Latches::Guard::granted() const { return group_ != nullptr && group_->blockers.empty(); }
bool Latches::Guard::is_awaited() const { return group_ != nullptr && !group_->blocked.empty(); }
void Latches::Guard::release() {
  release_and_keep_memory();
  group_.reset();
}
void Latches::Guard::release_and_keep_memory() {
  if (group_ == nullptr) return;
  if (group_->listed) group_->owner.remove(*group_);
  group_->keep = false;
}
void Latches::Guard::keep_if_dropped() { group_->keep = true; }
void Latches::Guard::forget_batch() {
  if (group_ != nullptr) group_->evaluated = false;
}

Latches::Latches(runtime::Executor& executor, Ignores ignores)
    : executor_(executor), ignores_(std::move(ignores)) {}
Latches::~Latches() {
  for (auto& group : kept_) remove(*group);
}

bool Latches::conflicts(const Probe& probe, const Entry& earlier) const {
  const Latch& latch = *earlier.latch;
  if (!probe.conflicts(latch)) return false;
  if (!earlier.group->evaluated) return true;
  if (latch.arrivals != nullptr) return false;
  return probe.arrivals == nullptr || latch.write == nullptr || !ignores_ ||
         !ignores_(*probe.arrivals, latch, earlier.group->txn);
}

template <class F>
void Latches::for_conflicting(const Probe& probe, F f) const {
  DCHECK(runtime::may_use_range());
  const auto meet = [&](const Entry& e) {
    if (conflicts(probe, e)) f(e);
  };
  const bool writes = probe.mode == LatchMode::kWrite;
  if (probe.point && points_ > 0) {
    const uint64_t hash = key_hash(probe.start);
    for (const Point* p = chains_[hash & (chains_.size() - 1)]; p != nullptr; p = p->next)
      if (p->hash == hash) meet(*p);
  } else if (!probe.point) {
    for (const Group* group : groups_) {
      auto p = std::ranges::lower_bound(group->written, std::pair(probe.space, probe.start), {},
                                        [](const Point& w) { return latch_order(*w.latch); });
      for (; p != group->written.end() && p->latch->space == probe.space &&
             probe.ends_above(p->latch->start);
           ++p)
        meet(*p);
      if (writes)
        std::ranges::for_each(std::span(group->points).subspan(group->written.size()), meet);
    }
  }
  std::ranges::for_each(write_spans_, meet);
  if (writes) std::ranges::for_each(read_spans_, meet);
}

bool Latches::is_free(const Probe& probe) const {
  bool free = true;
  for_conflicting(probe, [&free](const Entry&) { free = false; });
  return free;
}

bool Latches::free_to_read(LatchSpace space, BytesView key, Timestamp ts) const {
  return empty() || is_free({space, LatchMode::kRead, true, key, {}, ts});
}

bool Latches::free_to_read(LatchSpace space, const KeySpan& span, Timestamp ts,
                           const ReadSpan* arrivals) const {
  return empty() || is_free({space, LatchMode::kRead, false, span.start, span.end, ts, arrivals});
}

bool Latches::free_to_follow(BytesView key) const {
  if (empty()) return true;
  bool free = true;
  for_conflicting({LatchSpace::kRows, LatchMode::kRead, true, key, {}, Timestamp::max()},
                  [&free](const Entry& e) { free = free && e.group->lets_follow; });
  return free;
}

TraceEvent Latches::Guard::blocker() const {
  const Group* other = *std::ranges::min_element(group_->blockers, {}, &Group::sequence);
  TraceEvent event;
  event.txn = other->txn;
  event.node = other->coordinator;
  for (const Latch& own : group_->latches) {
    if (own.space != LatchSpace::kRows || !event.key.empty()) continue;
    group_->owner.for_conflicting(Probe::of(own), [&](const Entry& e) {
      if (e.group == other && (own.point || e.latch->point))
        event.key = own.point ? own.start : e.latch->start;
    });
  }
  return event;
}

Latches::Guard Latches::enqueue(std::vector<Latch> latches, TxnId txn, NodeId coordinator,
                                bool follows) {
  auto group = std::make_unique<Group>(*this);
  group->sequence = next_sequence_++;
  group->txn = txn;
  group->coordinator = coordinator;
  group->follows = follows;
  group->latches = std::move(latches);
  for (const Latch& latch : group->latches) {
    for_conflicting(Probe::of(latch), [&](const Entry& e) {
      auto& blockers = group->blockers;
      if (group->passes(*e.group)) return;
      if (std::find(blockers.begin(), blockers.end(), e.group) != blockers.end()) return;
      blockers.push_back(e.group);
      e.group->blocked.push_back(group.get());
    });
  }
  list(*group);
  return Guard(std::move(group));
}

void Latches::list(Group& group) {
  const auto add = [&group](LatchMode mode, std::vector<Entry>& spans) {
    for (const Latch& latch : group.latches) {
      if (latch.mode != mode) continue;
      if (latch.point)
        group.points.push_back({{&latch, &group}, key_hash(latch.start)});
      else
        spans.push_back({&latch, &group});
    }
  };
  group.points.reserve(group.latches.size());  // so that they stay where they are
  add(LatchMode::kWrite, write_spans_);
  group.written = group.points;
  add(LatchMode::kRead, read_spans_);
  const auto place = [](const Point& p) { return latch_order(*p.latch); };
  if (!std::ranges::is_sorted(group.written, {}, place))
    std::ranges::sort(group.written, {}, place);
  points_ += group.points.size();
  if (points_ > chains_.size()) {
    chains_.assign(std::bit_ceil(2 * points_), nullptr);
    for (Group* earlier : groups_)
      for (Point& point : earlier->points) chain(point);
  }
  for (Point& point : group.points) chain(point);
  groups_.push_back(&group);
  empty_.store(false, std::memory_order_relaxed);
  group.listed = true;
}

void Latches::chain(Point& point) {
  point.link = &chains_[point.hash & (chains_.size() - 1)];
  point.next = std::exchange(*point.link, &point);
  if (point.next != nullptr) point.next->link = &point.next;
}

runtime::Task<Status> Latches::wait(Guard& guard, runtime::CancelToken token,
                                    runtime::Instant deadline) {
  Group* group = guard.group_.get();
  while (!group->blockers.empty()) {
    Status s = co_await group->wake.wait(token, deadline);
    if (!s.ok() && !group->blockers.empty()) co_return s;
  }
  co_return Status();
}

void Latches::unblock(Group& waiter, Group& blocker) {
  erase_one(waiter.blockers, &blocker);
  if (waiter.blockers.empty()) waiter.wake.wake_all();
}

void Latches::raise(Guard& guard, Timestamp ts) {
  Group& group = *guard.group_;
  group.evaluated = true;
  for (Latch& latch : group.latches) {
    if (latch.mode == LatchMode::kWrite) latch.ts = std::max(latch.ts, ts);
  }
  auto still_blocked = [&](Group* waiter) {
    for (const Latch& a : waiter->latches) {
      for (const Latch& b : group.latches) {
        if (conflicts(Probe::of(a), {&b, &group})) return true;
      }
    }
    return false;
  };
  std::vector<Group*> stay;
  for (Group* waiter : group.blocked) {
    if (still_blocked(waiter))
      stay.push_back(waiter);
    else
      unblock(*waiter, group);
  }
  group.blocked = std::move(stay);
}

void Latches::let_follow(Guard& guard) {
  Group& group = *guard.group_;
  group.lets_follow = true;
  const auto passes = [&group](const Group* waiter) { return waiter->passes(group); };
  for (Group* waiter : group.blocked)
    if (passes(waiter)) unblock(*waiter, group);
  std::erase_if(group.blocked, passes);
}

void Latches::remove(Group& group) {
  DCHECK(runtime::may_use_range());
  if (!group.listed) return;
  for (const Point& point : group.points) {
    *point.link = point.next;
    if (point.next != nullptr) point.next->link = point.link;
  }
  points_ -= group.points.size();
  if (points_ == 0 && chains_.size() > kLatchChainsKept) chains_ = std::vector<Point*>();
  if (group.points.size() < group.latches.size()) {
    for (std::vector<Entry>* spans : {&read_spans_, &write_spans_})
      std::erase_if(*spans, [&](const Entry& e) { return e.group == &group; });
  }
  erase_one(groups_, &group);
  if (groups_.empty()) empty_.store(true, std::memory_order_relaxed);
  for (Group* blocker : group.blockers) erase_one(blocker->blocked, &group);
  group.blockers.clear();
  for (Group* waiter : group.blocked) unblock(*waiter, group);
  group.blocked.clear();
  group.listed = false;
}

void Latches::close(Status reason) {
  for (Group* group : groups_) {
    if (!group->blockers.empty()) group->wake.wake_all(reason);
  }
}

std::string Latches::to_string() const {
  std::vector<Entry> all;
  for (Group* group : groups_) {
    const auto first = all.insert(all.end(), group->points.begin(), group->points.end());
    std::ranges::stable_sort(first, all.end(), {},
                             [](const Entry& e) { return latch_order(*e.latch); });
    for (const Latch& latch : group->latches)
      if (!latch.point) all.push_back({&latch, group});
  }
  std::string out;
  for (const Entry& e : all) {
    const Latch& l = *e.latch;
    out += std::to_string(e.group->sequence) +
           (l.space == LatchSpace::kRecords ? " record " : " row ") +
           (l.point ? escape_bytes(l.start) : KeySpan{l.start, l.end}.to_string()) +
           (l.mode == LatchMode::kRead ? " r@" : " w@") +
           (l.ts == Timestamp::max() ? std::string("max") : std::to_string(l.ts.packed)) +
           (e.group->blockers.empty() ? " held\n" : " waits\n");
  }
  return out;
}

}  // namespace quorate::range
