#include "server/debug_files.h"

#include <fmt/chrono.h>
#include <fmt/ranges.h>

#include "node/http.h"
#include "node/kv_node.h"
#include "range/wire/rpc_methods.h"

namespace quorate::server {
namespace {

constexpr size_t kRecentLogBytesMax = 1 << 20, kRecentLineBytesMax = 4 << 10;

std::string known_nodes(node::KvNode& node) {
  std::string out;
  if (!node.started()) {
    for (const std::string& address : node.options().join) out += address + " in --join\n";
    return out;
  }
  const range::Cluster& cluster = node.cluster();
  for (const auto& [id, info] : cluster.nodes()) {
    if (cluster.displaced(id)) continue;
    const bool live = cluster.is_up(id);
    out += fmt::format("{} node {} {}\n", info.address, id.value, live ? "live" : "down");
  }
  for (const range::Identity::Home& home : cluster.identity().homes) {
    if (cluster.find(home.node) == nullptr && !cluster.displaced(home.node))
      out += fmt::format("{} node {} down\n", home.address, home.node.value);
  }
  return out;
}

std::string own_replicas(node::KvNode& node) {
  std::string out = "range_id,generation,nodes,leaseholder,term,applied,commit,last,size_bytes\n";
  if (!node.started()) return out;
  for (const range::RangeStatus& s : node.store().status()) {
    std::vector<uint64_t> nodes;
    for (const range::ReplicaDescriptor& r : s.descriptor.replicas) nodes.push_back(r.node.value);
    out += fmt::format("{},{},{},{},{},{},{},{},{}\n", s.descriptor.id.value,
                       s.descriptor.generation, fmt::join(nodes, " "), s.leaseholder.value,
                       s.term.value, s.applied.value, s.commit.value, s.last.value, s.bytes);
  }
  return out;
}

runtime::Task<Result<Bytes>> debug_file(node::KvNode* node, std::string flags, const RecentLog* log,
                                        Bytes name) {
  if (name == "nodes.txt") co_return known_nodes(*node);
  if (name == "replicas.csv") co_return own_replicas(*node);
  if (name == "metrics.txt") co_return node::prometheus_text(*node->env().metrics);
  if (name == "flags.txt") co_return std::move(flags);
  if (name == "log.txt") co_return log->text();
  co_return not_found("this release has no such file");
}

}  // namespace

// Errors put values in quotes, or behind "=(" if they are a key's. A statement follows "; in: ". A
// stored key follows " key ", or has an escaped byte before its values. The message of a job's error
// can be any text, so the whole of it is logged in quotes.
std::string without_user_data(std::string_view line) {
  if (line.starts_with("audit: ")) return {};
  if (line.starts_with("session ") && !line.starts_with("session reactors")) return {};
  const size_t cut = std::min({line.find("; in: "), line.find("=("), line.find("Failing row"),
                               line.find(" key "), line.find_first_of("\n\\")});
  std::string out(line.substr(0, cut));
  if (const size_t first = out.find('"'); first != out.npos) {
    // The closing quote may have been cut off.
    const size_t last = cut == line.npos && out.rfind('"') > first ? out.rfind('"') : out.size();
    out.replace(first + 1, last - first - 1, "...");
  } else if (cut != line.npos) {
    out += " ...";
  }
  return out;
}

void RecentLog::write(LogLevel level, std::string_view tags, std::string_view text) {
  next_.write(level, tags, text);
  const std::string kept = without_user_data(text);
  if (kept.empty()) return;
  static constexpr const char* kLevels[] = {"DEBUG", "INFO", "WARN", "ERROR"};
  const int64_t millis =
      std::chrono::system_clock::now().time_since_epoch() / std::chrono::milliseconds(1);
  std::string line = fmt::format("{:%Y-%m-%dT%H:%M:%S}.{:03}Z {} [{}] {}\n",
                                 fmt::gmtime(static_cast<time_t>(millis / 1000)), millis % 1000,
                                 kLevels[static_cast<size_t>(level)], tags,
                                 std::string_view(kept).substr(0, kRecentLineBytesMax));
  const std::lock_guard lock(mutex_);
  bytes_ += line.size();
  lines_.push_back(std::move(line));
  for (; bytes_ > kRecentLogBytesMax; lines_.pop_front()) bytes_ -= lines_.front().size();
}

std::string RecentLog::text() const {
  const std::lock_guard lock(mutex_);
  return fmt::format("{}", fmt::join(lines_, ""));
}

void serve_debug_files(node::KvNode& node, std::string flags, const RecentLog& log) {
  node.rpc().handle(range::Method::kDebugFile,
                    [&node, flags = std::move(flags), &log](runtime::PeerId, Bytes name) {
                      return debug_file(&node, flags, &log, std::move(name));
                    });
}

}  // namespace quorate::server
