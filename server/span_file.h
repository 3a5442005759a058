// `--trace-file`: spans, one a line.
#pragma once

#include <functional>
#include <string>

#include "base/log.h"
#include "base/status.h"

namespace quorate::server {

// A function that appends a line, for any thread. Lines that cannot be written are dropped, with
// one warning. The file may be truncated while it is open.
Result<std::function<void(std::string)>> open_span_file(const std::string& path, Logger log);

}  // namespace quorate::server
