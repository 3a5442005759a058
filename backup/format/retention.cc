#include "backup/format/retention.h"

#include <algorithm>
#include <set>

namespace quorate::backup {
namespace {

bool has_age(Timestamp then, Timestamp now, uint64_t micros) {
  return then <= now && now.micros() - then.micros() >= micros;
}

}  // namespace

void expire_layers(Manifest& manifest, uint64_t retention_micros, Timestamp now) {
  std::vector<Layer>& layers = manifest.layers;
  if (layers.empty()) return;
  const Timestamp newest = restorable_intervals(manifest).back().to;
  const auto retention = static_cast<int64_t>(std::min(retention_micros, newest.micros()));
  const uint64_t expired =
      ClockOffsets(manifest.clock_offsets).running_for(retention, newest).micros();
  auto kept = layers.begin();
  for (auto it = layers.begin(); it != layers.end(); ++it) {
    if (it->kind == LayerKind::kFull && has_age(it->as_of, newest, retention_micros) &&
        it->as_of.micros() <= expired)
      kept = it;
  }
  for (auto it = layers.begin(); it != kept; ++it) manifest.dropped.push_back({it->id, now});
  layers.erase(layers.begin(), kept);

  std::vector<Log>& logs = manifest.logs;
  const auto needed = std::ranges::upper_bound(logs, layers.front().as_of, {}, &Log::upto);
  for (auto it = logs.begin(); it != needed; ++it) {
    if (!it->empty()) manifest.dropped.push_back({it->id, now});
    for (const std::string& id : it->parts) manifest.dropped.push_back({id, now});
  }
  logs.erase(logs.begin(), needed);
}

void forget_dropped_layers(Manifest& manifest, Timestamp now, uint64_t grace_micros) {
  std::erase_if(manifest.dropped, [&](const DroppedLayer& layer) {
    return has_age(layer.at, now,
                   layer.merged ? std::min(grace_micros, kMergedLogMicros) : grace_micros);
  });
}

std::vector<std::string> unnamed_layers(const Manifest& manifest, std::vector<std::string> listed) {
  std::set<std::string_view> named;
  for (const Layer& layer : manifest.layers) named.insert(layer.id);
  for (const Log& log : manifest.logs) {
    named.insert(log.id);
    named.insert(log.parts.begin(), log.parts.end());
  }
  for (const DroppedLayer& layer : manifest.dropped) named.insert(layer.id);
  std::erase_if(listed, [&](const std::string& id) { return named.contains(id); });
  return listed;
}

}  // namespace quorate::backup
