#include "values/types/datum.h"

#include <algorithm>

#include "base/memory.h"
#include "base/work_meter.h"

namespace quorate::sql {

Datum Datum::share(BytesView v, BytesView annex) {
  CHECK(v.size() + annex.size() < UINT32_MAX);
  auto* block = static_cast<Shared*>(allocate_memory(sizeof(Shared) + v.size() + annex.size()));
  block->references = 1;
  block->searches = 0;
  block->opened = nullptr;
  Datum d(Kind::kShared);
  d.word_.body.size = static_cast<uint32_t>(v.size());
  d.word_.body.annex_size = static_cast<uint32_t>(annex.size());
  d.word_.body.shared = block;
  for (size_t at = 0; at < v.size(); at += kCopyStepBytes) {
    const size_t step = std::min(kCopyStepBytes, v.size() - at);
    std::memcpy(block->text + at, v.data() + at, step);
    count_work(kItemWork + step);
  }
  std::ranges::copy(annex, block->text + v.size());
  return d;
}

Datum Datum::of_opened(std::unique_ptr<Opened> form, size_t size) {
  Datum d = share({}, {});
  d.word_.body.kind = Kind::kOpened;
  d.word_.body.size = static_cast<uint32_t>(size);
  d.keep_opened(std::move(form));
  return d;
}

Datum Datum::of_deferred(std::unique_ptr<Deferred> source, size_t size) {
  Datum d = of_opened(std::move(source), size);
  d.word_.body.kind = Kind::kDeferred;
  return d;
}

BytesView Datum::opened_bytes() const {
  DCHECK(is_null() || word_.head.kind >= Kind::kOpened);
  return word_.head.kind >= Kind::kOpened ? word_.body.shared->opened->bytes() : BytesView();
}

const Datum& Datum::loaded() const { return deferred()->value(); }

Datum::Opened* Datum::opened_if_loaded() const {
  return deferred()->is_loaded() ? loaded().opened() : nullptr;
}

void Datum::release_shared() {
  if (--word_.body.shared->references != 0) return;
  delete word_.body.shared->opened;
  free_memory(word_.body.shared);
}

}  // namespace quorate::sql
