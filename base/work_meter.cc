#include "base/work_meter.h"

#include <algorithm>
#include <exception>

namespace quorate {

void work_internal::look() {
  // A stack can't be set aside, nor another exception thrown, while one is being handled.
  const bool handling = std::uncaught_exceptions() > 0 || std::current_exception() != nullptr;
  left = meter == nullptr || handling ? static_cast<int64_t>(kWorkPerLook) : meter->look();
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
