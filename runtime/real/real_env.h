// A node's outside world on a real host: reactor, helpers, network, disk, clock and randomness put
// together. Several may live in one process, each run by a thread of its own.
//
//   auto made = RealEnv::open({.data_directory = "/var/lib/quorate", .log = sink});
//   std::unique_ptr<RealEnv> env = std::move(made).value();
//   Node node(env->env(), ...);     // before run(), or in a task of the reactor
//   env->run();                     // until stop(), which any thread or a signal's thread calls
//   (destroy the node on this thread; then the env, when nobody can be inside stop() any more)
//
// Where another thread than the one that opened it makes the node and runs it, that thread calls
// adopt() first, and the opening one waits for that before it posts or stops anything.
#pragma once

#include <memory>
#include <string>

#include "runtime/env.h"

namespace quorate::runtime {

class Certificates;
class Cores;
class Reactor;
class TcpNetwork;

// Each takes one of LMDB's reader slots.
inline constexpr uint32_t kCoresMax = 64;

enum class SpreadMode : uint8_t {
  kAuto,     // while the node finishes more work that way (runtime/real/placement.h)
  kAlways,   // over all session reactors
  kShuffle,  // for tests: a session moves after each transaction
};

struct RealEnvOptions {
  std::string data_directory;  // made when missing; one process at a time may have it
  LogSink* log = nullptr;      // outlives the env; none: no log
  LogLevel log_least = LogLevel::kInfo;
  std::string log_tag;  // "n1"
  size_t helper_threads = 4;
  uint32_t cores = 1;  // threads that sessions may spread over; 1: the store's own
  SpreadMode spread = SpreadMode::kAuto;
  double cpu_limit = 0;  // in cores, for all its threads (runtime/real/cpu_limit.h); 0: none
  bool limits_each_thread = false;  // each reactor has that limit to itself
  bool measures_locks = false;      // counts the time under locks (runtime/real/hold_meter.h)
  Duration spin{0};                 // how long the reactor polls before it sleeps
  Duration stall_counted = std::chrono::milliseconds(1);
  Duration stall_logged = std::chrono::milliseconds(100);
  bool portable_poller = false;                // runtime/real/poller.h; for tests
  std::shared_ptr<Certificates> certificates;  // runtime/real/tls.h; null: no TLS
};

class RealEnv {
 public:
  static Result<std::unique_ptr<RealEnv>> open(RealEnvOptions options);
  ~RealEnv();
  RealEnv(const RealEnv&) = delete;

  Env& env() { return env_; }
  Metrics& metrics() { return *env_.metrics; }
  Cores* cores();  // null with one core
  void adopt();
  // Runs the reactor on the calling thread until stop().
  void run();
  void stop();  // from any thread
  // Where messages arrive, with the port that was given for ":0"; after listen().
  std::string message_address() const;
  // Closes the connections to a peer: for tests.
  void disconnect(PeerId peer);

 private:
  struct Parts;
  explicit RealEnv(std::unique_ptr<Parts> parts);
  std::unique_ptr<Parts> parts_;
  Env env_;
};

}  // namespace quorate::runtime
