// The log on standard error as text or JSON. An event is one line, whatever its text holds.
#pragma once

#include <atomic>

#include "base/log.h"

namespace quorate {

enum class LogFormat : uint8_t { kText, kJson };

// `node` names the node in each line once it is not 0. It outlives the sink.
std::unique_ptr<LogSink> make_stderr_sink(LogFormat format, const std::atomic<uint64_t>* node);

// In quotes. Bytes that are not UTF-8 become U+FFFD.
std::string json_log_string(std::string_view text);

}  // namespace quorate
