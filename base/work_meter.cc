#include "base/work_meter.h"

#include <algorithm>
#include <exception>

namespace quorate {
namespace {

// A stack can't be set aside, nor another exception thrown, while one is being handled.
bool meter_may_act() {
  return work_internal::meter != nullptr && std::uncaught_exceptions() == 0 &&
         std::current_exception() == nullptr;
}

}  // namespace

void work_internal::look() {
  left = meter_may_act() ? meter->look() : static_cast<int64_t>(kWorkPerLook);
}

void work_internal::await_memory(size_t bytes) {
  if (meter_may_act()) meter->await_memory(bytes);
}

void work_internal::append_in_steps(BytesView bytes, Bytes* out) {
  if (out->size() + bytes.size() > out->capacity()) {
    Bytes larger;
    larger.reserve(std::max(out->size() + bytes.size(), 2 * out->capacity()));
    append_in_steps(*out, &larger);
    out->swap(larger);
  }
  for (; bytes.size() > kCopyStepBytes; bytes.remove_prefix(kCopyStepBytes)) {
    out->append(bytes.substr(0, kCopyStepBytes));
    count_work(kCopyStepBytes);
  }
  out->append(bytes);
}

Bytes copy_counted(BytesView bytes) {
  Bytes out;
  append_counted(bytes, &out);
  return out;
}

}  // namespace quorate
