#include "runtime/real/open_files.h"

#include <sys/resource.h>

#include <algorithm>

namespace quorate::runtime {

void raise_open_file_limit() {
  rlimit limit{};
  if (::getrlimit(RLIMIT_NOFILE, &limit) != 0) return;
  limit.rlim_cur = std::max(limit.rlim_cur, std::min<rlim_t>(limit.rlim_max, 65'536));
  (void)::setrlimit(RLIMIT_NOFILE, &limit);
}

}  // namespace quorate::runtime
