#include "backup/format/retention.h"

#include <set>

namespace quorate::backup {
namespace {

bool has_age(Timestamp then, Timestamp now, uint64_t micros) {
  return then <= now && now.micros() - then.micros() >= micros;
}

}  // namespace

void expire_layers(Manifest& manifest, uint64_t retention_micros, Timestamp now) {
  std::vector<Layer>& layers = manifest.layers;
  auto kept = layers.begin();
  for (auto it = layers.begin(); it != layers.end(); ++it) {
    if (it->kind == LayerKind::kFull && has_age(it->as_of, layers.back().as_of, retention_micros))
      kept = it;
  }
  for (auto it = layers.begin(); it != kept; ++it) manifest.dropped.push_back({it->id, now});
  layers.erase(layers.begin(), kept);
}

void forget_dropped_layers(Manifest& manifest, Timestamp now, uint64_t grace_micros) {
  std::erase_if(manifest.dropped,
                [&](const DroppedLayer& layer) { return has_age(layer.at, now, grace_micros); });
}

std::vector<std::string> unnamed_layers(const Manifest& manifest, std::vector<std::string> listed) {
  std::set<std::string_view> named;
  for (const Layer& layer : manifest.layers) named.insert(layer.id);
  for (const DroppedLayer& layer : manifest.dropped) named.insert(layer.id);
  std::erase_if(listed, [&](const std::string& id) { return named.contains(id); });
  return listed;
}

}  // namespace quorate::backup
