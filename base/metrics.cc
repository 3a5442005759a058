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

void Metrics::set_series(const std::string& name, const std::string& help,
                         const std::map<std::string, uint64_t>& values) {
  const std::string prefix = name + "{";
  std::lock_guard lock(mutex_);
  for (auto it = entries_.lower_bound(prefix);
       it != entries_.end() && it->first.starts_with(prefix);)
    it = entries_.erase(it);
  const auto add = [&](const std::string& labels, uint64_t value) {
    auto& entry = entries_[prefix + labels + "}"] = std::make_unique<Entry>();
    entry->help = help;
    entry->counter.set(value);
  };
  add("", 0);
  for (const auto& [labels, value] : values) add(labels, value);
}

std::string Metrics::label(std::string_view name, std::string_view value) {
  std::string out = std::string(name) + "=\"";
  for (const char c : value) {
    if (c == '"' || c == '\\' || c == '\n') out += '\\';
    out += c == '\n' ? 'n' : c;
  }
  return out + "\"";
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
