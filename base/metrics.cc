#include "base/metrics.h"

#include <algorithm>

namespace quorate {

Counter& Metrics::counter(const std::string& name, const std::string& help) {
  std::lock_guard lock(mutex_);
  auto& entry = entries_[name];
  if (entry == nullptr) entry = std::make_unique<Entry>();
  if (entry->help.empty()) entry->help = help;
  return entry->counter;
}

std::vector<Metrics::Sample> Metrics::samples() const {
  std::lock_guard lock(mutex_);
  std::vector<Sample> out;
  for (const auto& [name, entry] : entries_)
    out.push_back({name, entry->help, entry->counter.value()});
  for (const auto& part : parts_) {
    for (Sample& sample : part->samples()) {
      const auto at = std::ranges::lower_bound(out, sample.name, {}, &Sample::name);
      if (at != out.end() && at->name == sample.name)
        at->value += sample.value;
      else
        out.insert(at, std::move(sample));
    }
  }
  return out;
}

Metrics& Metrics::add_part() {
  std::lock_guard lock(mutex_);
  return *parts_.emplace_back(std::make_unique<Metrics>());
}

}  // namespace quorate
