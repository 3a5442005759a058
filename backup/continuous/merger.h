// Merges the logs of a continuous backup in the background, one merge at a time.
#pragma once

#include "backup/continuous/chore.h"
#include "backup/format/log_merge.h"
#include "backup/job_folder.h"

namespace quorate::backup {

class Merger {
 public:
  explicit Merger(JobFolder& job) : job_(job), merging_(job.context.env) {}

  void start_if_due();
  // Puts a finished merge into the job's manifest. True if that has changed.
  bool apply();

  // The id under which it is writing, if any.
  const std::string& unfinished() const { return id_; }
  // A log at or before this time is damaged. Only a later image makes later moments restorable.
  Timestamp damage() const { return damage_; }

 private:
  void start();

  JobFolder& job_;
  LogMerge merge_;
  std::string id_;
  Timestamp damage_;
  runtime::Instant rests_until_;
  Chore<Result<Log>> merging_;
};

}  // namespace quorate::backup
