// What /metrics says of backups (docs/monitoring.md).
#pragma once

#include <map>
#include <set>

#include "backup/context.h"
#include "backup/destination.h"

namespace quorate::backup {

class BackupMetrics {
 public:
  explicit BackupMetrics(const Context& context);

  // Of a backup that this node has finished. It reads those of the others in the background.
  void note_recovery_point(const Destination& destination, Timestamp time);

  // Of jobs that ended on this node.
  Counter& backups;
  Counter& failures;
  Counter& check_failures;

 private:
  struct RecoveryPoint {
    std::string folder;  // its random name: /metrics needs no token, so it must not show the URL
    Timestamp time;
  };
  runtime::Task<void> follow_recovery_points();
  runtime::Task<Status> read_recovery_points();
  void keep_recovery_point(const Destination& destination, Timestamp time);
  void publish();

  const Context& context_;
  Counter& age_;
  Timestamp newest_;                                      // of any URL
  std::map<std::string, RecoveryPoint> recovery_points_;  // by URL
  std::set<std::string> continuous_;  // the URLs of unfinished continuous backups
  runtime::TaskScope scope_;
};

}  // namespace quorate::backup
