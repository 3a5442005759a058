// A node's part of `quorate debug zip`: files that it makes by itself, without a quorum or a session.
#pragma once

#include <deque>
#include <mutex>

#include "base/log.h"
#include "base/status.h"

namespace quorate::node {
class KvNode;
}

namespace quorate::server {

// A request for range::Method::kDebugFile is one of these names, and the answer is the text.
// The first has the RPC addresses of all nodes that this one knows of, each at the start of a line.
inline constexpr const char* kDebugFiles[] = {"nodes.txt", "replicas.csv", "metrics.txt",
                                              "flags.txt", "log.txt"};

// A line of the log without what may be users' data. Empty if it is about a session or an audit.
std::string without_user_data(std::string_view line);

// Passes every line on, and keeps the last megabyte of them, without users' data.
class RecentLog final : public LogSink {
 public:
  explicit RecentLog(LogSink& next) : next_(next) {}
  void write(LogLevel level, std::string_view tags, std::string_view text) override;
  std::string text() const;

 private:
  LogSink& next_;
  mutable std::mutex mutex_;
  std::deque<std::string> lines_;
  size_t bytes_ = 0;
};

// Before the node starts. `log` outlives it.
void serve_debug_files(node::KvNode& node, std::string flags, const RecentLog& log);

}  // namespace quorate::server
