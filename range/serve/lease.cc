#include "range/serve/lease.h"

#include "base/mark.h"

namespace quorate::range {

Status Lease::refresh_runs(storage::ReadView& view) {
  if (!runs_uncertain) return Status();
  MARK("range: runs are looked up after a proposal of unknown fate");
  return state.runs.load(view, context.descriptor().span);
}

}  // namespace quorate::range
