#include "range/eval/arrivals.h"

#include "base/mark.h"
#include "range/eval/program_runner.h"

namespace quorate::range {

bool may_arrive(const std::vector<ColumnTest>& tests, const RowWrite& write) {
  const storage::RowRef row[] = {{write.key, write.value, {}}};
  return !write.deleted && rows_failing(tests, row) == 0;
}

bool ignores_write(const RecentCommits& recent, PlantedBugs planted, const ReadSpan& proof,
                   const Latch& latch, const TxnId& writer) {
  const RowWrite& write = *latch.write;
  const bool changes_read = (write.changed & used_columns(proof.columns)) != 0;
  if (changes_read && may_arrive(proof.tests, write) && !planted.has<"arrival_in_flight">())
    return false;
  // The write may remove a row that has arrived since the look, and may yet fail or be undone.
  const ReadSpan row{KeySpan::point(latch.start), proof.from};
  if (!recent.covers(proof.from) ||
      recent.conflict(row, Timestamp::max(), writer, [](const Bytes&) { return true; }) != nullptr)
    return false;
  MARK("range: a proof of arrivals passes a write in flight");
  return true;
}

}  // namespace quorate::range
