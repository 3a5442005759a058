// Wrappers around a demo node's network, clock and disk. The node does not know of them.
#pragma once

#include <array>
#include <atomic>
#include <memory>
#include <string>

#include "runtime/env.h"
#include "server/demo/demo.h"

namespace quorate::server {

// The faults in force, by the nodes' slots. Any thread may read and set them.
struct FaultBoard {
  struct Link {
    std::atomic<bool> cut{false};
    std::atomic<int> delay_ms{0};
  };
  struct Host {
    std::string rpc_address;  // set before any node starts
    std::atomic<int> clock_ms{0};
    std::atomic<bool> disk_full{false};
    std::array<Link, kDemoNodesMax> to;
  };
  std::array<Host, kDemoNodesMax> hosts;
};

// Puts the wrappers into `env`, and must outlive it.
class FaultyEnv {
 public:
  FaultyEnv(runtime::Env& env, const FaultBoard& board, size_t slot);

 private:
  std::unique_ptr<runtime::Network> network_;
  std::unique_ptr<runtime::Clock> clock_;
  std::unique_ptr<runtime::Disk> disk_;
};

}  // namespace quorate::server
