#include "base/defect.h"

#include <absl/debugging/symbolize.h>
#include <execinfo.h>

#include <string_view>

namespace quorate {
namespace {

constexpr int kFramesMax = 40;

// The compiler may have been given relative paths or absolute ones, the same for all files.
std::string_view inner_path(std::string_view file) {
  constexpr std::string_view kHere = __FILE__, kInner = "base/defect.cc";
  constexpr std::string_view kTop = kHere.substr(0, kHere.size() - kInner.size());
  if (file.starts_with(kTop)) file.remove_prefix(kTop.size());
  return file;
}

// Calls `f` with the name of each function that runs, the innermost first, until it gives false.
template <class F>
void walk_stack(F f) {
  void* frames[kFramesMax];
  const int count = ::backtrace(frames, kFramesMax);
  for (int i = 0; i < count; ++i) {
    char name[512];
    // A return address may already belong to the next function.
    const void* call = static_cast<const char*>(frames[i]) - 1;
    if (!f(absl::Symbolize(call, name, sizeof name) ? std::string_view(name) : "?")) return;
  }
}

// "sql" of "quorate::sql::(anonymous namespace)::f()"; empty for base's own names and foreign ones.
std::string_view room_of(std::string_view function) {
  constexpr std::string_view kOurs = "quorate::";
  if (!function.starts_with(kOurs)) return {};
  function.remove_prefix(kOurs.size());
  const size_t end = function.find("::");
  if (end == std::string_view::npos) return {};
  for (std::string_view room :
       {"runtime", "storage", "raft", "range", "txn", "sql", "pgwire", "objects", "backup",
        "replication", "node", "server", "check", "sim", "bench"})
    if (function.substr(0, end) == room) return room;
  return {};
}

}  // namespace

Defect::Defect(std::string place, std::string text)
    : place_(std::move(place)), text_(std::move(text)), what_(place_ + ": " + text_) {
  walk_stack([this](std::string_view name) {
    // So far it was the way here.
    const bool ours = name.starts_with("quorate::Defect::") || name == "quorate::check_failed()";
    if (ours) stack_.clear();
    if (ours) return true;
    if (!stack_.empty()) stack_ += " < ";
    stack_ += name;
    return true;
  });
}

std::string place_of(const char* file, int line) {
  return std::string(inner_path(file)) + ":" + std::to_string(line);
}

bool is_statement_room(const char* file) {
  const std::string_view path = inner_path(file);
  return path.starts_with("values/") || path.starts_with("sql/") || path.starts_with("pgwire/") ||
         path.starts_with("backup/") || path.starts_with("replication/");
}

bool called_by_statement_room() {
  std::string_view room;
  walk_stack([&room](std::string_view name) {
    room = room_of(name);
    return room.empty();
  });
  return room == "sql" || room == "pgwire" || room == "backup" || room == "replication";
}

}  // namespace quorate
