// BACKUP INTO … WITH (continuous): a job without an end. create_backup_job() creates it.
//
//   an image ──► each period: a log ──► a manifest ──► the recovery point and the protection move
//      ▲              │       beside that: merges, the daily image, deletion
//      └──────────────┘ the history is lost, or the cluster was recovered: a gap
//
// Until its first image is listed it fails as a plain backup does. Afterwards it waits out every
// error but the loss of its folder. An undo keeps all that a manifest names.
#pragma once

#include "backup/worker.h"

namespace quorate::backup {

JobCall run_continuous_backup, undo_continuous_backup;

}  // namespace quorate::backup
