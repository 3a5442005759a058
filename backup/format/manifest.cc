#include "backup/format/manifest.h"

#include <algorithm>
#include <span>

namespace quorate::backup {
namespace {

// Those that follow `from` without a gap, until one reaches `until`.
std::span<const Log> logs_following(const Manifest& manifest, Timestamp from, Timestamp until) {
  const auto first = std::ranges::upper_bound(manifest.logs, from, {}, &Log::upto);
  auto end = first;
  for (; end != manifest.logs.end() && end->after <= from && from < until; ++end) from = end->upto;
  return {first, end};
}

}  // namespace

void append_log(Manifest& manifest, Log log) {
  if (log.empty() && !manifest.logs.empty()) {
    Log& last = manifest.logs.back();
    // One that grew past each layer would never expire.
    const bool past_layer = !manifest.layers.empty() && last.after < manifest.layers.back().as_of;
    if (!past_layer && last.upto == log.after && last.cluster_version == log.cluster_version) {
      last.upto = log.upto;
      return;
    }
  }
  manifest.logs.push_back(std::move(log));
}

uint64_t stored_bytes(const Manifest& manifest) {
  uint64_t bytes = 0;
  for (const Layer& layer : manifest.layers) bytes += layer.stored_bytes();
  for (const Log& log : manifest.logs) bytes += log.root.totals.stored_bytes;
  return bytes;
}

std::vector<Interval> restorable_intervals(const Manifest& manifest) {
  std::vector<Interval> intervals;
  for (const Layer& layer : manifest.layers) {
    if (!intervals.empty() && layer.as_of <= intervals.back().to) continue;
    intervals.push_back({layer.as_of, layer.as_of});
    for (const Log& log : logs_following(manifest, layer.as_of, Timestamp::max())) {
      intervals.back().to = log.upto;
      intervals.back().logs.add(log.root.totals);
    }
  }
  return intervals;
}

std::optional<Image> image_at(const Manifest& manifest, Timestamp time) {
  auto layer = std::ranges::upper_bound(manifest.layers, time, {}, &Layer::as_of);
  if (layer == manifest.layers.begin()) return std::nullopt;
  Image image;
  image.base = image.as_of = layer[-1].as_of;
  image.cluster_version = layer[-1].cluster_version;
  do {
    CHECK(layer != manifest.layers.begin());
    image.layers.push_back((--layer)->root);
  } while (layer->kind != LayerKind::kFull);
  for (const Log& log : logs_following(manifest, image.base, time)) {
    image.logs.push_back(log);
    image.as_of = std::min(log.upto, time);
    image.cluster_version = std::max(image.cluster_version, log.cluster_version);
  }
  return image;
}

}  // namespace quorate::backup
