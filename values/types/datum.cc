#include "values/types/datum.h"

#include <algorithm>
#include <cstdlib>

#include "base/large_values.h"
#include "base/memory.h"
#include "base/work_meter.h"

namespace quorate::sql {

Datum Datum::share(BytesView v) {
  CHECK(v.size() < UINT32_MAX);
  const bool large = v.size() >= kLargeBlockBytes;
  // Only code inside an AllocationLimit expects a refusal.
  const size_t room = running_stack().allocation_room;
  if (v.size() > room) throw OutOfMemory(value_too_large());
  if (large && room != SIZE_MAX) {
    if (Status on_node = large_values::check_room(v.size()); !on_node.ok())
      throw OutOfMemory(std::move(on_node));
  }
  auto* block = static_cast<Shared*>(allocate_memory(sizeof(Shared) + v.size()));
  // Small values count too, because one call can make any number of them.
  AllocationLimit::take(v.size());
  if (large) large_values::add(v.size());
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
  if (--word_.body.shared->references != 0) return;
  AllocationLimit::give_back(word_.body.size);
  if (word_.body.size >= kLargeBlockBytes) large_values::remove(word_.body.size);
  std::free(word_.body.shared);
}

}  // namespace quorate::sql
