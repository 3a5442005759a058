#include "range/cluster/clock_watch.h"

#include <algorithm>
#include <cstdlib>

#include "base/mark.h"
#include "base/proto.h"
#include "range/wire/rpc_methods.h"

namespace quorate::range {
namespace {

using Clients = runtime::Hlc::Clients;

constexpr runtime::Duration kAskClocksEvery = std::chrono::milliseconds(100);
constexpr runtime::Duration kClockAnswerTime = std::chrono::seconds(1);
// How long an answer counts, in microseconds of the steady clock like all that follow.
constexpr int64_t kFresh = 1'000'000;
// Who has not answered for so long is not waited for. A lease is over by then.
constexpr int64_t kSilence = 3'000'000;
// A start where nobody else is.
constexpr int64_t kAlone = 30'000'000;
// After most have agreed, a far timestamp is its sender's fault for so long; it is asked again
// meanwhile, for as long as such timestamps come and a while longer.
constexpr int64_t kVouched = 500'000;
constexpr int64_t kWatchOn = 3'000'000;
constexpr int64_t kHoldMicros = ClockWatch::kHold / std::chrono::microseconds(1);
// A shorter downtime is not recorded, and counts as time in which the cluster ran.
constexpr int64_t kDowntimeRecorded = 10'000'000;
// Timestamps end in 2112, and a wrong clock must not use them up. So a start takes them at most a
// year beyond what is stored, and a new cluster begins between 1971 and 2100.
constexpr int64_t kYear = int64_t{365} * 86'400'000'000;
constexpr int64_t kFirstStartMax = 130 * kYear;

std::string ms(int64_t micros) { return std::to_string(std::abs(micros) / 1'000) + " ms"; }

int64_t micros_since_1970(Timestamp t) { return static_cast<int64_t>(t.micros()); }

// `report` was made at about `at`.
ClockPoll::Answer answer_of(const ClockReport& report, int64_t at, int64_t error) {
  return {.wall = report.wall - at,
          .time = report.time - at,
          .floor = report.floor - at - error,
          .error = error,
          .has_started = report.has_started,
          .is_trusted = report.is_trusted,
          .wall_is_kept = report.wall_is_kept};
}

}  // namespace

ClockWatch::ClockWatch(runtime::Env& env, runtime::Hlc& clock, runtime::Rpc& rpc,
                       const VersionGate& gate, runtime::Duration horizon, PlantedBugs planted)
    : env_(env),
      clock_(clock),
      rpc_(rpc),
      gate_(gate),
      waited_out_(horizon / std::chrono::microseconds(1) + 2 * clock.max_offset_micros()),
      planted_(planted),
      trusted_(env.metrics->counter("quorate_clock_trusted",
                                    "1 if this node's clock agrees with a majority of nodes")),
      doubts_(env.metrics->counter("quorate_clock_doubts_total",
                                   "Clock comparisons started by this node")),
      file_(env, clock),
      settled_(*env.executor),
      scope_(*env.executor) {
  trusted_.set(1);
  clock_.on_doubt = [this](runtime::Hlc::Doubt why) { doubt(why); };
  rpc_.handle(Method::kClock, [this](runtime::PeerId, Bytes request) {
    return on_wall_question(std::move(request));
  });
  rpc_.handle(Method::kClockReport,
              [this](runtime::PeerId, Bytes request) { return on_report(std::move(request)); });
}

ClockWatch::~ClockWatch() {
  clock_.on_doubt = nullptr;
  scope_.cancel_all();
}

runtime::Task<Status> ClockWatch::settle(Timestamp stored, runtime::CancelToken token) {
  CO_RETURN_IF_ERROR(co_await file_.load());
  if (!planted_.has<"start_ignores_stored_time">()) stored_ = stored;
  settle_began_ = steady();
  doubt(runtime::Hlc::Doubt::kJumped);
  while (!has_started_) CO_RETURN_IF_ERROR(co_await settled_.wait(token));
  // Before the store's bound passes a leap, after which no start would notice it.
  (void)co_await file_.save();
  co_return Status();
}

// --- asking ---

// Called in the middle of whatever looked at the time: the rest is done by a task.
void ClockWatch::doubt(runtime::Hlc::Doubt why) {
  if (!settle_began_) return;
  if (has_started_ && planted_.has<"trust_wall_clock">()) return clock_.trust(0);
  const int64_t now = steady();
  if (why == runtime::Hlc::Doubt::kJumped) {
    fresh_from_ = jumped_at_ = now;
  } else {
    watch_on();
    if (why == runtime::Hlc::Doubt::kOtherOffsets || now < vouched_until_) return;
  }
  if (clock_.trusted()) {
    doubts_.add();
    fresh_from_ = now;
    distrust(Status(), Clients::kWait);
  }
  begin();
}

void ClockWatch::watch_on() {
  watch_until_ = steady() + kWatchOn;
  begin();
}

void ClockWatch::begin() {
  if (!settle_began_ || std::exchange(watching_, true)) return;
  peers_.clear();
  scope_.spawn(watch());
}

runtime::Task<void> ClockWatch::watch() {
  for (bool told = false;;) {
    clock_.look();
    ask_all();
    judge();
    const int64_t waited = steady() - fresh_from_;
    if (!clock_.trusted() && clock_.trouble().ok()) {
      if (has_started_ && waited > kFresh)
        distrust(unavailable("this node waits for other nodes to compare clocks"), Clients::kWait);
      if (!has_started_ && waited > kSilence && !std::exchange(told, true))
        env_.log.warning(
            "waiting up to {} s for another node to compare clocks with; start the other nodes",
            kAlone / 1'000'000);
    }
    const Status slept = co_await runtime::sleep_for(*env_.executor, kAskClocksEvery);
    if (!slept.ok()) co_return;
    if (clock_.trusted() && !holds_ && steady() >= watch_until_) break;
  }
  watching_ = false;
}

void ClockWatch::ask_all() {
  const std::vector<runtime::PeerId> now = others ? others() : std::vector<runtime::PeerId>();
  std::erase_if(peers_, [&](const auto& known) {
    return std::find(now.begin(), now.end(), known.first) == now.end();
  });
  for (runtime::PeerId peer : now) {
    Peer& asked = peers_[peer];
    if (!asked.silent_since) asked.silent_since = steady();
  }
  for (runtime::PeerId peer : now) scope_.spawn_now(ask(peer));
}

runtime::Task<void> ClockWatch::ask(runtime::PeerId peer) {
  Reading fresh;
  fresh.asked = steady();
  const bool reports = gate_.active(kClockOffsets);
  Bytes question = reports ? proto::encode(own_report()) : proto::encode(clock_.wall_micros());
  const runtime::RpcMethod method = reports ? Method::kClockReport : Method::kClock;
  const runtime::Instant deadline = env_.executor->now() + kClockAnswerTime;
  const Result<Bytes> answer = co_await rpc_.call(peer, method, std::move(question), deadline);
  fresh.came = steady();
  uint64_t wall = 0;
  if (!answer.ok() ||
      !(reports ? proto::decode(*answer, fresh.report) : proto::decode(*answer, wall)).ok())
    co_return;
  if (!reports) fresh.report.wall = static_cast<int64_t>(wall);
  const auto known = peers_.find(peer);
  if (known == peers_.end()) co_return;
  known->second.silent_since.reset();
  learn(fresh.report.offsets);
  // One that was long under way does not replace a better one, while that counts.
  Reading& reading = known->second.reading;
  const bool counts = reading.asked >= fresh_from_ && fresh.came - reading.asked < kFresh;
  const int64_t precise = std::max(reading.came - reading.asked, clock_.max_offset_micros() / 2);
  if (fresh.asked < reading.asked || (counts && fresh.came - fresh.asked > precise)) co_return;
  reading = std::move(fresh);
  clock_.look();
  judge();
}

// Who asks has seen a clock beyond the bound, which may be this one: then nobody else would tell
// it.
runtime::Task<Result<Bytes>> ClockWatch::on_wall_question(Bytes request) {
  uint64_t theirs = 0;
  CO_RETURN_IF_ERROR(proto::decode(request, theirs));
  const uint64_t own = clock_.wall_micros();
  if (std::abs(static_cast<int64_t>(own - theirs)) > clock_.max_offset_micros()) watch_on();
  co_return proto::encode(own);
}

runtime::Task<Result<Bytes>> ClockWatch::on_report(Bytes request) {
  ClockReport theirs;
  CO_RETURN_IF_ERROR(proto::decode(request, theirs));
  if (!settle_began_) {
    // Without its store a node can only confirm the asker's time, as far as their wall clocks agree.
    ClockReport plain;
    plain.wall = static_cast<int64_t>(clock_.wall_micros());
    plain.time = theirs.time + (plain.wall - theirs.wall);
    co_return proto::encode(plain);
  }
  clock_.look();
  const bool is_news = learn(theirs.offsets);
  const ClockReport own = own_report();
  const int64_t bound = clock_.max_offset_micros();
  if (is_news || std::abs(own.wall - theirs.wall) > bound ||
      theirs.floor > own.time + (theirs.has_started ? bound : waited_out_)) {
    MARK("range: who asks for the time has another");
    watch_on();
  }
  co_return proto::encode(own);
}

bool ClockWatch::learn(const std::vector<ClockOffset>& changes) {
  const std::shared_ptr<const ClockOffsets> known = clock_.offsets();
  if (std::ranges::includes(known->changes(), changes)) return false;
  clock_.set_offsets(known->with(changes));
  scope_.spawn(file_.save_until_done());
  return true;
}

// --- judging ---

ClockReport ClockWatch::own_report() const {
  const int64_t now = steady();
  const std::shared_ptr<const ClockOffsets> offsets = clock_.offsets();
  ClockReport report{.wall = now + clock_.wall_ahead_micros(),
                     .time = now + (has_started_ ? clock_.ahead_micros() : starting_time()),
                     .floor = own_floor(),
                     .has_started = has_started_,
                     .is_trusted = clock_.trusted(),
                     .wall_is_kept = now - jumped_at_ >= kHoldMicros,
                     .since_leap = now - clock_.leapt_at,
                     .offsets = offsets->changes()};
  if (has_started_) report.floor = std::max(report.floor, report.time);
  return report;
}

int64_t ClockWatch::own_floor() const {
  return micros_since_1970(std::max({stored_, clock_.last(), clock_.offsets()->last().from}));
}

// Ahead of the steady clock.
int64_t ClockWatch::starting_time() const {
  const int64_t by_wall = clock_.wall_ahead_micros() + clock_.offsets()->last().micros;
  if (own_floor() == 0)
    return std::clamp(by_wall, kYear - *settle_began_, kFirstStartMax - *settle_began_);
  const int64_t by_floor = own_floor() - *settle_began_;
  return by_wall + steady() + waited_out_ < own_floor() ? by_floor
                                                        : std::min(by_wall, by_floor + kYear);
}

ClockPoll ClockWatch::poll() const {
  const int64_t now = steady();
  const bool late = now - fresh_from_ > kSilence;
  ClockPoll poll;
  poll.bound = clock_.max_offset_micros();
  poll.waited_out = waited_out_;
  const ClockReport own = own_report();
  poll.answers.push_back(answer_of(own, own.wall - clock_.wall_ahead_micros(), 0));
  for (const auto& [id, peer] : peers_) {
    if (peer.silent_since && now - *peer.silent_since > kSilence) continue;
    ++poll.nodes;
    const Reading& r = peer.reading;
    if (r.asked < fresh_from_ || r.asked + kFresh < now) continue;
    if (gate_.active(kClockOffsets) && r.report.time == 0) continue;  // asked for before that
    const int64_t error = (r.came - r.asked) / 2;
    const ClockPoll::Answer answer = answer_of(r.report, r.asked + error, error);
    // Long under way: a better one may come, or this is how far away the node is.
    const bool differs = std::abs(answer.wall - poll.own().wall) > poll.bound + error;
    if (differs || late || error <= poll.bound / 4) poll.answers.push_back(answer);
  }
  return poll;
}

void ClockWatch::judge() {
  const ClockPoll all = poll();
  // A start serves nobody before others are there, so it may wait for one that knows.
  if (!has_started_ && all.nodes == 1 && !peers_.empty() && steady() - *settle_began_ < kAlone)
    return;
  if (planted_.has<"clock_starts_anew">()) return agreed(0);
  if (!gate_.active(kClockOffsets)) return judge_by_walls(all);

  // Also a node that is out goes by the others' time, to vote and to hear that somebody else leads.
  const std::optional<ClockPoll::Choice> choice = all.choose_time();
  const bool agrees = all.most_walls_agree();
  if (choice && (has_started_ || agrees)) go_by(all, *choice);
  if (all.own_wall_is_out()) return differs(all);
  if (!choice || !agrees) return;

  const int64_t wall = all.own().wall, offset = clock_.offsets()->last().micros;
  if (all.is_small_correction(choice->time, wall + offset)) return agreed(offset);
  if (all.is_cold_start() || all.most_walls_agree_and_are_kept()) return adopt(wall);
  hold(wall + offset - choice->time);
}

// The previous release has no offsets, so timestamps must follow the wall clocks.
void ClockWatch::judge_by_walls(const ClockPoll& poll) {
  const auto is_far = [&](int64_t t) { return std::abs(t - clock_.ahead_micros()) > poll.bound; };
  if (poll.most_walls_agree()) {
    if (!has_started_ || poll.own().wall_is_kept || !is_far(poll.own().wall)) return agreed(0);
    return hold(poll.own().wall - clock_.ahead_micros());
  }
  if (!poll.own_wall_is_out()) return;
  differs(poll);
  const std::optional<int64_t> common = poll.common_wall();
  if (common && is_far(*common) && steady() - *out_since_ >= kHoldMicros) clock_.go_by(*common);
}

void ClockWatch::go_by(const ClockPoll& poll, ClockPoll::Choice choice) {
  const int64_t step = choice.time - clock_.ahead_micros();
  if (step != 0) clock_.go_by(choice.time);
  if (!has_started_) return note_start(poll, choice);
  if (step <= waited_out_) return;
  env_.log.warning("timestamps leap forward by {}, to a time that the cluster has used", ms(step));
  MARK_IF(choice.leap == 0, "range: a node catches up with the time that it has missed");
  MARK_IF(choice.leap != 0, "range: timestamps leap to a time that one node has stored");
  if (choice.leap != 0) record(clock_.offsets()->last().micros, choice.leap);
}

// Nothing tells a long downtime from clocks that are ahead, so both are recorded as a leap.
void ClockWatch::note_start(const ClockPoll& poll, ClockPoll::Choice choice) {
  if (poll.is_cold_start()) {
    if (!stored_) return;
    clock_.leapt_at = *settle_began_;
    const int64_t downtime = std::max(choice.time - poll.latest_floor(), choice.leap);
    if (downtime > kDowntimeRecorded) record(clock_.offsets()->last().micros, downtime);
    return;
  }
  clock_.leapt_at = choice.leap != 0 ? steady() : runtime::Hlc::kLongAgo;
  for (const auto& [id, peer] : peers_) {
    const Reading& r = peer.reading;
    if (r.report.has_started)
      clock_.leapt_at = std::max(clock_.leapt_at, r.came - r.report.since_leap);
  }
  if (choice.leap != 0) record(clock_.offsets()->last().micros, choice.leap);
}

void ClockWatch::record(int64_t offset, int64_t skipped) {
  const Timestamp after = clock_.offsets()->last().from.add_micros(1);
  const Timestamp from = Timestamp::from_micros(std::max(clock_.peek(), after).micros());
  learn({ClockOffset{from, offset, skipped}});
}

void ClockWatch::adopt(int64_t wall) {
  MARK("range: a jump of the wall clocks is adopted");
  int64_t offset = clock_.ahead_micros() - wall;
  if (std::abs(offset) <= clock_.max_offset_micros() / 2) offset = 0;
  record(offset, 0);
  env_.log.warning("adopted the time of most nodes' clocks; timestamps are {} {} it", ms(offset),
                   offset < 0 ? "behind" : "ahead of");
  agreed(offset);
}

void ClockWatch::agreed(int64_t offset) {
  vouched_until_ = steady() + kVouched;
  jumped_at_ = runtime::Hlc::kLongAgo;
  clock_.trust(offset);
  trusted_.set(1);
  has_started_ = true;
  if (std::exchange(holds_, false) || out_since_) {
    MARK("range: a clock is right again");
    env_.log.info("clock agrees with a majority of nodes again; resuming service");
  }
  end_out();
  settled_.wake_all();
}

void ClockWatch::hold(int64_t jump) {
  const Status why = unavailable(
      fmt::format("the clocks have jumped {} {}, which is adopted if they keep it for {} s",
                  ms(jump), jump < 0 ? "back" : "forward", kHoldMicros / 1'000'000));
  if (has_started_ && gate_.active(kClockOffsets)) {
    // The nodes have confirmed each other's timestamps, so leases and commits go on.
    vouched_until_ = steady() + kVouched;
    clock_.hold(why);
    trusted_.set(0);
    begin();
  } else {
    distrust(why, Clients::kWait);
  }
  end_out();
  if (std::exchange(holds_, true)) return;
  MARK("range: a jump of the wall clocks is on hold");
  env_.log.warning("{}; statements wait", why.message());
}

void ClockWatch::differs(const ClockPoll& poll) {
  const std::optional<int64_t> common = poll.common_wall();
  const int64_t ahead = poll.own().wall - common.value_or(0);
  const std::string how =
      common ? ms(ahead) + (ahead < 0 ? " behind" : " ahead of") : std::string("too far from");
  const Status why = unavailable("this node's clock is " + how +
                                 " most other nodes', and max_clock_offset is " + ms(poll.bound))
                         .with_hint(
                             "Connect to another node. This node resumes service when the clocks "
                             "agree again. Keep them synchronized with chrony or ntpd.");
  distrust(why, Clients::kAreRefused);
  holds_ = false;
  if (out_since_) return;
  MARK("range: a clock is out of bounds");
  env_.log.error("{}: suspending leases and client service", why.message());
  out_since_ = steady();
  if (on_out) on_out(true);
}

void ClockWatch::distrust(Status why, Clients clients) {
  clock_.distrust(std::move(why), clients);
  trusted_.set(0);
  begin();  // a late answer may have decided this after the watch had ended
}

void ClockWatch::end_out() {
  if (std::exchange(out_since_, std::nullopt) && on_out) on_out(false);
}

}  // namespace quorate::range
