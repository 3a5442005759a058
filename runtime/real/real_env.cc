#include "runtime/real/real_env.h"

#include <fcntl.h>
#include <fmt/format.h>
#include <sys/file.h>

#include <cerrno>
#include <chrono>
#include <cstring>
#include <filesystem>

#include "runtime/real/entropy.h"
#include "runtime/real/fd.h"
#include "runtime/real/helper_pool.h"
#include "runtime/real/posix_disk.h"
#include "runtime/real/reactor.h"
#include "runtime/real/real_cores.h"
#include "runtime/real/tcp_network.h"

namespace quorate::runtime {
namespace {

// A checkpoint beside commits: a third of their share of a processor.
constexpr int kBackgroundNice = 5;

class RealClock : public Clock {
 public:
  uint64_t wall_micros() const override {
    auto since_1970 = std::chrono::system_clock::now().time_since_epoch();
    return std::chrono::duration_cast<std::chrono::microseconds>(since_1970).count();
  }
};

// The directory's lock is held as long as the descriptor is open, and goes with the process.
Result<Fd> lock_directory(const std::string& directory) {
  std::error_code error;
  std::filesystem::create_directories(directory, error);
  std::string path = directory + "/LOCK";
  Fd fd(::open(path.c_str(), O_RDWR | O_CREAT | O_CLOEXEC, 0600));
  if (!fd.valid()) {
    return Status(StatusCode::kFailedPrecondition, sqlstate::kIoError,
                  fmt::format("could not open \"{}\": {}", path, std::strerror(errno)));
  }
  if (::flock(fd.get(), LOCK_EX | LOCK_NB) != 0) {
    return failed_precondition(
        fmt::format("data directory \"{}\" is in use by another process", directory));
  }
  return fd;
}

}  // namespace

struct RealEnv::Parts {
  Parts(const RealEnvOptions& options, Fd lock)
      : lock(std::move(lock)),
        log(options.log, options.log_least, options.log_tag),
        random(random_seed()),
        cpu_limit(options.cpu_limit),
        reactor(metrics, log,
                {.stall_counted = options.stall_counted,
                 .stall_logged = options.stall_logged,
                 .spin = options.spin,
                 .portable_poller = options.portable_poller,
                 .cpu_limit = options.cpu_limit > 0 ? &cpu_limit : nullptr,
                 .measures_lock = options.measures_locks}),
        helpers(options.helper_threads, metrics),
        background(1, metrics, kBackgroundNice, "checkpoint"),
        network(reactor, metrics, log, random.fork("network"), options.certificates),
        disk(reactor, helpers, background, metrics, options.data_directory) {}
  Fd lock;
  Metrics metrics;
  Logger log;
  RealClock clock;
  Random random;
  EntropyPool entropy;
  CpuLimit cpu_limit;
  Reactor reactor;
  HelperPool helpers, background;
  TcpNetwork network;
  PosixDisk disk;
  std::unique_ptr<RealCores> cores;
};

Result<std::unique_ptr<RealEnv>> RealEnv::open(RealEnvOptions options) {
  if (options.data_directory.empty()) return invalid_argument("no data directory is given");
  ASSIGN_OR_RETURN(Fd lock, lock_directory(options.data_directory));
  auto parts = std::make_unique<Parts>(options, std::move(lock));
  Parts& p = *parts;
  std::unique_ptr<RealEnv> made(new RealEnv(std::move(parts)));
  if (options.cores > 1)
    p.cores = std::make_unique<RealCores>(made->env(), p.reactor, p.helpers, p.background, options);
  return made;
}

RealEnv::RealEnv(std::unique_ptr<Parts> parts) : parts_(std::move(parts)) {
  env_.executor = &parts_->reactor;
  env_.clock = &parts_->clock;
  env_.network = &parts_->network;
  env_.disk = &parts_->disk;
  env_.random = &parts_->random;
  env_.metrics = &parts_->metrics;
  env_.log = parts_->log;
  env_.entropy = [pool = &parts_->entropy](char* out, size_t bytes) { pool->take(out, bytes); };
}

RealEnv::~RealEnv() = default;

Cores* RealEnv::cores() { return parts_->cores.get(); }
void RealEnv::adopt() { parts_->reactor.adopt(); }
void RealEnv::run() { parts_->reactor.run(); }
void RealEnv::stop() { parts_->reactor.stop(); }
std::string RealEnv::message_address() const { return parts_->network.local_address(); }
void RealEnv::disconnect(PeerId peer) { parts_->network.disconnect(peer); }

}  // namespace quorate::runtime
