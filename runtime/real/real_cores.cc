#include "runtime/real/real_cores.h"

#include <fmt/format.h>
#include <pthread.h>

#include <ctime>
#include <future>
#include <thread>

#include "runtime/real/entropy.h"
#include "runtime/real/machine_cores.h"
#include "runtime/real/posix_disk.h"
#include "runtime/real/start_thread.h"
#include "runtime/sync.h"

namespace quorate::runtime {
namespace {

// After a change, for sessions to move and to plan their statements again.
constexpr Duration kSettleTime = std::chrono::milliseconds(50);
// A busy window goes on until it has enough transactions to compare.
constexpr Duration kWindowStep = std::chrono::milliseconds(150),
                   kWindowMost = std::chrono::seconds(10);
constexpr uint64_t kWindowTransactions = 100;
// In threads: above it, sessions that could not move back are at work.
constexpr double kStragglersBusy = 0.01;

// A node that gets only some of the processors can't know which of them are free.
std::vector<int> cpus_to_bind(uint32_t cores) {
  std::vector<int> cpus = allowed_cpus();
  if (cpus.size() != cores) cpus.clear();
  return cpus;
}

void bind_to_cpu(pthread_t thread, int cpu) {
  cpu_set_t set;
  CPU_ZERO(&set);
  CPU_SET(cpu, &set);
  (void)::pthread_setaffinity_np(thread, sizeof set, &set);
}

}  // namespace

struct RealCores::Thread {
  Thread(RealCores& cores, CoreId core)
      : metrics(cores.env_.metrics->add_part()),
        random(random_seed()),
        own_limit(cores.options_.cpu_limit),
        reactor(metrics, cores.env_.log,
                {.stall_counted = cores.options_.stall_counted,
                 .stall_logged = cores.options_.stall_logged,
                 .cpu_limit =
                     cores.options_.limits_each_thread ? &own_limit : cores.store_.cpu_limit()}),
        files(reactor, cores.helpers_, cores.background_, metrics, cores.options_.data_directory) {
    env.executor = &reactor;
    env.clock = cores.env_.clock;
    env.random = &random;
    env.metrics = &metrics;
    env.log = cores.env_.log;
    env.entropy = [this](char* out, size_t bytes) { entropy.take(out, bytes); };
    if (cores.options_.measures_locks) {
      constexpr uint32_t kHoldsPerSample = 64;
      range_locks.emplace(metrics.counter("quorate_range_lock_microseconds_total",
                                          "CPU time of session threads under the locks of ranges"),
                          kHoldsPerSample);
    }
    std::future<void> ready = adopted.get_future();
    thread = start_thread([this, core] { run(core); });
    if (!cores.cpus_.empty()) bind_to_cpu(thread.native_handle(), cores.cpus_[core - 1]);
    ready.wait();
  }
  void run(CoreId core) {
    ::pthread_setname_np(::pthread_self(), fmt::format("sessions-{}", core).c_str());
    const RunningOn running(core);
    if (range_locks) observe_range_locks(&*range_locks);
    reactor.adopt();
    load.emplace();
    adopted.set_value();
    reactor.run();
    last();
  }

  Metrics& metrics;
  Random random;
  EntropyPool entropy;
  CpuLimit own_limit;
  std::optional<HoldMeter> range_locks;
  Reactor reactor;
  PosixDisk files;
  Env env;
  std::promise<void> adopted;
  std::optional<ThreadLoad> load;
  Callback last;
  std::thread thread;
};

RealCores::RealCores(Env& env, Reactor& store, HelperPool& helpers, HelperPool& background,
                     RealEnvOptions options)
    : env_(env),
      store_(store),
      helpers_(helpers),
      background_(background),
      options_(std::move(options)),
      cpus_(cpus_to_bind(options_.cores)),
      allowed_cpus_(allowed_cpus()),
      quota_(machine_cores()),
      placement_(options_.cores) {
  CHECK(options_.cores >= 2 && options_.cores <= kCoresMax);
}

RealCores::~RealCores() = default;

Result<Cores::Core> RealCores::start() {
  CHECK(threads_.size() < limit());
  try {
    threads_.push_back(std::make_unique<Thread>(*this, static_cast<CoreId>(threads_.size() + 1)));
  } catch (const std::runtime_error& e) {  // out of threads or descriptors
    return resource_exhausted(fmt::format("could not start a thread for sessions: {}", e.what()));
  }
  return Core{&threads_.back()->env, &threads_.back()->files};
}

void RealCores::stop(CoreId core, Callback last) {
  Thread& t = *threads_[core - 1];
  t.last = std::move(last);
  t.reactor.stop();
  t.thread.join();
}

RealCores::Reading RealCores::read(ClientLoad load) const {
  const ThreadLoad::Times store = store_load_->times();
  Reading r{store_.now(),
            load,
            store.ran + store.waited,
            0,
            store.waited,
            static_cast<double>(std::clock()) / CLOCKS_PER_SEC};
  for (const auto& t : threads_) {
    const ThreadLoad::Times times = t->load->times();
    r.sessions += times.ran + times.waited;
    r.waited += times.waited;
  }
  return r;
}

Task<Placement::Window> RealCores::measure(const std::function<ClientLoad()>* load) {
  const Reading first = read((*load)());
  // The system takes long to tell this, so a quiet node does not ask.
  const double idle = was_busy_ ? idle_seconds(allowed_cpus_) : 0;
  for (;;) {
    (void)co_await sleep_for(store_, kWindowStep);
    const Reading now = read((*load)());
    const double seconds = std::chrono::duration<double>(now.at - first.at).count();
    const uint64_t finished = now.load.finished - first.load.finished;
    Placement::Window w;
    w.end = now.at;
    w.rate = static_cast<double>(finished) / seconds;
    w.clients = now.load.clients;
    w.store_busy = (now.store - first.store) / seconds;
    w.sessions_busy = (now.sessions - first.sessions) / seconds;
    const bool busy = w.store_busy + w.sessions_busy >= Placement::kRoomy;
    if (busy && finished < kWindowTransactions && now.at - first.at < kWindowMost) continue;
    w.waiting = (now.waited - first.waited) / seconds;
    w.free_cores = quota_ - (now.process - first.process) / seconds;
    if (!std::exchange(was_busy_, busy))
      w.free_cores = 0;
    else if (idle > 0)
      w.free_cores = std::min(w.free_cores, (idle_seconds(allowed_cpus_) - idle) / seconds);
    co_return w;
  }
}

Task<Spread> RealCores::next_spread(std::function<ClientLoad()> load) {
  if (options_.spread != SpreadMode::kAuto) {
    if (store_.lock().is_open()) (void)co_await sleep_until(store_, Instant::never());
    store_.lock().set_open(true);
    co_return Spread{limit(), options_.spread == SpreadMode::kShuffle, cpus_};
  }
  if (!store_load_) store_load_.emplace();
  (void)co_await sleep_for(store_, kSettleTime);
  for (;;) {
    const Placement::Window w = co_await measure(&load);
    const char* why = placement_.decide(w);
    store_.lock().set_open(placement_.reactors() > 0 || w.sessions_busy > kStragglersBusy);
    if (why == nullptr) continue;
    env_.log.info("session reactors: {} ({}; {:.0f} transactions/s)", placement_.reactors(), why,
                  w.rate);
    co_return Spread{placement_.reactors(), false, cpus_};
  }
}

}  // namespace quorate::runtime
