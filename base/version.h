// Cluster versions: the one number that gates everything an older binary could not read
// (docs/dev/versions.md).
#pragma once

#include <atomic>
#include <cstdint>

namespace quorate {

// The numbers are frozen: they are on disk and in backups. Code for something new does not name a
// version, but a Feature (base/feature.h).
enum class Version : uint32_t {
  kNone = 0,
  kFirstRelease = 2,   // the stored data of release 0.1
  kThirdRelease = 4,   // release 0.3
  kFourthRelease = 5,  // release 0.4
  kFifthRelease = 6,   // release 0.5, which is still being written
};

// This binary serves a cluster whose version is in this range. It migrates an older one to
// kOldestVersion first (node/kv_node_migration.cc).
inline constexpr Version kOldestVersion = Version::kFourthRelease;
inline constexpr Version kNewestVersion = Version::kFifthRelease;
// The release that brings a running cluster to kOldestVersion, for advice in errors.
inline constexpr const char* kOldestRelease = "0.4";

constexpr uint32_t version_number(Version version) { return static_cast<uint32_t>(version); }

// The cluster version as one node knows it. It only grows. One thread raises it, any may read it.
class VersionGate {
 public:
  Version version() const { return version_.load(std::memory_order_relaxed); }
  bool active(Version wanted) const { return version() >= wanted; }
  void raise(Version to) {
    if (!active(to)) version_.store(to, std::memory_order_relaxed);
  }
  // True as well once this node has promised it: others may have heard first, and written by it.
  bool may_be_active(Version wanted) const {
    return active(wanted) || promised_.load(std::memory_order_relaxed) >= wanted;
  }
  void promise(Version to) {
    if (!may_be_active(to)) promised_.store(to, std::memory_order_relaxed);
  }

 private:
  std::atomic<Version> version_ = Version::kNone, promised_ = Version::kNone;
};

}  // namespace quorate
