// Looking for one string in another.
#pragma once

#include <cstring>

#include "base/work_meter.h"

namespace quorate::sql {

// As text.find(wanted), but in linear time, and counted.
inline size_t find_bytes(BytesView text, BytesView wanted) {
  constexpr size_t kShort = 256;  // memmem() fills a table first
  size_t at = BytesView::npos;
  if (wanted.size() <= 1 || text.size() <= kShort) {
    at = text.find(wanted);
  } else if (const void* found = ::memmem(text.data(), text.size(), wanted.data(), wanted.size())) {
    at = static_cast<size_t>(static_cast<const char*>(found) - text.data());
  }
  count_work(kItemWork + (at == BytesView::npos ? text.size() : at + wanted.size()));
  return at;
}

}  // namespace quorate::sql
