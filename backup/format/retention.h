// Which layers a backup keeps, and whose objects may go. Pure functions.
#pragma once

#include <string>
#include <vector>

#include "backup/format/manifest.h"

namespace quorate::backup {

// How long readers have to finish with a dropped layer.
inline constexpr uint64_t kDroppedLayerMicros = 3'600'000'000;
// With a merged log they need not finish: they go on in the new one.
inline constexpr uint64_t kMergedLogMicros = 300'000'000;

// Drops all layers before the newest full one that is at least `retention_micros` older than the
// newest restorable moment, and the logs that end by its time. Only the time in which the cluster ran
// counts. `now` only dates their entries in `dropped`.
void expire_layers(Manifest& manifest, uint64_t retention_micros, Timestamp now);

// Takes out of `dropped` what has been there for `grace_micros`, or a merged log for kMergedLogMicros.
void forget_dropped_layers(Manifest& manifest, Timestamp now,
                           uint64_t grace_micros = kDroppedLayerMicros);

// Those of `listed` that the manifest does not name, even as dropped: forgotten layers, and those of
// failed or running jobs. List before the manifest is written (safety: delete-after-win).
std::vector<std::string> unnamed_layers(const Manifest& manifest, std::vector<std::string> listed);

}  // namespace quorate::backup
