#include "sim/checkers/change_record.h"

#include <fmt/format.h>

#include <algorithm>

namespace quorate::sim {
namespace {

using Change = ChangeRecord::Change;

bool is_read_before(const Change& a, const Change& b) {
  return a.key != b.key ? a.key < b.key : a.ts > b.ts;
}

std::string change_text(const Change& c) {
  return fmt::format("the {} of {} at {}", c.value ? "write" : "deletion", escape_bytes(c.key),
                     c.ts.to_string());
}

// `truth` is in the order of a read.
std::string judge_window(const ChangeRecord::Window& window, const std::vector<Change>& truth) {
  const auto asked = [&window](const Change& c) {
    return c.ts > window.after && c.ts <= window.upto &&
           std::ranges::any_of(window.spans, [&c](const KeySpan& s) { return s.contains(c.key); });
  };
  const Change* last = nullptr;
  for (const Change& seen : window.changes) {
    if (!asked(seen)) return "has " + change_text(seen) + ", which lies outside";
    if (last != nullptr && !is_read_before(*last, seen))
      return "has " + change_text(seen) + " out of order";
    last = &seen;
    // An undone commit repeats the version before it.
    const auto then = std::ranges::lower_bound(truth, seen, is_read_before);
    const bool written = then != truth.end() && then->key == seen.key;
    if (written ? then->value != seen.value : seen.value.has_value())
      return "has " + change_text(seen) + ", which nobody committed";
  }
  for (const Change& due : truth) {
    if (asked(due) && !std::ranges::binary_search(window.changes, due, is_read_before))
      return "lacks " + change_text(due);
  }
  return {};
}

}  // namespace

std::string ChangeRecord::judge(const std::map<Bytes, Timestamp>& rows) const {
  std::vector<Change> truth;
  for (const auto& [number, commit] : commits) {
    const auto receipt = rows.find(commit.receipt);
    Timestamp ts = receipt == rows.end() ? Timestamp() : receipt->second;
    if (commit.receipt.empty()) ts = commit.acknowledged;
    if (commit.failed && ts) return fmt::format("commit {} failed, but has its receipt", number);
    if (commit.acknowledged && commit.acknowledged != ts)
      return fmt::format("commit {} has no receipt of its acknowledged time", number);
    if (!ts) continue;
    for (const auto& [key, value] : commit.writes) truth.push_back({key, ts, value});
  }
  std::ranges::sort(truth, is_read_before);
  for (const Window& window : windows) {
    if (const std::string wrong = judge_window(window, truth); !wrong.empty())
      return fmt::format("the window ({}, {}] {}", window.after.to_string(),
                         window.upto.to_string(), wrong);
  }
  return {};
}

}  // namespace quorate::sim
