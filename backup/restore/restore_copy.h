// Copies rows from an image into the cluster, a few pieces at once.
//
// A piece is one transaction of runs, which also records it among the job's pieces (safety:
// job-claim). So another claim copies only what is missing. A piece holds the reader's blocks and
// the runs on their way, whatever its size.
#pragma once

#include "backup/restore/renumbered_rows.h"
#include "backup/restore/restore_keys.h"
#include "backup/restore/restore_source.h"
#include "sql/jobs/job_runner.h"

namespace quorate::backup {

// The record of a piece. Its name is 'c' and its number. Frozen: on disk.
struct CopiedPiece {
  uint8_t format = 1;
  KeySpan span;  // of the image. A node that cuts it otherwise copies the rows again
  uint64_t rows = 0;
  template <class A>
  void serialize(A& a) {
    a(format, span, rows);
  }
};

struct CopiedRows {
  uint64_t rows = 0;  // with the entries of indexes
  Timestamp until;    // none was committed later
};

// By the storage ids in the image. The rows of other tables are copied as they are.
using RenumberedTables = std::map<TableId, RenumberedRows>;
// Includes those in `keys` whose rows are copied. `numbers` is null where OIDs stay.
RenumberedTables include_tables(const sql::CatalogData& saved,
                                std::span<const sql::TablePtr> tables, const Renumbering* numbers,
                                RestoredKeys* keys);
// RenumberedRows::translate(), on a helper thread if the row is large.
runtime::Task<Result<std::vector<RenumberedRows::Entry>>> renumbered_entries(
    const Context* context, const RenumberedRows* table, BytesView key, BytesView value);

runtime::Task<Result<CopiedRows>> copy_image_rows(const Context* context, const sql::JobRun* run,
                                                  const OpenImage* source, const RestoredKeys* keys,
                                                  const RenumberedTables* renumbered);

}  // namespace quorate::backup
