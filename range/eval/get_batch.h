// A get of many rows without locks, such as the rows behind an index. It reads them a page at a time,
// runs the request's program on each page, and enters a large batch into the timestamp cache as one span.
#pragma once

#include "range/eval/evaluation.h"

namespace quorate::range {

bool is_plain_batch(const Evaluation& e, const GetView& request);
// Answers as eval_get() does key by key. `out` is empty.
Verdict get_batch(Evaluation& e, const GetView& request, GetResponse& out);

}  // namespace quorate::range
