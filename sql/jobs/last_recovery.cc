#include "sql/jobs/last_recovery.h"

#include "base/archive.h"
#include "range/recovery_mark.h"
#include "sql/jobs/job_table.h"

namespace quorate::sql {

runtime::Task<Result<Timestamp>> last_recovery(txn::Client* client, runtime::CancelToken cancel) {
  const auto txn = begin_reading_jobs(client, std::move(cancel));
  std::vector<Bytes> keys(1, range::recovery_mark_key());
  const txn::ReadOptions plain;
  CO_ASSIGN_OR_RETURN(const range::RowSet found, co_await txn->get(std::move(keys), plain));
  Timestamp recovered;
  if (found.present(0)) CO_RETURN_IF_ERROR(decode(found.value(0), recovered));
  co_return recovered;
}

}  // namespace quorate::sql
