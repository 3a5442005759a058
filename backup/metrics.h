// What /metrics says of backups (docs/monitoring.md).
#pragma once

#include "backup/context.h"

namespace quorate::backup {

class BackupMetrics {
 public:
  explicit BackupMetrics(const Context& context);

  // Of a backup that this node has finished. It reads those of the others in the background.
  void note_recovery_point(Timestamp time);

  // Of jobs that ended on this node.
  Counter& backups;
  Counter& failures;
  Counter& check_failures;

 private:
  runtime::Task<void> follow_recovery_point();

  const Context& context_;
  Counter& age_;
  Timestamp recovery_point_;
  runtime::TaskScope scope_;
};

}  // namespace quorate::backup
