// Sizes and times of the jobs in backup/. The simulator makes them small.
#pragma once

#include "backup/format/log_merge.h"
#include "backup/format/writer.h"
#include "runtime/executor.h"

namespace quorate::backup {

struct Options {
  WriterOptions writer;
  uint32_t scrypt_cost = kScryptCost;
  // A backup records its work in pieces of about so many bytes of rows, or so much time.
  size_t piece_bytes = 64u << 20;
  runtime::Duration piece_time = std::chrono::seconds(10);
  size_t scans_at_once = 3;  // each holds one object
  // Of keys and values in one transaction of a restore.
  size_t restore_piece_bytes = 64u << 20;
  uint32_t incrementals_max = 6;  // after one full backup
  // An object stays for so long after it has left the manifest, for those who still read it.
  runtime::Duration grace = std::chrono::hours(1);
  // Of a continuous backup.
  MergeWidths merge_widths = kMergeWidths;
  runtime::Duration close_interval = std::chrono::milliseconds(500);
  runtime::Duration idle_period = std::chrono::minutes(1);  // between manifests without a change
  runtime::Duration image_interval = std::chrono::hours(24);
  uint32_t manifests_per_sweep = 16;
};

}  // namespace quorate::backup
