#include "range/cluster/clock_watch.h"

#include <algorithm>
#include <cstdlib>

#include "base/mark.h"
#include "base/proto.h"
#include "range/wire/rpc_methods.h"

namespace quorate::range {
namespace {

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

std::string ms(int64_t micros) { return std::to_string(std::abs(micros) / 1'000) + " ms"; }

}  // namespace

ClockWatch::ClockWatch(runtime::Env& env, runtime::Hlc& clock, runtime::Rpc& rpc,
                       runtime::Duration patience, PlantedBugs planted)
    : env_(env),
      clock_(clock),
      rpc_(rpc),
      patience_(patience),
      planted_(planted),
      trusted_(env.metrics->counter("quorate_clock_trusted",
                                    "1 if this node's clock agrees with a majority of nodes")),
      doubts_(env.metrics->counter("quorate_clock_doubts_total",
                                   "Clock comparisons started by this node")),
      settled_(*env.executor),
      scope_(*env.executor) {
  trusted_.set(1);
  clock_.on_doubt = [this](runtime::Hlc::Doubt why) { doubt(why); };
  rpc_.handle(Method::kClock,
              [this](runtime::PeerId, Bytes request) { return on_question(std::move(request)); });
}

ClockWatch::~ClockWatch() {
  clock_.on_doubt = nullptr;
  scope_.cancel_all();
}

runtime::Task<Status> ClockWatch::settle(runtime::CancelToken token) {
  doubt(runtime::Hlc::Doubt::kJumped);
  while (!clock_.trusted()) {
    if (out_since_) co_return clock_.standing();
    Status waited = co_await settled_.wait(token);
    if (!waited.ok()) co_return waited;
  }
  co_return Status();
}

// Called in the middle of whatever looked at the time: the rest is done by a task.
void ClockWatch::doubt(runtime::Hlc::Doubt why) {
  const int64_t now = steady();
  if (why == runtime::Hlc::Doubt::kFar) {
    watch_until_ = now + kWatchOn;
    if (now < vouched_until_) return begin();
  }
  if (clock_.trusted()) {
    clock_.distrust(Status());
    trusted_.set(0);
    doubts_.add();
    fresh_from_ = now;
  } else if (why == runtime::Hlc::Doubt::kJumped) {
    fresh_from_ = now;
  }
  begin();
}

void ClockWatch::begin() {
  if (std::exchange(watching_, true)) return;
  peers_.clear();
  scope_.spawn(watch());
}

runtime::Task<void> ClockWatch::watch() {
  for (bool told = false;;) {
    ask_all();
    judge();
    const bool starts = vouched_until_ < 0 && !out_since_;
    if (starts && steady() - fresh_from_ > kSilence && !std::exchange(told, true))
      env_.log.warning(
          "waiting up to {} s for another node to compare clocks with; start the other nodes",
          kAlone / 1'000'000);
    Status slept = co_await runtime::sleep_for(*env_.executor, kAskClocksEvery);
    if (!slept.ok()) co_return;
    if (clock_.trusted() && steady() >= watch_until_) break;
    if (out_since_ && std::chrono::microseconds(steady() - *out_since_) > patience_) {
      MARK("range: a clock stays out of bounds");
      if (on_failure) on_failure(clock_.standing());
      co_return;
    }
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
    scope_.spawn_now(ask(peer));
  }
}

runtime::Task<void> ClockWatch::ask(runtime::PeerId peer) {
  const int64_t asked = steady();
  Bytes question = proto::encode(clock_.wall_micros());
  const runtime::Instant deadline = env_.executor->now() + kClockAnswerTime;
  auto answer = co_await rpc_.call(peer, Method::kClock, std::move(question), deadline);
  const int64_t came = steady();
  uint64_t theirs = 0;
  if (!answer.ok() || !proto::decode(*answer, theirs).ok()) co_return;
  auto known = peers_.find(peer);
  if (known == peers_.end()) co_return;
  known->second.silent_since.reset();
  Reading& reading = known->second.reading;
  const Reading fresh{asked, static_cast<int64_t>(theirs) - came,
                      static_cast<int64_t>(theirs) - asked};
  // The one that was under way for less tells more, while it counts.
  const bool counts = reading.asked >= fresh_from_ && came - reading.asked < kFresh;
  if (counts && reading.most - reading.least < fresh.most - fresh.least) co_return;
  reading = fresh;
  judge();
}

// Who asks has seen a clock beyond the bound, which may be this one: then nobody else would tell
// it.
runtime::Task<Result<Bytes>> ClockWatch::on_question(Bytes request) {
  uint64_t theirs = 0;
  CO_RETURN_IF_ERROR(proto::decode(request, theirs));
  const uint64_t own = clock_.wall_micros();
  if (std::abs(static_cast<int64_t>(own - theirs)) > clock_.max_offset_micros()) {
    MARK("range: who asks for the time has another");
    watch_until_ = steady() + kWatchOn;
    begin();
  }
  co_return proto::encode(own);
}

void ClockWatch::judge() {
  const int64_t own = clock_.wall_ahead_micros();
  const int64_t bound = clock_.max_offset_micros();
  const int64_t now = steady();
  const bool late = now - fresh_from_ > kSilence;
  size_t known = 1, agree = 1, differ = 0;
  std::vector<int64_t> times{own};
  for (const auto& [id, peer] : peers_) {
    if (peer.silent_since && now - *peer.silent_since > kSilence) continue;
    ++known;
    const Reading& r = peer.reading;
    if (r.asked < fresh_from_ || r.asked + kFresh < now) continue;
    times.push_back(r.middle());
    const bool proved = own < r.least - bound || own > r.most + bound;
    // Long under way: a better one may come, or this is how far away the node is.
    if (!proved && !late && r.most - r.least > bound / 2) continue;
    if (proved || std::abs(own - r.middle()) > bound)
      ++differ;
    else
      ++agree;
  }
  // A start serves nobody before others are there, so it may wait for one that knows.
  const bool starts = vouched_until_ < 0;
  if (starts && known == 1 && !peers_.empty() && now - fresh_from_ < kAlone) return;
  if (2 * agree > known || planted_.has<"clock_starts_anew">()) return agreed();
  if (2 * (known - differ) <= known) differs(std::move(times), known);
}

void ClockWatch::agreed() {
  vouched_until_ = steady() + kVouched;
  clock_.trust();
  trusted_.set(1);
  if (out_since_) {
    MARK("range: a clock is right again");
    env_.log.info("clock agrees with a majority of nodes again; resuming service");
    out_since_.reset();
    if (on_out) on_out(false);
  }
  settled_.wake_all();
}

void ClockWatch::differs(std::vector<int64_t> times, size_t known) {
  const int64_t own = times.front(), bound = clock_.max_offset_micros();
  std::sort(times.begin(), times.end());
  const int64_t middle = times[times.size() / 2];
  const auto near = std::count_if(times.begin(), times.end(),
                                  [&](int64_t t) { return std::abs(t - middle) <= bound; });
  // What comes from the others is understood by their time: also that somebody else leads.
  const bool known_better = 2 * static_cast<size_t>(near) > known;
  if (known_better) clock_.go_by(middle);
  const std::string how = known_better ? ms(own - middle) + (own < middle ? " behind" : " ahead of")
                                       : std::string("too far from");
  Status why = unavailable("this node's clock is " + how +
                           " most other nodes', and max_clock_offset is " + ms(bound))
                   .with_hint(
                       "Connect to another node. This node resumes service when its clock is "
                       "corrected. Keep clocks synchronized with chrony or ntpd.");
  clock_.distrust(why);
  begin();  // a late answer may have decided this after the watch had ended
  trusted_.set(0);
  if (!out_since_) {
    MARK("range: a clock is out of bounds");
    env_.log.error("{}: suspending leases and client service", why.message());
    out_since_ = steady();
    if (on_out) on_out(true);
  }
  settled_.wake_all();
}

}  // namespace quorate::range
