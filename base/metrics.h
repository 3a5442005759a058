// Counters and gauges of one node, registered by name, read by the admin page and by tests that
// count syscalls, wakes and allocations a statement. Plain atomics: any thread may add.
#pragma once

#include <atomic>
#include <cstdint>
#include <map>
#include <memory>
#include <mutex>
#include <string>
#include <string_view>
#include <vector>

namespace quorate {

class Counter {
 public:
  void add(uint64_t n = 1) { value_.fetch_add(n, std::memory_order_relaxed); }
  void set(uint64_t n) { value_.store(n, std::memory_order_relaxed); }
  uint64_t value() const { return value_.load(std::memory_order_relaxed); }

 private:
  std::atomic<uint64_t> value_{0};
};

class Metrics {
 public:
  // The counter of that name; lives as long as the registry. Names are Prometheus names
  // ("quorate_log_syncs_total"); call once and keep the reference.
  Counter& counter(const std::string& name, const std::string& help = {});
  // Replaces all series of a gauge that has labels. A key is a comma-separated list of label()s.
  // The samples are named NAME{LABELS}, and one more, NAME{}, stands for the gauge itself.
  void set_series(const std::string& name, const std::string& help,
                  const std::map<std::string, uint64_t>& values);
  static std::string label(std::string_view name, std::string_view value);  // name="value"
  struct Sample {
    std::string name, help;
    uint64_t value;
  };
  std::vector<Sample> samples() const;  // by name
  // A registry for another thread, so that hot counters share no cache line. samples() adds its
  // values to ours.
  Metrics& add_part();

 private:
  struct Entry {
    std::string help;
    Counter counter;
  };
  mutable std::mutex mutex_;  // registration and listing only
  std::map<std::string, std::unique_ptr<Entry>> entries_;
  std::vector<std::unique_ptr<Metrics>> parts_;
};

}  // namespace quorate
