#include "values/types/datum.h"

#include <algorithm>

#include "base/memory.h"
#include "base/work_meter.h"

namespace quorate::sql {

Datum Datum::share(BytesView v) {
  CHECK(v.size() < UINT32_MAX);
  auto* block = static_cast<Shared*>(allocate_memory(sizeof(Shared) + v.size()));
  block->references = 1;
  Datum d(Kind::kShared);
  d.word_.body.size = static_cast<uint32_t>(v.size());
  d.word_.body.shared = block;
  for (size_t at = 0; at < v.size(); at += kCopyStepBytes) {
    const size_t step = std::min(kCopyStepBytes, v.size() - at);
    std::memcpy(block->text + at, v.data() + at, step);
    count_work(kItemWork + step);
  }
  return d;
}

void Datum::release_shared() {
  if (--word_.body.shared->references == 0) free_memory(word_.body.shared);
}

}  // namespace quorate::sql
