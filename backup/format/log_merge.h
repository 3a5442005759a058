// Keeps logs few, and loses no version: choose_merge(), merge_logs(), then apply_merge().
// The manifest may get new logs and layers in between.
#pragma once

#include <array>
#include <optional>
#include <vector>

#include "backup/format/writer.h"

namespace quorate::backup {

// How many logs of each level make one of the next; at least 2. With a log every 5 s, these are
// logs of 5 minutes, logs of an hour, and bundles of a day.
using MergeWidths = std::array<size_t, kBundleLevel>;
inline constexpr MergeWidths kMergeWidths = {60, 12, 24};

struct LogMerge {
  std::vector<Log> logs;
  // Of the result. With kBundleLevel no log is read, which gets a damaged one out of the way.
  uint32_t level = 0;
};

// Logs stay apart at a gap, a layer and a new cluster version. Those before such a border are
// merged however few they are.
std::optional<LogMerge> choose_merge(const Manifest& manifest,
                                     const MergeWidths& widths = kMergeWidths);

// Writes the new log under `id`, from new_layer_id(). Holds some 50 MiB and one large row.
runtime::Task<Result<Log>> merge_logs(Folder folder, std::string id, LogMerge merge,
                                      WriterOptions options, runtime::CancelToken cancel);

// Puts `merged` in the place of its logs. `now` dates their entries in `dropped`.
// False, and nothing changes, if one of them has expired meanwhile.
bool apply_merge(Manifest& manifest, const LogMerge& merge, Log merged, Timestamp now);

}  // namespace quorate::backup
