// Where the nodes of a demo stand, by their slots. Safe for several threads.
//
// Unless a node was added with a locality, it takes the next region, and there the next of three
// zones. So the first three nodes are as widely spread as any, which the lessons need.
#pragma once

#include <array>
#include <filesystem>
#include <mutex>

#include "base/status.h"
#include "server/demo/demo.h"

namespace quorate::server {

class DemoLocalities {
 public:
  // The given ones are kept in `directory`, beside the nodes' own.
  DemoLocalities(std::filesystem::path directory, std::vector<std::string> regions);

  // Empty: the slot's usual one.
  Status give(size_t slot, const std::string& locality);
  std::string of(size_t slot) const;
  std::string region(size_t slot) const;  // empty: it has no such tier
  // Whether the node has all of these tiers.
  bool is_in(size_t slot, const std::string& locality) const;

 private:
  std::filesystem::path file(size_t slot) const;

  const std::filesystem::path directory_;
  const std::vector<std::string> regions_;
  mutable std::mutex mutex_;
  std::array<std::string, kDemoNodesMax> given_;
};

}  // namespace quorate::server
