// The end of a transaction's runs: published at the commit timestamp, or dropped. A bounded number
// at a time, the earliest first, since a later run's rows replace an earlier one's.
#include "base/mark.h"
#include "range/change_record_key.h"
#include "range/eval/runs.h"

namespace quorate::range {

namespace {
constexpr size_t kDropMax = 1000;
constexpr size_t kPublishRowsMax = 2048;  // they enter the memtable in one step

Status expire_change_records(Evaluation& e, BytesView stored_key, const RunRecord& run) {
  if (!keys::may_precede_change_record(run.first)) return Status();
  ASSIGN_OR_RETURN(const storage::RunReader rows, open_run(e, stored_key));
  storage::RunRow row;
  for (size_t at = 1; rows.next(&at, row);) e.expire_if_change_record(row.key, run.staged);
  return Status();
}
}  // namespace

Verdict eval_resolve_runs(Evaluation& e, const ResolveRunsRequest& request,
                          ResolveRunsResponse& out) {
  if (request.status != TxnStatus::kCommitted && request.status != TxnStatus::kAborted)
    return e.fail(internal_error("only finished transactions can be resolved"));
  // The sender has cut its span at a border that a merge took away. Runs on both sides of it may
  // overlap, and would be published out of order.
  for (const auto& [stored, run] : e.state.runs.runs()) {
    if (run.txn == request.txn && run.overlaps(request.span) &&
        !(request.span.contains(run.first) && request.span.contains(run.last)))
      return e.fail(unavailable("a run crosses the border of the span that is resolved"));
  }
  const std::vector<Bytes> keys = e.state.runs.of(request.txn, request.span);
  uint64_t bytes = 0, rows = 0;
  size_t done = 0;
  const size_t bytes_max = e.context.limits().publish_bytes;
  for (; done < keys.size() && done < kDropMax && bytes < bytes_max; ++done) {
    const RunRecord& run = *e.state.runs.find(keys[done]);
    if (request.status == TxnStatus::kCommitted && run.staged == request.commit_ts) {
      if (rows > 0 && rows + run.rows > kPublishRowsMax) break;
      e.writes.publish_run(keys[done], request.commit_ts);
      if (Status s = expire_change_records(e, keys[done], run); !s.ok())
        return e.fail(std::move(s));
      bytes += run.bytes;
      rows += run.rows;
    } else {
      e.writes.remove(storage::Keyspace::kRun, keys[done]);
      e.writes.remove(storage::Keyspace::kRunBody, keys[done]);
    }
    e.effects.runs_gone.push_back(keys[done]);
  }
  out.left = keys.size() - done;
  MARK_IF(out.left > 0, "range: runs end in pieces");
  if (out.left == 0) e.effects.runs_ended = request.txn;
  if (bytes > 0) {
    e.state.recent.add_unlisted(request.commit_ts);
    e.state.listed_above.forward(request.commit_ts);
    e.write_ts = request.commit_ts;
  }
  return Verdict::kDone;
}

}  // namespace quorate::range
